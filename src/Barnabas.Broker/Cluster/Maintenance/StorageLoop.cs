using Barnabas.Broker.Background;
using Barnabas.Storage;
using Barnabas.Storage.Directories;

namespace Barnabas.Broker.Maintenance;

/// <summary>
/// Background work of the storage. Once a second, by the broker's clock, it runs retention, flushes, deletions and checkpoints
/// that are due, and looks after replicas that are offline. Several log directories get a thread each, so that a disk that
/// hangs holds up no other. Runs from <see cref="Start"/> until its part stops.
/// </summary>
internal sealed class StorageLoop(LogManager logs, Func<Task> tryAgain, long highWatermarkIntervalMs, NodeTasks tasks)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    private readonly long?[] _lastHighWatermarks = new long?[logs.Directories.Count];

    private bool HasOneDirectory => logs.Directories.Count == 1;

    public void Start()
    {
        foreach (int index in HasOneDirectory ? [] : Enumerable.Range(0, logs.Directories.Count))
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
        if (HasOneDirectory)
        {
            Maintain(0);
        }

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
