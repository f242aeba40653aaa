using System.Collections.Concurrent;
using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Tests;

/// <summary>The system calls are imitated, and each flush of a drive lasts until the test ends it.</summary>
public sealed class DriveSyncsTests : IDisposable
{
    private const int InputOutputError = 5;
    private const int BrokenFile = 99;

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(30);

    private readonly ConcurrentQueue<int> _handed = new();
    private readonly BlockingCollection<TaskCompletionSource<int>> _begun = [];
    private readonly DriveSyncs _syncs;

    public DriveSyncsTests() => _syncs = new DriveSyncs(HandToDrive, EmptyCache);

    public void Dispose() => _begun.Dispose();

    [Theory]
    [InlineData(0)]
    [InlineData(InputOutputError)]
    public async Task Syncs_during_a_flush_share_the_next_flush_and_its_result(int result)
    {
        Task<int> first = Start(1);
        TaskCompletionSource<int> running = NextFlush();
        Task<int>[] later = [Start(2), Start(3), Start(4)];
        Assert.Empty(_begun);

        running.SetResult(0);
        Assert.Equal(0, await first.WaitAsync(Bound));
        TaskCompletionSource<int> shared = NextFlush();
        Assert.DoesNotContain(later, static sync => sync.IsCompleted);
        shared.SetResult(result);

        int[] results = await Task.WhenAll(later).WaitAsync(Bound);
        Assert.Equal([result, result, result], results);
        Assert.Empty(_begun);
    }

    [Fact]
    public async Task Failed_flush_also_fails_the_syncs_whose_bytes_were_in_the_cache_but_no_later_sync()
    {
        Task<int> first = Start(1);
        TaskCompletionSource<int> running = NextFlush();
        Task<int> waiting = Start(2);

        running.SetResult(InputOutputError);
        NextFlush().SetResult(0);
        Assert.Equal((InputOutputError, InputOutputError), (await first.WaitAsync(Bound), await waiting.WaitAsync(Bound)));

        Task<int> later = Start(3);
        NextFlush().SetResult(0);
        Assert.Equal(0, await later.WaitAsync(Bound));
    }

    [Fact]
    public async Task Each_device_has_its_own_flushes()
    {
        Task<int> first = Start(1, device: 1);
        TaskCompletionSource<int> ofFirst = NextFlush();
        Task<int> second = Start(2, device: 2);

        NextFlush().SetResult(InputOutputError);
        Assert.Equal(InputOutputError, await second.WaitAsync(Bound));
        ofFirst.SetResult(0);
        Assert.Equal(0, await first.WaitAsync(Bound));
    }

    [Fact]
    public void File_that_does_not_reach_the_drive_fails_without_a_flush()
    {
        Assert.Equal(InputOutputError, _syncs.Sync(BrokenFile, device: 1));
        Assert.Empty(_begun);
    }

    /// <summary>Returns when the sync waits for a flush.</summary>
    private Task<int> Start(int descriptor, int device = 1)
    {
        var result = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        var thread = new Thread(() => result.SetResult(_syncs.Sync(descriptor, device))) { IsBackground = true };
        thread.Start();
        Assert.True(SpinWait.SpinUntil(() => _handed.Contains(descriptor) && thread.ThreadState.HasFlag(ThreadState.WaitSleepJoin), Bound));
        return result.Task;
    }

    private TaskCompletionSource<int> NextFlush() =>
        _begun.TryTake(out var flush, Bound) ? flush : throw new TimeoutException("No flush has begun.");

    private int HandToDrive(int descriptor)
    {
        _handed.Enqueue(descriptor);
        return descriptor == BrokenFile ? InputOutputError : 0;
    }

    private int EmptyCache(int descriptor)
    {
        var flush = new TaskCompletionSource<int>();
        _begun.Add(flush);
        return flush.Task.Result;
    }
}
