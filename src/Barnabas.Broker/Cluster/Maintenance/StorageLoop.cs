using Barnabas.Broker.Background;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Management;

namespace Barnabas.Broker.Maintenance;

/// <summary>
/// Background work of the storage. Once a second, by the broker's clock, it runs retention, flushes, deletions and checkpoints
/// that are due, and looks after replicas that are offline. Each log directory has its own thread, so that a disk that
/// hangs holds up no other. Runs from <see cref="Start"/> until its part stops.
/// </summary>
internal sealed class StorageLoop(LogManager logs, Func<Task> tryAgain, long highWatermarkIntervalMs, NodeTasks tasks)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    private readonly long?[] _lastHighWatermarks = new long?[logs.Directories.Count];

    public void Start()
    {
        foreach (int index in Enumerable.Range(0, logs.Directories.Count))
        {
            tasks.EveryOnThread($"maintaining {logs.Directories[index].DirectoryPath}", "storage", Period, () =>
            {
                Maintain(index);
                return Task.CompletedTask;
            });
        }

        tasks.EveryOnThread("looking after the replicas", "storage", Period, TickAsync);
    }

    private Task TickAsync()
    {
        tasks.Try("watching the disks", logs.WatchDisks);
        return tryAgain();
    }

    private void Maintain(int index)
    {
        LogDirectory directory = logs.Directories[index];
        tasks.Try("maintaining the logs", () => logs.Tick(directory));
        long now = tasks.Time.GetTimestamp();
        if (_lastHighWatermarks[index] is not { } last || tasks.Time.GetElapsedTime(last, now).TotalMilliseconds >= highWatermarkIntervalMs)
        {
            _lastHighWatermarks[index] = now;
            tasks.Try("saving the high watermarks", () => logs.CheckpointHighWatermarks(directory));
        }
    }
}
