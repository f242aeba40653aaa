using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Records;

namespace Barnabas.Storage.Loading;

/// <summary>Where a partition log is, and what the checkpoints of its log directory say about it. Immutable.</summary>
internal sealed record PartitionLogOptions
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

    /// <summary>The id of a log that is created.</summary>
    internal Guid TopicId { get; init; }

    /// <summary>Whether the load fails if records below the log's flushed note are lost. Otherwise the log is cut there.</summary>
    internal bool RefusesDamage { get; init; }

    /// <summary>The fingerprint of leader epochs that are known to fit the batches. Others are checked.</summary>
    internal long? CheckedEpochs { get; init; }

    /// <summary>The log directory, with its syncer, checkpoints and space. Null for a log that stands alone, such as the metadata log.</summary>
    internal Directories.LogDirectory? Home { get; init; }

    /// <summary>Null unless the log is loaded with its whole directory, at a start.</summary>
    internal JournalContinuation? Journal { get; init; }

    /// <summary>Makes a write of the load that can wait. A full disk is logged, because it must not keep a broker from serving reads.</summary>
    /// <returns>Whether it was written.</returns>
    internal bool UnlessDiskFull(Action write)
    {
        try
        {
            write();
            return true;
        }
        catch (IOException exception) when (exception.IsTransient())
        {
            Context.Report(new LogEvent.DiskFull(TopicPartition, exception.Message));
            return false;
        }
    }
}
