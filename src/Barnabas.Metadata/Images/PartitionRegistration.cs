using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Barnabas.Metadata.Features;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Images;

/// <summary>
/// The controller's decision on one partition: replicas, their directories, ISR, eligible leader replicas (KIP-966), leader and epochs. Immutable.
/// <see cref="LeaderEpoch"/> increases with every change of leader, <see cref="PartitionEpoch"/> with every change.
/// </summary>
internal sealed record PartitionRegistration
{
    public const int NoLeader = -1;
    public const int NoLeaderChange = -2;

    /// <summary>The leader has all committed records.</summary>
    public const sbyte Recovered = 0;

    /// <summary>The leader was elected uncleanly and may have lost committed records.</summary>
    public const sbyte Recovering = 1;

    private const sbyte NoRecoveryStateChange = -1;

    public required ImmutableArray<int> Replicas { get; init; }

    /// <summary>Directory ids, parallel to <see cref="Replicas"/>.</summary>
    public required ImmutableArray<Guid> Directories { get; init; }

    public required ImmutableArray<int> Isr { get; init; }

    public ImmutableArray<int> RemovingReplicas { get; init; } = [];

    public ImmutableArray<int> AddingReplicas { get; init; } = [];

    public ImmutableArray<int> EligibleLeaderReplicas { get; init; } = [];

    public ImmutableArray<int> LastKnownElr { get; init; } = [];

    public required int Leader { get; init; }

    public sbyte LeaderRecoveryState { get; init; } = Recovered;

    public required int LeaderEpoch { get; init; }

    public required int PartitionEpoch { get; init; }

    /// <summary>A deletion that another replica reported in this leader's election, and that the leader has to repeat.</summary>
    internal RecordDeletion? MissedDeletion { get; init; }

    /// <summary>
    /// Unlike <see cref="Recovering"/>, this outlasts the recovery of the leader. Other software's snapshots and znodes do not keep it.
    /// </summary>
    internal UncleanElection Unclean { get; init; } = UncleanElection.None;

    /// <summary>Whether <see cref="Unclean"/> has to be stored. Without it, a recovering leader implies an unclean election.</summary>
    internal bool StoresUnclean => Unclean.IsOpen || (IsRecovering(Leader, LeaderRecoveryState) && Replicas.Length > 1);

    /// <summary>
    /// Whether the last in-sync replica may have lost records. Without eligible replicas the ISR cannot be empty, so the
    /// controller marks this as <see cref="Recovering"/> without a leader.
    /// </summary>
    internal bool IsLastInSyncDoubted => Leader == NoLeader && LeaderRecoveryState == Recovering && Isr.Length == 1;

    /// <summary>The directory assigned to the broker's replica. The broker must be a replica.</summary>
    public Guid DirectoryOf(int brokerId)
    {
        int index = Replicas.IndexOf(brokerId);
        return index >= 0 ? Directories[index] : throw new ArgumentException($"Broker {brokerId} has no replica of this partition.", nameof(brokerId));
    }

    public static PartitionRegistration FromRecord(PartitionRecord record)
    {
        ImmutableArray<int> replicas = [.. record.Replicas];
        return new PartitionRegistration
        {
            Replicas = replicas,
            Directories = DirectoriesOrMigrating(record.Directories, record.Replicas.Count),
            Isr = Share(record.Isr, replicas),
            RemovingReplicas = Share(record.RemovingReplicas, replicas),
            AddingReplicas = Share(record.AddingReplicas, replicas),
            EligibleLeaderReplicas = Share(record.EligibleLeaderReplicas, replicas),
            LastKnownElr = Share(record.LastKnownElr, replicas),
            Leader = record.Leader,
            LeaderRecoveryState = record.LeaderRecoveryState,
            LeaderEpoch = record.LeaderEpoch,
            PartitionEpoch = record.PartitionEpoch,
            MissedDeletion = RecordDeletion.In(record.UnknownTaggedFields),
        }.WithStored(UncleanElection.In(record.UnknownTaggedFields));
    }

