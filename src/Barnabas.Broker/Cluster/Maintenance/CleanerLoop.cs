using Barnabas.Broker.Background;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Replication;
using Barnabas.Storage.Compaction;
using Barnabas.Storage.Management;

namespace Barnabas.Broker.Maintenance;

/// <summary>
/// The log cleaner. Every <c>log.cleaner.backoff.ms</c> it compacts all logs that are worth compacting, on <c>log.cleaner.threads</c> dedicated threads. It
/// runs from <see cref="Start"/> until its part stops, which cancels a compaction in progress.
/// </summary>
internal sealed class CleanerLoop(LogManager logs, TombstoneHolds holds, CurrentConfiguration configuration, NodeTasks tasks)
{
    /// <summary>A backoff of 0 would keep a processor busy looking for logs to compact.</summary>
    private const long ShortestBackoffMs = 10;

    /// <summary>About 25 days. A much longer delay would exceed the limit of a timer.</summary>
    private const long MaxBackoffMs = int.MaxValue;

    private readonly Throttle _throttle = new(() => configuration.Value.LogCleanerIoMaxBytesPerSecond, tasks.Threads, tasks.Time);

    /// <summary>The threads that are compacting a log, or looking for one.</summary>
    private int _busy;

    public bool IsBusy => Volatile.Read(ref _busy) > 0;

    /// <summary>Each disk that hangs may hold all the threads. Further ones skip its logs.</summary>
    private int AllowedThreads =>
        configuration.Value.LogCleanerThreads * (1 + logs.Directories.Count(static directory => directory.IsOverdue));

    public void Start() => tasks.StartLoop("scheduling the log cleaner", () => tasks.Threads.Run(RunAsync));

    private async Task RunAsync()
    {
        while (!tasks.IsStopping)
        {
            long backoff = Math.Clamp(configuration.Value.LogCleanerBackoffMs, ShortestBackoffMs, MaxBackoffMs);
            await tasks.DelayAsync(TimeSpan.FromMilliseconds(backoff)).ConfigureAwait(false);
            for (int missing = AllowedThreads - Volatile.Read(ref _busy); missing > 0; missing--)
            {
                tasks.Start("compacting the logs", () => tasks.Threads.Run("log cleaner", CompactAll));
            }
        }
    }

    private void CompactAll()
    {
        while (!tasks.IsStopping && TryCompactNext())
        {
        }
    }

    /// <summary>Reads the settings for each log, because a cleaner that is behind never runs out of logs.</summary>
    private bool TryCompactNext()
    {
        int busy = Interlocked.Increment(ref _busy);
        try
        {
            return busy <= AllowedThreads && logs.CompactNext(OptionsOf(configuration.Value), tasks.Stopping);
        }
        finally
        {
            Interlocked.Decrement(ref _busy);
        }
    }

    private CompactionOptions OptionsOf(BrokerConfiguration now)
    {
        int count = Math.Max(now.LogCleanerThreads, 1);
        return new CompactionOptions
        {
            KeyTableBytes = now.LogCleanerDedupeBufferSize / count,
            LoadFactor = now.LogCleanerIoBufferLoadFactor,
            BufferBytes = Math.Max(now.LogCleanerIoBufferSize / count, 1),
            OnBytes = _throttle.Add,
            MayExpire = holds.MayExpire,
            OnExpiredKept = holds.OnKept,
        };
    }
}
