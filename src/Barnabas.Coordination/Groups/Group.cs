using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Groups;

/// <summary>The part of a group that offsets, listings and deletion need, whatever protocol its members speak. Owned by the shard's loop.</summary>
internal abstract class Group(string id)
{
    public string Id { get; } = id;

    public abstract GroupType Type { get; }

    /// <summary>The type as <c>ListGroups</c> shows it.</summary>
    public string TypeName => Type switch
    {
        GroupType.Classic => "classic",
        GroupType.Share => "share",
        GroupType.Streams => "streams",
        _ => "consumer",
    };

    /// <summary>The state as <c>ListGroups</c> shows it, for example Stable.</summary>
    public abstract string StateName { get; }

    /// <summary>The members' protocol type: "consumer" for consumers of either protocol, or "" if nobody ever set one.</summary>
    public abstract string ProtocolType { get; }

    /// <summary>Whether the group has no members.</summary>
    public abstract bool IsEmpty { get; }

    /// <summary>
    /// Checks whether a client may commit offsets. A client that manages its partitions itself has an empty member id and epoch -1. For a classic
    /// member the epoch is its generation.
    /// </summary>
    public abstract ErrorCode CheckOffsetCommit(string memberId, string? instanceId, int memberEpoch, bool isTransactional, short apiVersion);

    /// <summary>
    /// Checks whether a client that may commit may do so for this partition. A member with an older epoch may, if it has owned the partition since
    /// then (KIP-1251). One refused partition makes this the error of the whole request.
    /// </summary>
    public virtual ErrorCode CheckPartitionCommit(string memberId, int memberEpoch, Guid topicId, int partition) => ErrorCode.None;

    public abstract ErrorCode CheckOffsetFetch(string? memberId, int memberEpoch);

    /// <summary>Checks whether <c>OffsetDelete</c> may touch the group at all. For subscribed topics see <see cref="IsSubscribedTo"/>.</summary>
    public abstract ErrorCode CheckOffsetDelete();

    public abstract ErrorCode CheckDelete();

    public abstract bool IsSubscribedTo(string topic);

    /// <summary>The topics for which the members are expected to commit offsets, as far as they are known.</summary>
    internal virtual IEnumerable<string> TopicsToCommit => [];

    /// <summary>
    /// When the retention of an offset starts, in milliseconds since the epoch, or null if it cannot expire now because the group is in use.
    /// </summary>
    public abstract long? RetentionBase(string topic, long commitTimestampMs, long nowMs);

    /// <summary>Whether the group can be removed with its last offset, because it has no members and no other use.</summary>
    public abstract bool IsDisposable { get; }

    /// <summary>Appends the tombstones that end the group, apart from those of its offsets.</summary>
    public abstract void AppendTombstones(Decision decision);

    /// <summary>Called when a member commits, which shows that it is alive. A classic group extends the member's session.</summary>
    public virtual void OnOffsetCommit(string memberId, Decision decision)
    {
    }

    /// <summary>Checks a partition of a commit, for groups that know their topics by name instead of by id.</summary>
    internal virtual ErrorCode CheckPartitionCommit(string memberId, int memberEpoch, string topic, Guid topicId, int partition) =>
        CheckPartitionCommit(memberId, memberEpoch, topicId, partition);
}
