using Barnabas.Broker.Background;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Replication;
using Barnabas.Storage;
using Barnabas.Storage.Compaction;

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

    public void Start() => tasks.StartLoop("scheduling the log cleaner", () => tasks.Threads.Run(RunAsync));

    private async Task RunAsync()
    {
        List<Task> rounds = [];
        while (!tasks.IsStopping)
        {
            long backoff = Math.Clamp(configuration.Value.LogCleanerBackoffMs, ShortestBackoffMs, MaxBackoffMs);
            await tasks.DelayAsync(TimeSpan.FromMilliseconds(backoff)).ConfigureAwait(false);

            // Each disk that hangs may hold one round. A further round skips its logs.
            rounds.RemoveAll(static round => round.IsCompleted);
            if (rounds.Count <= logs.Directories.Count(static directory => directory.IsOverdue))
            {
                rounds.Add(tasks.RunAsync("compacting the logs", () => CompactAsync(configuration.Value)));
            }
        }
    }

    private Task CompactAsync(BrokerConfiguration now)
    {
        int count = now.LogCleanerThreads;
        var throttle = new Throttle(now.LogCleanerIoMaxBytesPerSecond, tasks.Threads, tasks.Time);
        var options = new CompactionOptions
        {
            KeyTableBytes = now.LogCleanerDedupeBufferSize / Math.Max(count, 1),
            LoadFactor = now.LogCleanerIoBufferLoadFactor,
            BufferBytes = Math.Max(now.LogCleanerIoBufferSize / Math.Max(count, 1), 1),
            OnBytes = throttle.Add,
            MayExpire = holds.MayExpire,
            OnExpiredKept = holds.OnKept,
        };
        return Task.WhenAll(Enumerable.Range(0, count).Select(_ => tasks.Threads.Run("log cleaner", () =>
        {
            while (!tasks.IsStopping && logs.CompactNext(options, tasks.Stopping))
            {
            }
        })));
    }
}
