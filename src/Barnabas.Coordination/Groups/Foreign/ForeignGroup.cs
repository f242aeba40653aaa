using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Groups.Foreign;

/// <summary>
/// A Streams group that Apache Kafka has recorded. Its members are not served, but it holds its id: Apache Kafka cannot load a partition that has
/// records of two types of group under one id. Owned by the shard's loop.
/// </summary>
internal sealed class ForeignGroup(string id, GroupType type) : Group(id)
{
    private readonly HashSet<ForeignKey> _keys = [];

    public override GroupType Type => type;

    public override string StateName => IsEmpty ? "Empty" : "Stable";

    public override string ProtocolType => TypeName;

    public override bool IsEmpty => HaveSessionsEnded || _keys.All(static key => key.MemberId is null);

    public override bool IsDisposable => IsEmpty;

    /// <summary>Whether the recorded members count as gone. Their records stay until the group ends. Not recorded.</summary>
    public bool HaveSessionsEnded { get; set; }

    public bool HasRecords => _keys.Count > 0;

    public void Add(ForeignKey key) => _keys.Add(key);

    public void Remove(ForeignKey key) => _keys.Remove(key);

    public override ErrorCode CheckOffsetCommit(string memberId, string? instanceId, int memberEpoch, bool isTransactional, short apiVersion)
    {
        bool isOutsider = (memberEpoch < 0 && IsEmpty) || (isTransactional && memberEpoch == -1 && memberId.Length == 0 && instanceId is null);
        return isOutsider ? ErrorCode.None : ErrorCode.UnknownMemberId;
    }

    public override ErrorCode CheckOffsetFetch(string? memberId, int memberEpoch) => ErrorCode.None;

    public override ErrorCode CheckOffsetDelete() => ErrorCode.None;

    public override ErrorCode CheckDelete() => IsEmpty ? ErrorCode.None : ErrorCode.NonEmptyGroup;

    /// <summary>The subscriptions are not read, so members may be subscribed to any topic.</summary>
    public override bool IsSubscribedTo(string topic) => !IsEmpty;

    public override long? RetentionBase(string topic, long commitTimestampMs, long nowMs) => IsEmpty ? commitTimestampMs : null;

    public override void AppendTombstones(Decision decision)
    {
        string[] members = [.. _keys.Select(static key => key.MemberId).OfType<string>().Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        foreach (CoordinatorRecord tombstone in ForeignRecords.Tombstones(Id, members))
        {
            decision.Append(tombstone);
        }
    }
}
