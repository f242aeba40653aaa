using Barnabas.Coordination.Assignors;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Consumers;

/// <summary>
/// One heartbeat of a member that is in a group or wants to join it. Everything is checked first and applied afterwards. Created for each request.
/// </summary>
internal sealed class ConsumerReport(Decision decision, ClientOrigin origin, ConsumerGroupHeartbeatRequest request, ConsumerGroup group, string memberId)
{
    private readonly ConsumerMember? _known = (request.InstanceId is null ? null : group.FindStaticMember(request.InstanceId)) ?? group.FindMember(memberId);

    /// <summary>The partitions that the member reports to own, or null if it does not report any.</summary>
    public Assignment? Owned { get; } = request.TopicPartitions is { } owned
        ? Assignment.Of(owned.Select(static topic => (topic.TopicId, (IEnumerable<int>)topic.Partitions)))
        : null;

    /// <summary>Whether the heartbeat is complete. A member that sends all its fields also gets its whole assignment back.</summary>
    public bool IsFull => request is { RebalanceTimeoutMs: not -1, TopicPartitions: not null } && (request.SubscribedTopicNames ?? (object?)request.SubscribedTopicRegex) is not null;

    private bool Joins => request.MemberEpoch == HeartbeatRules.JoinEpoch;

    /// <summary>Whether a static member takes over from its predecessor. An active member that joins under its own id merely rejoins.</summary>
    private bool Replaces => Joins && request.InstanceId is not null && _known is not null && (_known.Id != memberId || IsReleased(_known));

    public Refusal? Check(int largestGroup)
    {
        if (group.Members.Count >= largestGroup && _known is null)
        {
            return new(ErrorCode.GroupMaxSizeReached, $"Group {group.Id} has {largestGroup} members already.");
        }

        Refusal? refusal = Joins ? CheckJoin() : CheckMember();
        if (refusal is not null)
        {
            return refusal;
        }

        ConsumerMember old = _known ?? new(memberId);
        if (old.State == MemberState.Unknown && Owned is not { IsEmpty: true })
        {
            return new(ErrorCode.FencedMemberEpoch, $"Member {memberId} is in a state of a newer version; it must give up all partitions and join again.");
        }

        return RegexResolution.IsUsable(group, old, Update(old), out string error)
            ? null
            : new(ErrorCode.InvalidRegularExpression, $"SubscribedTopicRegex {request.SubscribedTopicRegex} is not valid: {error}.");
    }

    /// <summary>Returns the recorded member. If a static member has returned, its predecessor's records are moved to it.</summary>
    public ConsumerMember Take(GroupEvents events)
    {
        if (Replaces)
        {
            ConsumerMember successor = _known! with { Id = memberId, Epoch = HeartbeatRules.JoinEpoch, PreviousEpoch = 0 };
            StaticMembers.Replace(decision, group, _known, successor);
            events.Report(new ConsumerGroupEvent.InstanceJoins(group.Id, request.InstanceId!, memberId, "consumer", _known.Id));
            return successor;
        }

        if (Joins)
        {
            events.Report(new ConsumerGroupEvent.ConsumerJoins(group.Id, memberId, "consumer"));
        }

        return _known ?? new(memberId);
    }

    /// <summary>Applies the request to a member. Fields that the request leaves out keep their values, but a join without an assignor asks for none.</summary>
    public ConsumerMember Update(ConsumerMember member) => member with
    {
        InstanceId = request.InstanceId ?? member.InstanceId,
        RackId = request.RackId ?? member.RackId,
        RebalanceTimeoutMs = request.RebalanceTimeoutMs == -1 ? member.RebalanceTimeoutMs : request.RebalanceTimeoutMs,
        ServerAssignor = request.ServerAssignor ?? (Joins ? null : member.ServerAssignor),
        SubscribedTopics = request.SubscribedTopicNames is { } names ? ConsumerRecords.TopicNames(names) : member.SubscribedTopics,
        SubscribedRegex = request.SubscribedTopicRegex ?? member.SubscribedRegex,
        ClientId = origin.ClientId,
        ClientHost = origin.ClientHost,
        Classic = null,
    };

    /// <summary>An instance can be taken over if its member has left temporarily or still speaks the classic protocol.</summary>
    private static bool IsReleased(ConsumerMember member) => member.Epoch == ConsumerMember.LeftForNowEpoch || member.IsClassic;

    private Refusal? CheckJoin() =>
        Replaces && !IsReleased(_known!)
            ? new(ErrorCode.UnreleasedInstanceId, $"Instance {request.InstanceId} of group {group.Id} is still member {_known!.Id}.")
            : null;

    private Refusal? CheckMember() =>
        MemberRules.Find(group, memberId, request.InstanceId, out ConsumerMember? member) ?? MemberRules.CheckEpoch(member!, request.MemberEpoch, Owned);
}
