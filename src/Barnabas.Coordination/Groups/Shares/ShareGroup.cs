using Barnabas.Coordination.Assignors;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Groups.Shares;

/// <summary>
/// A share group (KIP-932): members that read the same partitions together. It has no committed offsets, because its progress is in the share coordinators,
/// and it never expires. Only <see cref="ShareReplay"/> changes its recorded state. Owned by the shard's loop.
/// </summary>
internal sealed class ShareGroup(string id) : Group(id)
{
    private const int FirstEpoch = 1;

    public override GroupType Type => GroupType.Share;

    public override string StateName => IsEmpty ? "Empty" : "Stable";

    public override string ProtocolType => "share";

    public override bool IsEmpty => Members.Count == 0;

    public override bool IsDisposable => false;

    /// <summary>Also the source of state epochs: each initialization of share state has a group epoch of its own.</summary>
    public int Epoch { get; set; } = FirstEpoch;

    public long MetadataHash { get; set; }

    public int AssignmentEpoch { get; set; } = FirstEpoch;

    /// <summary>When the target assignment was computed, or 0 if the next one need not wait.</summary>
    public long AssignmentTimestampMs { get; set; }

    public Dictionary<string, ShareMember> Members { get; } = new(StringComparer.Ordinal);

    public Dictionary<string, Assignment> Targets { get; } = new(StringComparer.Ordinal);

    public StatePartitions State { get; set; } = StatePartitions.None;

    /// <summary>Whether state and target are known to match the subscriptions and the topics, which saves heartbeats the check. Not recorded.</summary>
    public bool IsSettled { get; set; }

    /// <summary>The failures since the last successful initialization, or null. Not recorded.</summary>
    public InitializationFailure? Failure { get; set; }

    /// <summary>For each topic, whether a member had subscribed when this coordinator first saw it. Not recorded.</summary>
    public Dictionary<Guid, bool> WasAwaited { get; } = [];

    /// <summary>The next epoch. It also passes the epoch of any state that an earlier group with this id has left behind.</summary>
    public int NextEpoch => Math.Max(Epoch, Failure?.StoredEpoch ?? 0) + 1;

    public Assignment TargetOf(string memberId) => Targets.GetValueOrDefault(memberId, Assignment.Empty);

    /// <summary>Compaction could put an offset before the group's records, and Apache Kafka would then fail to load those.</summary>
    public override ErrorCode CheckOffsetCommit(string memberId, string? instanceId, int memberEpoch, bool isTransactional, short apiVersion) =>
        ErrorCode.GroupIdNotFound;

    /// <summary>As in Kafka, a group without offsets is not an error for OffsetFetch.</summary>
    public override ErrorCode CheckOffsetFetch(string? memberId, int memberEpoch) => ErrorCode.None;

    public override ErrorCode CheckOffsetDelete() => ErrorCode.GroupIdNotFound;

    public override ErrorCode CheckDelete() => IsEmpty ? ErrorCode.None : ErrorCode.NonEmptyGroup;

    public override bool IsSubscribedTo(string topic) => Members.Values.Any(member => member.Topics.Contains(topic));

    public override long? RetentionBase(string topic, long commitTimestampMs, long nowMs) => commitTimestampMs;

    public override void AppendTombstones(Decision decision) => ShareRecords.AppendTombstones(decision, Id, [.. Members.Keys.Union(Targets.Keys)]);
}
