using Barnabas.Coordination.Catalog;
using Barnabas.Coordination.Groups.Consumers.Hashing;
using Barnabas.Coordination.Groups.Streams.Tasks;
using Barnabas.Coordination.Groups.Streams.Topologies;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.GroupRecords;

namespace Barnabas.Coordination.Groups.Streams;

/// <summary>
/// A group of the Streams protocol (KIP-1071): its topology, epochs and members, with each member's target and current tasks. These change only by replaying
/// records. Task offsets, a shutdown request and the initial delay are not recorded, as in Kafka. Owned by the shard's loop.
/// </summary>
internal sealed class StreamsGroup(string id) : Group(id)
{
    /// <summary>The epoch of a new group. It cannot be 0, which is the epoch of a member that is joining.</summary>
    public const int FirstEpoch = 1;

    private const short FirstCommitVersionWithMemberEpoch = 9;

    private readonly Dictionary<string, StreamsMember> _members = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _staticMembers = new(StringComparer.Ordinal);
    private (StreamsTopology Topology, long CatalogOffset, ConfiguredTopology Result)? _configured;

    public override GroupType Type => GroupType.Streams;

    public override string ProtocolType => "streams";

    public override string StateName => State.ToString();

    public override bool IsEmpty => _members.Count == 0;

    public override bool IsDisposable => IsEmpty;

    public StreamsGroupState State =>
        IsEmpty ? StreamsGroupState.Empty
        : Topology?.Epoch != Metadata.ValidatedTopologyEpoch ? StreamsGroupState.NotReady
        : Epoch > AssignmentEpoch ? StreamsGroupState.Assigning
        : _members.Values.All(member => member.IsReconciledTo(AssignmentEpoch)) ? StreamsGroupState.Stable
        : StreamsGroupState.Reconciling;

    /// <summary>The last record of the group's epoch, with what the epoch was based on. Replaced, never changed.</summary>
    public StreamsGroupMetadataValue Metadata { get; set; } = new() { Epoch = FirstEpoch };

    public int Epoch => Metadata.Epoch;

    /// <summary>The group epoch for which the target assignment was computed.</summary>
    public int AssignmentEpoch { get; set; } = FirstEpoch;

    /// <summary>When the target assignment was computed, in milliseconds since the epoch, or 0 if the next one need not wait.</summary>
    public long AssignmentTimestampMs { get; set; }

    /// <summary>Null only before the group's first records have been replayed.</summary>
    public StreamsTopology? Topology { get; set; }

    public IReadOnlyDictionary<string, StreamsMember> Members => _members;

    /// <summary>The target assignment by member id.</summary>
    public Dictionary<string, TaskSet> Targets { get; } = new(StringComparer.Ordinal);

    public TaskHolders Holders { get; } = new();

    /// <summary>The sum of the members' <see cref="StreamsEndpoints.FingerprintOf"/>.</summary>
    public int EndpointFingerprint { get; private set; }

    /// <summary>The latest reports by member id.</summary>
    public Dictionary<string, TaskOffsets> TaskOffsets { get; } = new(StringComparer.Ordinal);

    /// <summary>The member that has asked all others to shut down. The request ends when all members have left.</summary>
    public string? ShutdownRequester { get; set; }

    /// <summary>The end of the initial rebalance delay, on the clock of <see cref="Decision.ElapsedMs"/>.</summary>
    public long DelayedUntilMs { get; set; } = long.MinValue;

    public StreamsMember? FindMember(string memberId) => _members.GetValueOrDefault(memberId);

    public StreamsMember? FindStaticMember(string instanceId) => _staticMembers.TryGetValue(instanceId, out string? memberId) ? FindMember(memberId) : null;

    public TaskSet TargetOf(string memberId) => Targets.GetValueOrDefault(memberId, TaskSet.Empty);

    /// <summary>Applies a topology to the topics. The result is kept until one of its topics changes.</summary>
    public ConfiguredTopology Configure(StreamsTopology topology, ITopicCatalog topics, MetadataHash hash)
    {
        ConfiguredTopology? last = _configured?.Topology == topology ? _configured.Value.Result : null;
        if (last is null || _configured!.Value.CatalogOffset != topics.Offset)
        {
            long now = hash.Of(topology.RequiredTopics, topics);
            last = last?.MetadataHash == now ? last : TopologyPartitioning.Of(topology, topics) with { MetadataHash = now };
            _configured = (topology, topics.Offset, last);
        }

        return last;
    }

