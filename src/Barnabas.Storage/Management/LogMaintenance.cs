using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Management;

/// <summary>
/// The periodic work in one log directory. Intervals run on the monotonic clock, and only the age of records and producers on the wall clock. A task
/// that fails is logged and does not hold up the others. For one loop.
/// </summary>
internal sealed class LogMaintenance(
    LogManager manager, LogDirectory directory, DeletedLogs deleted, LogManagerOptions options, StorageContext context)
{
    /// <summary>The delay before retrying the deletion of a directory with an open file.</summary>
    private const long InUseDelayMs = 10_000;

    private const long MaxDeletingMs = 2000;

    /// <summary>For each of the two queues. The loop runs once a second.</summary>
    private const long MaxQueuedWorkMs = 200;

    private const int MaxPoints = 100;

    /// <summary>Leaves most of the disk to the replicas that catch up after a crash.</summary>
    private const int MaxCheckedBytes = 64 << 20;

    /// <summary>After a start, the time that producers get to retry, however long the node was down.</summary>
    private const long MaxProducerGraceMs = TimeSpan.MillisecondsPerHour;

    private readonly ExpiryRounds _expiry = new(options.RetentionCheckIntervalMs);
    private readonly long _started = context.Uptime;
    private readonly long _firstCheck = context.UptimeAfter(options.InitialTaskDelayMs);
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
        // Some steps take locks that the metadata loop waits for.
        if (!directory.IsOnline || context.Watch.Of(directory.DirectoryPath).IsStalled)
        {
            return;
        }

        // All of this work is retried, so it does not wait long for a file that is in use.
        using InUseRetry.Scope scope = InUseRetry.Within(InUseRetry.Brief);
        bool retention = IsDue(ref _nextRetention, options.RetentionCheckIntervalMs, uptime);
        bool expiration = IsDue(ref _nextProducerExpiration, options.ProducerExpirationCheckIntervalMs, uptime)
            && uptime - _started >= Math.Min(context.ProducerIdExpirationMs(), MaxProducerGraceMs);
        bool mayHaveWork = Interlocked.Exchange(ref _hasTimedWork, false) || retention || expiration;
        Try("Checking the free space", directory.Room.Check);
        Try("Preparing the journal", directory.Journal.Tend);
        Try("Comparing the kept logs of moves", () => manager.Moving.Kept.DeleteUnneededIn(directory.DirectoryPath));

        if (retention)
        {
            Try("The expiry of strays", () => StrayExpiry.Run(manager, directory, context, now));
            context.Try("The expiry of remembered ends", manager.Ends.Tidy);
            _expiry.OnCheck();

            // Names hash differently in each process, and a simulation has to repeat the deletions in the same order.
            logs = logs.OrderBy(static log => log.DirectoryPath, StringComparer.Ordinal);
        }

        if (retention || directory.HasUntrimmedStray)
        {
            Try("Trimming strays", new StrayTrimming(directory, context).Run);
        }

        bool hasVoids = false;
        foreach (PartitionLog log in mayHaveWork ? logs : [])
        {
            if (log.Home != directory)
            {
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
                Try("A failed flush", log, uptime, static (log, _) => log.Flusher.PostIfNeeded());
                Try("A flush", log, uptime, static (log, uptime) => log.Flusher.FlushIfDueAt(uptime));
                Try("The deletion of files", log, uptime, static (log, uptime) => log.DeleteFilesDueAt(uptime));
            }
        }

        if (_expiry.HasWork && manager.KnowsSettings())
        {
            SkipExpired(logs, now);
        }

        Try("Renaming partition directories", () => manager.Removals.Retry(directory));
        Try("Syncing a log directory", directory.Syncer.SyncNames);

        if (hasVoids)
        {
            Try("Lowering the checkpoints", () => manager.Checkpoints.ClearVoids(directory, TimeSpan.Zero));
        }

        // A stop waits for this pass, and thousands of directories take longer than it may.
        long deadline = context.UptimeAfter(MaxDeletingMs);
        foreach (DeletedLogs.Deletion deletion in deleted.TakeDue(directory.DirectoryPath, uptime))
        {
            if (context.Uptime < deadline)
            {
                Try("Deleting a partition directory", () => Delete(deletion));
            }
            else
            {
                deleted.Add(deletion.Path, deletion.Due, deletion.Log);
            }
        }

        foreach (Action roll in directory.Rolls.Tick())
        {
            Try("Closing a segment", roll);
        }

        RunQueued("Saving a resume point", directory.DuePoints, uptime, options.RecoveryCheckpointIntervalMs, MaxPoints);
        if (uptime >= _firstCheck)
        {
            RunQueued("Checking recovered records", directory.Checks, long.MaxValue, delayMs: 0, MaxCheckedBytes / UncheckedRecords.StepBytes);
        }

        if (IsDue(ref _nextRecoveryCheckpoint, options.RecoveryCheckpointIntervalMs, uptime))
        {
            Try("The checkpoint of recovery points", () => manager.Checkpoints.Write(directory, LogDirectory.RecoveryPointFile));
        }

        if (IsDue(ref _nextStartCheckpoint, options.StartOffsetCheckpointIntervalMs, uptime))
        {
            Try("The checkpoint of log start offsets", () => manager.Checkpoints.Write(directory, LogDirectory.LogStartOffsetFile));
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

    private void Try(string task, Action work) => context.Try(task, () => manager.Guarded(directory, work));

    private void SkipExpired(IEnumerable<PartitionLog> logs, long now) => _expiry.Continue(
        logs.Where(log => log.Home == directory).OrderBy(static log => log.DirectoryPath, StringComparer.Ordinal),
        log =>
        {
            long start = log.LogStartOffset;
            Try("The expiry of records", log, now, static (log, now) => log.Retention.SkipExpired(now));
            return log.LogStartOffset > start;
        });

    private void RunQueued(string task, WorkQueue queue, long uptime, long delayMs, int maxSteps)
    {
        long deadline = context.UptimeAfter(MaxQueuedWorkMs);
        for (int step = 0; step < maxSteps && context.Uptime < deadline && queue.Take(uptime, delayMs) is { } work; step++)
        {
            Try(task, work);
        }
    }

    /// <summary>Returns the ids in a folder's notes of which the journal still has entries.</summary>
    private Guid[] JournaledIn(string folder)
    {
        string[] names = directory.Journal.IsOn && context.Disk.DirectoryExists(folder) ? context.Disk.Files(folder) : [];
        IEnumerable<LogNote> notes = names.Select(LogNote.ParseOfJournal).OfType<LogNote>();
        return [.. notes.Select(static note => note.Id).Where(directory.Journal.HasEntriesOf)];
    }

    private void Delete(DeletedLogs.Deletion deletion)
    {
        deletion.Log?.CloseHandles();
        try
        {
            if (JournaledIn(deletion.Path) is [_, ..] ids)
            {
                // The notes tell a start that the entries are obsolete. The other files make room at once.
                context.Disk.DeleteFilesIn(deletion.Path, isKept: static name => LogNote.ParseOfJournal(name) is not null);
                directory.Journal.EraseSoon(file => Array.Exists(ids, file.HasEntriesOf));
                deleted.Add(deletion.Path, context.Uptime);
            }
            else if (manager.Moving.Unreported.TryRelease(deletion.Path))
            {
                context.Disk.DeleteDirectory(deletion.Path);
                StorageLog.DeletedDirectory(context.Logger, deletion.Path);
            }
            else
            {
                // The name still records a move. The files make room for the next attempt.
                context.Disk.DeleteFilesIn(deletion.Path);
                deleted.Add(deletion.Path, context.Uptime);
            }
        }
        catch (FileInUseException)
        {
            deleted.Add(deletion.Path, context.UptimeAfter(InUseDelayMs));
            throw;
        }
    }
}
