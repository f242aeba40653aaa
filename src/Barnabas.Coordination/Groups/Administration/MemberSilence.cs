using Barnabas.Coordination.Groups.Classic;
using Barnabas.Coordination.Groups.Consumers;
using Barnabas.Coordination.Groups.Streams;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Coordination.Groups.Administration;

/// <summary>
/// Adds to the description of a group which members have missed a heartbeat. A dead member keeps its partitions until its
/// session ends, and would look like one that hangs at a record. Owned by the shard's loop.
/// </summary>
internal sealed class MemberSilence(GroupTable groups, IGroupConfiguration configuration)
{
    /// <summary>How late a heartbeat may be.</summary>
    private const int GraceMs = 1000;

    /// <summary>The default interval of classic clients. One short gap says little, as after a rebalance.</summary>
    private const int UsualClassicIntervalMs = 3000;

    public void AddTo(DescribeGroupsResponse.DescribedGroup group, Decision decision) =>
        group.Members.ForEach(member => member.UnknownTaggedFields = FieldsOf(group.GroupId, member.MemberId, decision));

    public void AddTo(ConsumerGroupDescribeResponse.DescribedGroup group, Decision decision) =>
        group.Members.ForEach(member => member.UnknownTaggedFields = FieldsOf(group.GroupId, member.MemberId, decision));

    public void AddTo(StreamsGroupDescribeResponse.DescribedGroup group, Decision decision) =>
        group.Members.ForEach(member => member.UnknownTaggedFields = FieldsOf(group.GroupId, member.MemberId, decision));

    private List<RawTaggedField> FieldsOf(string groupId, string memberId, Decision decision)
    {
        if (SessionOf(groupId, memberId) is not { } session)
        {
            return MemberSilenceField.Of(0);
        }

        int silentMs = decision.AgeOf(new TimerKey(session.Timer, groupId, memberId), session.TimeoutMs);
        return MemberSilenceField.Of(silentMs - GraceMs > session.IntervalMs ? silentMs : 0);
    }

    /// <summary>Null for a member that owes no heartbeat, because it waits for the coordinator.</summary>
    private Session? SessionOf(string groupId, string memberId)
    {
        switch (groups.Find(groupId))
        {
            case ClassicGroup group when group.FindMember(memberId) is { IsNew: false, IsExcused: false } member:
                return new Session(GroupTimer.ClassicSession, member.SessionTimeoutMs, Math.Max(member.HeartbeatGapMs, UsualClassicIntervalMs));
            case ConsumerGroup group when group.FindMember(memberId)?.Classic is { } classic:
                return new Session(GroupTimer.ConsumerSession, classic.SessionTimeoutMs, classic.SessionTimeoutMs / 3);
            case ConsumerGroup:
                ConsumerGroupSettings consumers = configuration.Consumer(groupId);
                return new Session(GroupTimer.ConsumerSession, consumers.SessionTimeoutMs, consumers.HeartbeatIntervalMs);
            case StreamsGroup:
                StreamsGroupSettings streams = configuration.Streams(groupId);
                return new Session(GroupTimer.StreamsSession, streams.SessionTimeoutMs, streams.HeartbeatIntervalMs);
            default:
                return null;
        }
    }

    private readonly record struct Session(int Timer, int TimeoutMs, int IntervalMs);
}
