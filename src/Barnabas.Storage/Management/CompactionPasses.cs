using Barnabas.Storage.Compaction;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;

namespace Barnabas.Storage.Management;

/// <summary>
/// Compacts the logs in passes, the dirtiest first. Ranking the logs and writing the checkpoints both visit every log, so
/// a pass does each only once. Thread-safe; the lock is never held while waiting for a disk.
/// </summary>
/// <param name="manager">The owner of the logs.</param>
/// <param name="logs">Enumerated anew for each pass.</param>
/// <param name="context">Has the clocks.</param>
internal sealed class CompactionPasses(LogManager manager, IEnumerable<PartitionLog> logs, StorageContext context)
{
    /// <summary>Bounds the work that a crash repeats, and how long a log that has become the dirtiest goes unnoticed.</summary>
    internal const long MaxPassMs = 1000;

    // Guards the fields below.
    private readonly Lock _gate = new();

    /// <summary>The logs that are being compacted, or whose compaction is not in the checkpoints yet.</summary>
    private readonly HashSet<PartitionLog> _taken = [];

    private readonly List<(PartitionLog Log, LogDirectory Directory)> _unsaved = [];
    private Queue<PartitionLog> _ranked = [];
    private long _passEnd;

    private bool IsPassOver
    {
        get
        {
            lock (_gate)
            {
                return _ranked.Count == 0 || context.Uptime >= _passEnd;
            }
        }
    }

    /// <inheritdoc cref="LogManager.CompactNext"/>
    public bool CompactNext(CompactionOptions options, CancellationToken cancellation)
    {
        bool hasCompacted = !IsPassOver && TryCompactRanked(options, cancellation);
        if (!hasCompacted)
        {
            SaveProgress();
            BeginPass(options);
            hasCompacted = TryCompactRanked(options, cancellation);
        }

        if (IsPassOver)
        {
            SaveProgress();
        }

        return hasCompacted;
    }

    private static DirtyRange? DirtyRangeOf(PartitionLog log, long now) =>
        log.Config.IsCompacted && !log.Activity.IsOverdue ? log.Dirty(now) : null;

    /// <summary>
    /// An early roll waits for replicas that are behind: their old records would be followed by compacted ones, and Apache Kafka
    /// before 4.1.2 cannot load every such mix (KAFKA-19862). If a roll fails, the log reports that, and the next pass tries again.
    /// </summary>
    private static void RollIfDue(PartitionLog log, CompactionOptions options, long now)
    {
        try
        {
            if (log.Config.IsCompacted && !log.Activity.IsOverdue
                && (log.IsActiveOverdue(now) || (log.IsRollDue(now) && options.MayExpire(log.TopicPartition))))
            {
                log.Roll();
            }
        }
        catch (Exception failure)
        {
            log.ReportFailure("Closing a segment for compaction", failure);
        }
    }

    private void BeginPass(CompactionOptions options)
    {
        long now = context.Now;
        foreach (PartitionLog log in logs)
        {
            RollIfDue(log, options, now);
        }

        var ranked = new Queue<PartitionLog>(logs
            .Select(log => (Log: log, DirtyRangeOf(log, now)?.Ratio))
            .Where(static candidate => candidate.Ratio is not null)
            .OrderByDescending(static candidate => candidate.Ratio)
            .ThenBy(static candidate => candidate.Log.DirectoryPath, StringComparer.Ordinal)
            .Select(static candidate => candidate.Log));
        lock (_gate)
        {
            _ranked = ranked;
            _passEnd = context.UptimeAfter(MaxPassMs);
        }
    }

    private bool TryCompactRanked(CompactionOptions options, CancellationToken cancellation)
    {
        while (TakeRanked() is { } log)
        {
            LogDirectory? directory = null;
            try
            {
                // The log may have changed since it was ranked.
                if (DirtyRangeOf(log, context.Now) is { } dirty && log.TryCompact(dirty, options, cancellation))
                {
                    directory = manager.DirectoryOf(log);
                    return true;
                }
            }
            finally
            {
                lock (_gate)
                {
                    if (directory is null)
                    {
                        _taken.Remove(log);
                    }
                    else
                    {
                        _unsaved.Add((log, directory));
                    }
                }
            }
        }

        return false;
    }

    private PartitionLog? TakeRanked()
    {
        lock (_gate)
        {
            while (_ranked.TryDequeue(out PartitionLog? log))
            {
                if (_taken.Add(log))
                {
                    return log;
                }
            }

            return null;
        }
    }

    /// <summary>
    /// Moves the recovery points past the compacted records, before those logs can be compacted again. If recovery began with an older
    /// producer snapshot, a transaction that was open in it might never end, because the next compaction may remove its marker.
    /// </summary>
    private void SaveProgress()
    {
        // One directory at a time, so that another thread takes the others if a disk hangs.
        while (TakeUnsaved() is [var first, ..] saving)
        {
            try
            {
                manager.Checkpoints.Write(first.Directory, LogDirectory.RecoveryPointFile);
                manager.Checkpoints.Write(first.Directory, LogDirectory.CleanerOffsetFile);
            }
            finally
            {
                lock (_gate)
                {
                    _taken.ExceptWith(saving.Select(static one => one.Log));
                }
            }
        }
    }

    private List<(PartitionLog Log, LogDirectory Directory)> TakeUnsaved()
    {
        lock (_gate)
        {
            LogDirectory? directory = _unsaved.Count == 0 ? null : _unsaved[0].Directory;
            var taken = _unsaved.FindAll(one => one.Directory == directory);
            _unsaved.RemoveAll(one => one.Directory == directory);
            return taken;
        }
    }
}
