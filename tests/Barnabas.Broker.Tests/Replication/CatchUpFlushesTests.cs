using System.Threading.Channels;
using Barnabas.Broker.Partitions;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Simulation.Replication;
using Barnabas.Storage;
using Barnabas.Testing.Disks;
using Barnabas.Testing.Time;
using Barnabas.Threading;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>Broker 2 follows broker 1. The test holds the flushes of other returning replicas on the same disk.</summary>
public sealed class CatchUpFlushesTests : IDisposable
{
    private const int Epoch = 4;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly ManualTime _time = new();
    private readonly TaskCompletionSource<bool> _others = new();
    private readonly CatchUpFlushes _flushes;
    private readonly Partition _partition;

    public CatchUpFlushesTests()
    {
        var log = PartitionLog.Open(new()
        {
            TopicPartition = new("t", 0),
            Directory = "/logs/t-0",
            Context = new(TimeProvider.System, new Random(1)) { Disk = new MemoryDisk(TimeProvider.System), Background = static _ => { } },
        });
        _flushes = new CatchUpFlushes(Threads.System, _time);
        var context = StandaloneReplication.Of(2, TimeProvider.System, Threads.System) with { CatchUpFlushes = _flushes };
        _partition = new(new("t", 0), Guid.NewGuid(), log, 0, context);
    }

    public void Dispose() => _partition.Log.Close();

    [Fact]
    public async Task Returning_replica_waits_for_its_turn_only_until_the_leader_may_wait_for_it()
    {
        Follow(isr: [1]);
        HoldOthers();
        Copy(highWatermark: 2);
        Copy(highWatermark: 2);

        Task first = _partition.AsFollower.FlushAsync();
        Assert.Equal((false, 0), (first.IsCompleted, _partition.Log.DurableEnd));
        _others.SetResult(true);
        await first.WaitAsync(Patience);
        Assert.Equal(2, _partition.Log.DurableEnd);

        // Under load, the leader has committed more in the meantime.
        HoldOthers(new TaskCompletionSource<bool>().Task);
        Copy(highWatermark: 3);
        await _partition.AsFollower.FlushAsync().WaitAsync(Patience);
        Assert.Equal(3, _partition.Log.DurableEnd);
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public async Task Replica_that_is_in_sync_or_has_missed_nothing_never_waits_for_a_turn(bool isInSync, long highWatermark)
    {
        Follow(isInSync ? [1, 2] : [1]);
        HoldOthers();
        Copy(highWatermark);

        await _partition.AsFollower.FlushAsync().WaitAsync(Patience);

        Assert.Equal(1, _partition.Log.DurableEnd);
    }

    [Fact]
    public async Task Removed_replica_gives_up_its_turn()
    {
        Follow(isr: [1]);
        HoldOthers();
        Copy(highWatermark: 1);
        Task flush = _partition.AsFollower.FlushAsync();

        _partition.OnRemoved(isDeleted: true);
        _others.SetResult(true);
        await flush.WaitAsync(Patience);

        Assert.Equal(0, _partition.Log.DurableEnd);
    }

    [Theory]
    [InlineData(1, CatchUpFlushes.MaxAtOnce)]
    [InlineData(200, CatchUpFlushes.MinAtOnce)]
    public async Task Only_a_quick_disk_gets_many_flushes_at_once(int stepMs, int atOnce)
    {
        const int Count = 100;
        var running = Channel.CreateUnbounded<TaskCompletionSource<bool>>();
        Task[] all =
        [
            .. Enumerable.Range(0, Count + 2 * CatchUpFlushes.MaxAtOnce).Select(_ => _flushes.RunAsync(_partition.Log.Activity, () =>
            {
                var flush = new TaskCompletionSource<bool>();
                running.Writer.TryWrite(flush);
                return flush.Task;
            })),
        ];

        for (int i = 0; i < Count; i++)
        {
            TaskCompletionSource<bool> flush = await running.Reader.ReadAsync(TestContext.Current.CancellationToken);
            _time.Advance(TimeSpan.FromMilliseconds(stepMs));
            flush.SetResult(true);
        }

        await Poll.UntilAsync("the next flushes run", Patience, () => running.Reader.Count == atOnce && all.Count(static task => task.IsCompleted) == Count);
    }

    private void HoldOthers(Task<bool>? until = null)
    {
        for (int i = 0; i < CatchUpFlushes.MaxAtOnce; i++)
        {
            _ = _flushes.RunAsync(_partition.Log.Activity, () => until ?? _others.Task);
        }
    }

    private void Follow(int[] isr) => _partition.Follow(new PartitionRegistration
    {
        Replicas = [1, 2],
        Directories = [Guid.Empty, Guid.Empty],
        Isr = [.. isr],
        Leader = 1,
        LeaderEpoch = Epoch,
        PartitionEpoch = 1,
    });

    /// <summary>Takes a response with one record.</summary>
    private void Copy(long highWatermark)
    {
        using var batch = new RecordBatchBuilder(new() { BaseOffset = _partition.Log.LogEndOffset, PartitionLeaderEpoch = Epoch });
        batch.Append(1, null, new byte[5]);
        Assert.Equal(ErrorCode.None, _partition.AsFollower.Append(batch.ToArray(), Epoch, highWatermark, logStart: 0));
    }
}
