using Barnabas.Broker.Backups;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>Everything that the store knows about a lost cluster. Immutable.</summary>
internal sealed record RestoreFacts(ClusterBackup Cluster)
{
    /// <summary>The id of the backup.</summary>
    public Guid Id { get; init; }

    /// <summary>Null if the backup has no restore points.</summary>
    public ChosenPoint? Point { get; init; }

    /// <summary>Whether one topic is copied as it is, even if the cluster keeps its own state there.</summary>
    public bool IsCopy { get; init; }

    /// <summary>Whether the backup has any pack, even if nothing names it.</summary>
    public bool HasPacks { get; init; }

    /// <summary>The partitions that come from that point.</summary>
    public PackAudit? Packs { get; init; }

    public IReadOnlyList<Heartbeat> Heartbeats { get; init; } = [];

    /// <summary>Those of all brokers, so a partition has several.</summary>
    public IReadOnlyList<SavedPosition> Positions { get; init; } = [];

    /// <summary>The brokers whose positions are not in the backup.</summary>
    public IReadOnlyList<int> BrokersWithoutPositions { get; init; } = [];

    /// <summary>For each partition of <c>__consumer_offsets</c>; null if it has no backup.</summary>
    public IReadOnlyList<OffsetsBackup?> Offsets { get; init; } = [];

    /// <summary>The same for <c>__share_group_state</c>.</summary>
    public IReadOnlyList<OffsetsBackup?> Queues { get; init; } = [];

    public SchemasBackup? Schemas { get; init; }

    /// <summary>The keys of the offsets and schemas that were set aside. See <see cref="SupersededState"/>.</summary>
    public IReadOnlyList<string> Superseded { get; init; } = [];

    /// <summary>The partitions of the backup's tiered topics that have a segment whose objects are whole.</summary>
    public IReadOnlyDictionary<(Guid TopicId, int Partition), StoredPartition> Stored { get; init; } =
        new Dictionary<(Guid TopicId, int Partition), StoredPartition>();

    /// <summary>How many segments of those topics have no manifest.</summary>
    public int IncompleteSegments { get; init; }

    /// <summary>The keys of the objects that are missing, or shorter than their manifest says.</summary>
    public IReadOnlyList<string> DamagedObjects { get; init; } = [];

    /// <summary>The key prefixes of the other segments.</summary>
    public IReadOnlyList<string> UnknownPrefixes { get; init; } = [];
}

/// <summary>A partition's segments, and the state at the end of the one after which its log continues.</summary>
internal sealed record StoredPartition(
    IReadOnlyList<RemoteSegment> Segments,
    SegmentEndState EndState,
    IReadOnlyList<EpochEntry> Epochs,
    IReadOnlyList<ProducerStateEntry> Producers)
{
    /// <summary>Null if an earlier restore has given up all of them, or the restore point needs none.</summary>
    public RemoteSegment? Last { get; init; } = PartitionPlanner.Last(Segments, restoredAt: null);
}

/// <summary>What the operator and the caller choose.</summary>
/// <param name="ClusterId">The id of the new cluster.</param>
/// <param name="MetadataTopicId">The id of its <c>__remote_log_metadata</c>.</param>
/// <param name="Brokers">Its brokers; null for those of the old one.</param>
/// <param name="NowMs">The time of the records that the restore writes.</param>
internal sealed record RestoreTarget(string ClusterId, Guid MetadataTopicId, IReadOnlyList<int>? Brokers, long NowMs);