    public void Put(StreamsMember member)
    {
        if (FindMember(member.Id) is { } old)
        {
            Forget(old);
        }

        _members[member.Id] = member;
        Holders.Add(member);
        EndpointFingerprint = unchecked(EndpointFingerprint + StreamsEndpoints.FingerprintOf(member));
        if (member.InstanceId is not null)
        {
            _staticMembers[member.InstanceId] = member.Id;
        }
    }

    public void RemoveMember(string memberId)
    {
        if (_members.Remove(memberId, out StreamsMember? old))
        {
            Forget(old);
            TaskOffsets.Remove(memberId);
            ShutdownRequester = IsEmpty ? null : ShutdownRequester;
        }
    }

    /// <summary>An empty group subscribes to nothing, so that its offsets can expire.</summary>
    public override bool IsSubscribedTo(string topic) => !IsEmpty && Topology?.Readers.ContainsKey(topic) == true;

    internal override IEnumerable<string> TopicsToCommit => Topology?.Readers.Keys ?? [];

    public override ErrorCode CheckOffsetCommit(string memberId, string? instanceId, int memberEpoch, bool isTransactional, short apiVersion)
    {
        if ((memberEpoch < 0 && IsEmpty) || (isTransactional && memberEpoch == -1 && memberId.Length == 0 && instanceId is null))
        {
            return ErrorCode.None;
        }

        return FindMember(memberId) is not { } member ? ErrorCode.UnknownMemberId
            : !isTransactional && apiVersion < FirstCommitVersionWithMemberEpoch ? ErrorCode.UnsupportedVersion
            : memberEpoch > member.Epoch ? ErrorCode.StaleMemberEpoch
            : ErrorCode.None;
    }

    public override ErrorCode CheckOffsetFetch(string? memberId, int memberEpoch) =>
        memberId is null && memberEpoch < 0 ? ErrorCode.None
        : memberId is null || FindMember(memberId) is not { } member ? ErrorCode.UnknownMemberId
        : memberEpoch == member.Epoch ? ErrorCode.None
        : ErrorCode.StaleMemberEpoch;

    public override ErrorCode CheckOffsetDelete() => ErrorCode.None;

    public override ErrorCode CheckDelete() => IsEmpty ? ErrorCode.None : ErrorCode.NonEmptyGroup;

    public override long? RetentionBase(string topic, long commitTimestampMs, long nowMs)
    {
        if (IsEmpty)
        {
            return Math.Max(commitTimestampMs, EmptySinceField.In(Metadata.UnknownTaggedFields) ?? commitTimestampMs);
        }

        return IsSubscribedTo(topic) ? null : commitTimestampMs;
    }

    public override void AppendTombstones(Decision decision) => StreamsRecords.AppendGroupTombstones(decision, Id, _members.Keys);

    internal override ErrorCode CheckPartitionCommit(string memberId, int memberEpoch, string topic, Guid topicId, int partition)
    {
        if (FindMember(memberId) is not { } member || memberEpoch == member.Epoch)
        {
            return ErrorCode.None;
        }

        if (Topology?.Readers.GetValueOrDefault(topic) is not { } subtopology)
        {
            return ErrorCode.StaleMemberEpoch;
        }

        TaskId task = new(subtopology, partition);
        int? ownedSince = member.Assigned.EpochOf(task) ?? member.PendingRevocation.EpochOf(task);
        return memberEpoch >= ownedSince ? ErrorCode.None : ErrorCode.StaleMemberEpoch;
    }

    private void Forget(StreamsMember member)
    {
        Holders.Remove(member);
        EndpointFingerprint = unchecked(EndpointFingerprint - StreamsEndpoints.FingerprintOf(member));
        if (member.InstanceId is not null && _staticMembers.GetValueOrDefault(member.InstanceId) == member.Id)
        {
            _staticMembers.Remove(member.InstanceId);
        }
    }
}