    /// <summary>
    /// The partition after a change. Every change increments the partition epoch, and one that names a leader also the leader epoch.
    /// </summary>
    public PartitionRegistration Merge(PartitionChangeRecord change)
    {
        ImmutableArray<int> replicas = change.Replicas is { } r ? [.. r] : Replicas;
        sbyte recovery = change.LeaderRecoveryState == NoRecoveryStateChange ? LeaderRecoveryState : change.LeaderRecoveryState;
        bool isUnclean = IsRecovering(change.Leader, recovery) && change.Leader != Leader && !EligibleLeaderReplicas.Contains(change.Leader);
        UncleanElection unclean = UncleanElection.In(change.UnknownTaggedFields) ?? (isUnclean ? UncleanAfter(change.Leader) : Unclean);
        return this with
        {
            Replicas = replicas,
            Directories = change.Directories is { } d ? DirectoriesOrMigrating(d, replicas.Length)
                : change.Replicas is null ? Directories
                : [.. replicas.Select(id => Replicas.IndexOf(id) is var i and >= 0 ? Directories[i] : KafkaUuid.MigratingDirectory)],
            Isr = change.Isr is { } isr ? Share(isr, replicas) : Isr,
            RemovingReplicas = change.RemovingReplicas is { } removing ? [.. removing] : RemovingReplicas,
            AddingReplicas = change.AddingReplicas is { } adding ? [.. adding] : AddingReplicas,
            EligibleLeaderReplicas = change.EligibleLeaderReplicas is { } elr ? [.. elr] : EligibleLeaderReplicas,
            LastKnownElr = change.LastKnownElr is { } lastKnown ? [.. lastKnown] : LastKnownElr,
            Leader = change.Leader == NoLeaderChange ? Leader : change.Leader,
            LeaderEpoch = change.Leader == NoLeaderChange ? LeaderEpoch : LeaderEpoch + 1,
            LeaderRecoveryState = recovery,
            Unclean = unclean.Without(change.Isr),
            PartitionEpoch = PartitionEpoch + 1,
            MissedDeletion = change.Leader == NoLeaderChange || change.Leader == Leader
                ? MissedDeletion
                : RecordDeletion.In(change.UnknownTaggedFields),
        };
    }

    public PartitionRecord ToRecord(Guid topicId, int partitionId, MetadataVersion version) => new()
    {
        PartitionId = partitionId,
        TopicId = topicId,
        Replicas = [.. Replicas],
        Isr = [.. Isr],
        RemovingReplicas = [.. RemovingReplicas],
        AddingReplicas = [.. AddingReplicas],
        Leader = Leader,
        LeaderRecoveryState = LeaderRecoveryState,
        LeaderEpoch = LeaderEpoch,
        PartitionEpoch = PartitionEpoch,
        Directories = version.SupportsDirectoryAssignment ? [.. Directories] : [],
        // Kafka writes these fields as absent rather than empty.
        EligibleLeaderReplicas = version.SupportsEligibleLeaderReplicas && !EligibleLeaderReplicas.IsEmpty ? [.. EligibleLeaderReplicas] : null,
        LastKnownElr = version.SupportsEligibleLeaderReplicas && !LastKnownElr.IsEmpty ? [.. LastKnownElr] : null,
        // The epoch alone matters only for an earlier log on a disk that returns. ZooKeeper mode records no directories.
        UnknownTaggedFields = StoresUnclean || Unclean.Epoch >= 0 ? Unclean.ToFields(MissedDeletion?.ToFields()) : MissedDeletion?.ToFields(),
    };

    /// <summary>Returns <see cref="Unclean"/> as it is after the unclean election of a leader.</summary>
    internal UncleanElection UncleanAfter(int leader) =>
        Unclean.FollowedBy(LeaderEpoch + 1, Replicas).Without([leader]) is { IsOpen: true } after ? after : Unclean.Without([leader]);

    /// <summary>Sets <see cref="Unclean"/> of a partition that was just read. Null means that the writer has not stored it.</summary>
    internal PartitionRegistration WithStored(UncleanElection? unclean)
    {
        bool isImplied = IsRecovering(Leader, LeaderRecoveryState) && Replicas.Length > 1;
        unclean ??= isImplied ? new UncleanElection(LeaderEpoch, Replicas).Without(Isr) : null;
        return unclean is null ? this : this with { Unclean = unclean };
    }

    /// <summary>Most ISRs equal the replicas, and every node holds every partition.</summary>
    private static ImmutableArray<int> Share(List<int>? brokers, ImmutableArray<int> replicas)
    {
        ReadOnlySpan<int> ids = CollectionsMarshal.AsSpan(brokers);
        return ids.SequenceEqual(replicas.AsSpan()) ? replicas : [.. ids];
    }

    private static bool IsRecovering(int leader, sbyte recovery) => leader >= 0 && recovery == Recovering;

    private static ImmutableArray<Guid> DirectoriesOrMigrating(List<Guid> directories, int replicaCount) => directories.Count == 0 && replicaCount > 0
        ? [.. Enumerable.Repeat(KafkaUuid.MigratingDirectory, replicaCount)]
        : directories.Count == replicaCount
            ? [.. directories]
            : throw new MetadataRecordException($"A partition record has {directories.Count} directories for {replicaCount} replicas.");
}
