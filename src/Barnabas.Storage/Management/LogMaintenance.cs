using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Management;

/// <summary>
/// The periodic work of a <see cref="LogManager"/>. Intervals run on the monotonic clock, and only the age of records and producers on the wall clock. A task
/// that fails is logged and does not hold up the others. For one loop.
/// </summary>
internal sealed class LogMaintenance(LogManager manager, DeletedLogs deleted, LogManagerOptions options, StorageContext context)
{
    /// <summary>The delay before retrying the deletion of a directory with an open file.</summary>
    private const long InUseDelayMs = 10_000;

    private long _nextRetention = context.UptimeAfter(options.InitialTaskDelayMs);
    private long _nextRecoveryCheckpoint = context.UptimeAfter(options.InitialTaskDelayMs);
    private long _nextStartCheckpoint = context.UptimeAfter(options.InitialTaskDelayMs);
    private long _nextProducerExpiration = context.UptimeAfter(options.InitialTaskDelayMs);

    private bool _hasTimedWork = true;

    /// <summary>Makes the next run visit the logs. Thread-safe.</summary>
    public void OnTimedWork() => Volatile.Write(ref _hasTimedWork, true);

    /// <param name="logs">All logs, including the future logs that are being moved to another directory. Enumerated only if some may have work.</param>
    /// <param name="now">Milliseconds since the epoch.</param>
    /// <param name="uptime">The same moment as <see cref="StorageContext.Uptime"/>.</param>
    public void Run(IEnumerable<PartitionLog> logs, long now, long uptime)
    {
        // All of this work is retried, so it does not wait long for a file that is in use.
        using InUseRetry.Scope scope = InUseRetry.Within(InUseRetry.Brief);
        bool retention = IsDue(ref _nextRetention, options.RetentionCheckIntervalMs, uptime);
        bool expiration = IsDue(ref _nextProducerExpiration, options.ProducerExpirationCheckIntervalMs, uptime);
        bool mayHaveWork = Interlocked.Exchange(ref _hasTimedWork, false) || retention || expiration;
        foreach (LogDirectory directory in manager.Directories.Where(static directory => directory.IsOnline))
        {
            context.Try("Checking the free space", () => manager.GuardedUnlessStalled(directory, directory.Room.Check));
        }

        bool hasVoids = false;
        foreach (PartitionLog log in mayHaveWork ? logs : [])
        {
            if (log.Activity.IsStalled)
            {
                // This loop works for the other disks too.
                OnTimedWork();
                continue;
            }

            if (retention)
            {
                Try("Retention", log, now, static (log, now) => log.DeleteOldSegments(now));
            }

            if (expiration)
            {
                Try("The expiry of producers", log, now, static (log, now) => log.ExpireProducers(now));
            }

            if (log.HasTimedWork)
            {
                OnTimedWork();
                hasVoids |= log.VoidAbove is not null;
                Try("A failed flush", log, uptime, static (log, _) => log.CatchUp());
                Try("A flush", log, uptime, static (log, uptime) => log.FlushIfDueAt(uptime));
                Try("The deletion of files", log, uptime, static (log, uptime) => log.DeleteFilesDueAt(uptime));
            }
        }

        foreach (LogDirectory directory in manager.Directories.Where(static directory => directory.IsOnline))
        {
            context.Try("Renaming partition directories", () => manager.GuardedUnlessStalled(directory, () => manager.Removals.Retry(directory)));
            context.Try("Syncing a log directory", () => manager.GuardedUnlessStalled(directory, directory.Syncer.SyncNames));
        }

        if (hasVoids)
        {
            context.Try("Lowering the checkpoints", manager.Checkpoints.SettleVoids);
        }

        foreach (DeletedLogs.Deletion deletion in deleted.TakeDue(uptime))
        {
            context.Try("Deleting a partition directory", () => Delete(deletion));
        }

        if (IsDue(ref _nextRecoveryCheckpoint, options.RecoveryCheckpointIntervalMs, uptime))
        {
            context.Try("The checkpoint of recovery points", manager.CheckpointRecoveryPoints);
        }

        if (IsDue(ref _nextStartCheckpoint, options.StartOffsetCheckpointIntervalMs, uptime))
        {
            context.Try("The checkpoint of log start offsets", manager.CheckpointLogStartOffsets);
        }
    }

    private static bool IsDue(ref long next, long interval, long uptime)
    {
        if (uptime < next)
        {
            return false;
        }

        next = StorageContext.Later(uptime, interval);
        return true;
    }

    /// <summary>Takes the task's arguments separately, so that idle partitions allocate no closures.</summary>
    private static void Try(string task, PartitionLog log, long time, Action<PartitionLog, long> run)
    {
        try
        {
            run(log, time);
        }
        catch (Exception failure)
        {
            log.ReportFailure(task, failure);
        }
    }

    private void Delete(DeletedLogs.Deletion deletion)
    {
        deletion.Log?.CloseHandles();
        if (context.Watch.Of(deletion.Path).IsStalled)
        {
            deleted.Add(deletion.Path, context.UptimeAfter(InUseDelayMs));
            return;
        }

        if (manager.Directories.FirstOrDefault(candidate => candidate.DirectoryPath == Path.GetDirectoryName(deletion.Path)) is { IsOnline: true } directory)
        {
            manager.Guarded(directory, () =>
            {
                try
                {
                    context.Disk.DeleteDirectory(deletion.Path);
                    StorageLog.DeletedDirectory(context.Logger, deletion.Path);
                }
                catch (FileInUseException)
                {
                    deleted.Add(deletion.Path, context.UptimeAfter(InUseDelayMs));
                    throw;
                }
            });
        }
    }
}
