using Barnabas.Storage.Directories;

namespace Barnabas.Storage.Management;

/// <summary>
/// Writes the offsets of all logs to the checkpoint files of their directories. Thread-safe: writes run one at a time, so the last one has the latest offsets.
/// </summary>
/// <param name="directories">All log directories.</param>
/// <param name="logs">Returns all logs of the <see cref="LogManager"/>. Each directory has at most one log per partition.</param>
/// <param name="guarded">Runs an action on a directory and handles disk failures.</param>
internal sealed class LogCheckpoints(LogDirectory[] directories, Func<IEnumerable<PartitionLog>> logs, Action<LogDirectory, Action> guarded)
{
    /// <summary>The checkpoints that the loading of a log relies on.</summary>
    private static readonly string[] OfStart = [LogDirectory.LogStartOffsetFile, LogDirectory.RecoveryPointFile, LogDirectory.CleanerOffsetFile];

    private readonly Lock _writing = new();

    /// <summary>Reused, because a list of thousands would be garbage that only a full collection frees.</summary>
    private readonly List<KeyValuePair<TopicPartition, long>> _offsets = [];

    /// <summary>The truncated logs whose checkpoints could not be rewritten yet.</summary>
    private readonly HashSet<(TopicPartition Partition, LogDirectory Directory)> _outdated = [];

    public void Write(string name)
    {
        lock (_writing)
        {
            foreach (LogDirectory directory in directories.Where(static directory => directory.IsOnline))
            {
                guarded(directory, () => Write(directory, name));
            }
        }
    }

    /// <summary>
    /// Rewrites the checkpoints that name a partition, because its log is new or was truncated. The next start would trust the old entries: it would discard
    /// the records below the old start offset, never compact those below the old cleaner offset, and take those below the old high watermark for
    /// committed.
    /// </summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public void Refresh(TopicPartition partition, LogDirectory directory)
    {
        lock (_writing)
        {
            foreach (string name in OfStart)
            {
                if (directory.IsNamed(name, partition))
                {
                    Write(directory, name);
                }
            }

            if (directory.IsNamed(LogDirectory.HighWatermarkFile, partition))
            {
                // Only this entry: during a start, the other logs do not have their high watermarks yet.
                long committed = logs().FirstOrDefault(log => log.TopicPartition == partition && IsIn(directory, log))?.HighWatermark ?? 0;
                directory.LowerEntries(LogDirectory.HighWatermarkFile, other => other == partition ? committed : long.MaxValue);
            }
        }
    }

    /// <inheritdoc cref="StorageContext.TryListRecoveryPoint"/>
    public bool TryListRecoveryPoint(TopicPartition partition, string directoryPath)
    {
        if (Array.Find(directories, candidate => candidate.DirectoryPath == directoryPath) is not { IsOnline: true } directory)
        {
            return false;
        }

        // Appends wait for this, and the lock may be held by a write to another disk that hangs.
        if (directory.IsNamed(LogDirectory.RecoveryPointFile, partition))
        {
            return true;
        }

        lock (_writing)
        {
            if (!directory.IsNamed(LogDirectory.RecoveryPointFile, partition))
            {
                guarded(directory, () => Write(directory, LogDirectory.RecoveryPointFile));
            }

            return directory.IsNamed(LogDirectory.RecoveryPointFile, partition);
        }
    }

    /// <summary>Called after recovery. A high watermark beyond the end of its log would cover the records that replace the lost ones.</summary>
    public void LimitHighWatermarks(Func<TopicPartition, long> endOf)
    {
        lock (_writing)
        {
            foreach (LogDirectory directory in directories.Where(static directory => directory.IsOnline))
            {
                guarded(directory, () => directory.LowerEntries(LogDirectory.HighWatermarkFile, endOf));
            }
        }
    }

    /// <summary>Like <see cref="Refresh"/>, for a change that has happened already. If the disk is full, <see cref="RefreshOutdated"/> tries again.</summary>
    public void OnOutdated(TopicPartition partition, LogDirectory directory)
    {
        lock (_writing)
        {
            _outdated.Add((partition, directory));
            TryRefresh(partition, directory);
        }
    }

    public bool IsOutdated(TopicPartition partition, string directoryPath)
    {
        lock (_writing)
        {
            return _outdated.Any(entry => entry.Partition == partition && entry.Directory.DirectoryPath == directoryPath);
        }
    }

    /// <summary>Whether any checkpoint of a directory has an offset beyond the end of one of its logs.</summary>
    public bool IsBeyondEnd(PartitionLog log, LogDirectory directory)
    {
        lock (_writing)
        {
            return OfStart.Append(LogDirectory.HighWatermarkFile).Any(name => directory.IsAbove(name, log.TopicPartition, log.LogEndOffset));
        }
    }

    /// <summary>Retries the rewrites that have failed, for one partition or for all.</summary>
    public void RefreshOutdated(TopicPartition? only = null)
    {
        lock (_writing)
        {
            _outdated.RemoveWhere(static entry => !entry.Directory.IsOnline);
            foreach (var (partition, directory) in _outdated.Where(entry => only is null || entry.Partition == only).ToArray())
            {
                TryRefresh(partition, directory);
            }
        }
    }

    private static bool IsIn(LogDirectory directory, PartitionLog log) => Path.GetDirectoryName(log.DirectoryPath.AsSpan()).SequenceEqual(directory.DirectoryPath);

    private static long? OffsetOf(PartitionLog log, string name) => name switch
    {
        LogDirectory.RecoveryPointFile => log.RecoveryPointToCheckpoint,
        LogDirectory.HighWatermarkFile => log.HighWatermark,
        LogDirectory.CleanerOffsetFile => log.CleanedUpTo > 0 ? log.CleanedUpTo : null,
        LogDirectory.CheckedEpochsFile => log.Epochs.Fingerprint(log.LogEndOffset),
        _ => log.StartToCheckpoint,
    };

    private void TryRefresh(TopicPartition partition, LogDirectory directory) => guarded(directory, () =>
    {
        Refresh(partition, directory);
        _outdated.Remove((partition, directory));
    });

    private void Write(LogDirectory directory, string name)
    {
        _offsets.Clear();
        foreach (PartitionLog log in logs())
        {
            if (IsIn(directory, log) && OffsetOf(log, name) is { } offset)
            {
                _offsets.Add(new KeyValuePair<TopicPartition, long>(log.TopicPartition, offset));
            }
        }

        // Outdated fingerprints do no harm, so an empty file is not worth a sync.
        if (_offsets.Count > 0 || name != LogDirectory.CheckedEpochsFile)
        {
            directory.WriteCheckpoint(name, _offsets);
        }
    }
}
