using Barnabas.Broker.Background;
using Barnabas.Storage;

namespace Barnabas.Broker.Maintenance;

/// <summary>
/// Background work of the storage. Once a second, by the broker's clock, it runs retention, flushes, deletions and checkpoints that are due, and looks after
/// replicas that are offline. One loop on a dedicated thread, which may wait for the disk, from <see cref="Start"/> until its part stops.
/// </summary>
internal sealed class StorageLoop(LogManager logs, Func<Task> tryAgain, long highWatermarkIntervalMs, NodeTasks tasks)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    private long? _lastHighWatermarks;

    public void Start() => tasks.EveryOnThread("looking after the replicas", "storage", Period, TickAsync);

    private Task TickAsync()
    {
        tasks.Try("maintaining the logs", logs.Tick);
        tasks.Try("saving the high watermarks", CheckpointHighWatermarksIfDue);
        return tryAgain();
    }

    private void CheckpointHighWatermarksIfDue()
    {
        long now = tasks.Time.GetTimestamp();
        if (_lastHighWatermarks is not { } last || tasks.Time.GetElapsedTime(last, now).TotalMilliseconds >= highWatermarkIntervalMs)
        {
            logs.CheckpointHighWatermarks();
            _lastHighWatermarks = now;
        }
    }
}
