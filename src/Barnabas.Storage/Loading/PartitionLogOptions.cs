using System.ComponentModel;

namespace Barnabas.Storage;

/// <summary>Where a partition log is, and what the checkpoints of its log directory say about it. Immutable.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PartitionLogOptions
{
    public required TopicPartition TopicPartition { get; init; }

    /// <summary>Path of the partition directory, which is created if it does not exist.</summary>
    public required string Directory { get; init; }

    public required StorageContext Context { get; init; }

    public LogConfig Config { get; init; } = LogConfig.Default;

    /// <summary>Every record below this offset was flushed. Recovery starts with the segment that contains it.</summary>
    public long RecoveryPoint { get; init; }

    public long LogStartOffset { get; init; }

    /// <summary>Every record below this offset has been compacted.</summary>
    public long CleanedUpTo { get; init; }

    /// <summary>
    /// Whether there are no gaps between the offsets of two segments after the recovery point, as in a log that has never been compacted. If recovery finds a
    /// gap there, a power loss caused it, and everything after the gap is truncated.
    /// </summary>
    public bool IsWithoutGaps { get; init; }

    /// <summary>Whether the log was closed cleanly, so that it needs no recovery.</summary>
    public bool HadCleanShutdown { get; init; }

    /// <summary>Whether the checkpoint names the log. A <see cref="RecoveryPoint"/> of 0 then means that nothing was flushed, not that it is unknown.</summary>
    internal bool HasRecoveryPoint
    {
        get => field || RecoveryPoint > 0;
        init;
    }

    /// <summary>The fingerprint of leader epochs that are known to fit the batches. Others are checked.</summary>
    internal long? CheckedEpochs { get; init; }

    /// <summary>
    /// Syncs names in the log directory. With it, the name of a new partition directory is synced only when the first records are flushed; without it, at once.
    /// </summary>
    internal Directories.DirectorySync? Names { get; init; }
}
