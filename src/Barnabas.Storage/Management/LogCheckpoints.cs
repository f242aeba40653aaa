using Barnabas.Storage.Directories;
using Barnabas.Storage.Records;

namespace Barnabas.Storage.Management;

/// <summary>
/// Writes the offsets of all logs to the checkpoint files of their directories. They are hints: a log's void note corrects an entry that is too high, so no
/// append waits for them. Thread-safe.
/// </summary>
/// <param name="directories">All log directories.</param>
/// <param name="logs">Returns all logs of the <see cref="LogManager"/>. Each directory has at most one log per partition.</param>
/// <param name="guarded">Runs an action on a directory and handles disk failures.</param>
internal sealed class LogCheckpoints(LogDirectory[] directories, Func<IEnumerable<PartitionLog>> logs, Action<LogDirectory, Action> guarded)
{
    private volatile IReadOnlyList<TopicPartition> _pendingLosses = [];

    /// <summary>
    /// The missing logs, until the broker has joined its cluster. Their entries stay, so that a start that fails before
    /// then does not hide the loss from the next start.
    /// </summary>
    public IReadOnlyList<TopicPartition> PendingLosses
    {
        get => _pendingLosses;
        set => _pendingLosses = value;
    }

    public void Write(string name) => Array.ForEach(directories, directory => Write(directory, name));

    public void Write(LogDirectory directory, string name) => IfOnline(directory, () =>
    {
        LowerVoided(directory, TimeSpan.Zero);

        // Outdated fingerprints do no harm, so an empty file is not worth a sync.
        if (name != LogDirectory.CheckedEpochsFile || OffsetsIn(directory, name).Any())
        {
            directory.Checkpoints.Write(name, OffsetsIn(directory, name));
        }
    });

    /// <summary>
    /// Lowers the entries that void notes correct, and then removes those notes. A log whose sync outlasts the timeout keeps
    /// its notes until the next call.
    /// </summary>
    public void ClearVoids(LogDirectory directory, TimeSpan timeout) => IfOnline(directory, () => LowerVoided(directory, timeout));

    private void LowerVoided(LogDirectory directory, TimeSpan timeout)
    {
        lock (directory.Checkpoints.Writing)
        {
            List<(PartitionLog Log, long Limit)> voided = [];
            foreach (PartitionLog log in LogsIn(directory))
            {
                if (log.VoidAbove is { } limit)
                {
                    voided.Add((log, limit));
                }
            }

            // In a fixed order, for the simulations.
            voided.Sort(static (one, other) => string.CompareOrdinal(one.Log.DirectoryPath, other.Log.DirectoryPath));
            directory.Checkpoints.Lower(voided.ToDictionary(static entry => entry.Log.TopicPartition, static entry => entry.Limit));
            voided.ForEach(entry => entry.Log.Flusher.OnCheckpointsLowered(timeout));
        }
    }

    private static long? OffsetOf(PartitionLog log, string name) => name switch
    {
        LogDirectory.RecoveryPointFile => log.Flusher.RecoveryStart,
        LogDirectory.HighWatermarkFile => log.HighWatermark,
        LogDirectory.CleanerOffsetFile => log.CleanedUpTo > 0 ? log.CleanedUpTo : null,
        LogDirectory.CheckedEpochsFile => log.Epochs.Fingerprint(log.LogEndOffset),
        _ => log.StartToCheckpoint,
    };

    private void IfOnline(LogDirectory directory, Action work)
    {
        if (directory.IsOnline)
        {
            guarded(directory, work);
        }
    }

    private IEnumerable<PartitionLog> LogsIn(LogDirectory directory) => logs().Where(log => log.Home == directory);

    private IEnumerable<KeyValuePair<TopicPartition, long>> OffsetsIn(LogDirectory directory, string name)
    {
        bool showsLosses = name is LogDirectory.RecoveryPointFile or LogDirectory.HighWatermarkFile;
        HashSet<TopicPartition> missing = showsLosses ? [.. _pendingLosses] : [];
        foreach (PartitionLog log in logs())
        {
            missing.Remove(log.TopicPartition);
            if (log.Home == directory && OffsetOf(log, name) is { } offset)
            {
                // Until a cut or a reset is durable, a crash can bring back the earlier log, and a higher entry would be wrong for that.
                bool mayRise = log.VoidAbove is null;
                yield return new(log.TopicPartition, mayRise ? offset : Math.Min(offset, directory.Checkpoints.EntryOf(name, log.TopicPartition)));
            }
        }

        foreach (TopicPartition partition in missing.Where(one => directory.Checkpoints.HasEntryAbove(one, 0)))
        {
            yield return new(partition, directory.Checkpoints.EntryOf(name, partition));
        }
    }
}
