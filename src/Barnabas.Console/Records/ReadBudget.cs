using Barnabas.Network.Frames;

namespace Barnabas.WebConsole.Records;

/// <summary>Throttles all searches of a node together, to leave the disks and processors to producers and consumers. Thread-safe.</summary>
internal sealed class ReadBudget(TimeProvider time)
{
    private const double BytesPerSecond = 16 << 20, ShareOfOneCore = 0.1;
    private const int MaxSearchesAtOnce = 4;

    /// <summary>
    /// How much unused budget is saved up, to make up for late wake-ups. More would let searches run in bursts, which would slow producers down.
    /// </summary>
    private static readonly TimeSpan Credit = TimeSpan.FromMilliseconds(20);

    private readonly Lock _gate = new();
    private readonly SemaphoreSlim _turns = new(MaxSearchesAtOnce);
    private readonly long _began = time.GetTimestamp();
    private TimeSpan _paidUntil = -Credit;

    /// <summary>For records that are read from a <see cref="LocalLog"/>.</summary>
    public FramePool Buffers { get; } = new(maxIdleBytes: 2 << 20);

    /// <summary>A monotonic clock.</summary>
    public TimeSpan Now => time.GetElapsedTime(_began);

    /// <summary>Queues a search and runs it on a dedicated thread, because it blocks on the disk and on its budget.</summary>
    public async Task<T> RunAsync<T>(Func<T> search, CancellationToken cancellation)
    {
        await _turns.WaitAsync(cancellation);
        try
        {
            return await Task.Factory.StartNew(search, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
        finally
        {
            _turns.Release();
        }
    }

    /// <summary>Blocks until the bytes read and the time spent filtering them are paid for.</summary>
    public void Pay(long bytes, TimeSpan work, CancellationToken cancellation)
    {
        TimeSpan debt;
        lock (_gate)
        {
            var now = Now;
            _paidUntil = Max(_paidUntil, now - Credit) + Max(TimeSpan.FromSeconds(bytes / BytesPerSecond), work / ShareOfOneCore);
            debt = Max(_paidUntil - now, TimeSpan.Zero);
        }

        cancellation.WaitHandle.WaitOne(debt);
        cancellation.ThrowIfCancellationRequested();
    }

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;
}
