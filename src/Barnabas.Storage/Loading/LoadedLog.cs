using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Epochs;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Loading;

/// <summary>The parts of a log as they were found on disk, handed to its <see cref="PartitionLog"/>.</summary>
internal sealed class LoadedLog
{
    public required SegmentSet Segments { get; init; }

    public required LogExtent Extent { get; init; }

    /// <summary>The log start offset that the checkpoint and the notes give. The first segment may begin later.</summary>
    public required long DeletedBelow { get; init; }

    /// <summary>Whether every file is durable, and still as a clean shutdown left it.</summary>
    public required bool IsAsClosed { get; init; }

    /// <summary>The id in the journal's note of the active segment if the next round can continue that segment, or an empty one.</summary>
    public required Guid JournalNote { get; init; }

    /// <summary>Whether records are missing that had been flushed.</summary>
    public required bool IsDamaged { get; init; }

    public required LogSyncer Syncer { get; init; }

    /// <summary>The change of names in the log directory that created the partition directory, or 0 if that is durable.</summary>
    public required long Creation { get; init; }

    public required LogNotes Notes { get; init; }

    /// <summary>Null for a log that stands alone.</summary>
    public required SegmentChain? Chain { get; init; }

    public required PartitionIdentity Identity { get; init; }

    public required LeaderEpochCache Epochs { get; init; }

    public required ProducerStateManager Producers { get; init; }

    public required ProducerSnapshots Snapshots { get; init; }

    public required RecoveryReport? Recovery { get; init; }
}
