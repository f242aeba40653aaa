using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Classic;

/// <summary>Handles JoinGroup requests: decides who is admitted and whether that needs a new generation. Owned by the shard's loop.</summary>
internal sealed class ClassicJoining(
    GroupTable groups, NewClassicGroups newGroups, ClassicRebalancing rebalancing, IGroupConfiguration configuration, Random random, GroupEvents events)
{
    public void Join(JoinAttempt join, Decision decision)
    {
        GroupSettings settings = configuration.Broker;
        if (join.GroupId.Length == 0)
        {
            join.Refuse(decision, ErrorCode.InvalidGroupId, join.MemberId);
        }
        else if (join.SessionTimeoutMs < settings.MinSessionTimeoutMs || join.SessionTimeoutMs > settings.MaxSessionTimeoutMs)
        {
            join.Refuse(decision, ErrorCode.InvalidSessionTimeout, join.MemberId);
        }
        else if (groups.Find(join.GroupId) is ClassicGroup group)
        {
            Join(group, join, decision);
        }
        else
        {
            JoinNewGroup(join, decision);
        }
    }

    private void JoinNewGroup(JoinAttempt join, Decision decision)
    {
        Group? former = groups.Find(join.GroupId);
        if (former is { IsEmpty: false } or { Type: GroupType.Share })
        {
            join.Refuse(decision, ErrorCode.InconsistentGroupProtocol, "");
            return;
        }

        if (join.MemberId.Length > 0)
        {
            join.Refuse(decision, ErrorCode.UnknownMemberId, join.MemberId);
            return;
        }

        former?.AppendTombstones(decision);
        ClassicGroup group = new(join.GroupId, decision.NowMs);
        Join(group, join, decision);
        newGroups.Record(group, ClassicGroupRecords.New(group), decision);
        decision.OnFailed((next, error) =>
        {
            events.Report(new ClassicGroupEvent.EmptyNotRecorded(group.Id, error));
            if (!join.IsAnswered)
            {
                join.Refuse(next, error, "");
            }
        });
    }

    private void Join(ClassicGroup group, JoinAttempt join, Decision decision)
    {
        if (!Accepts(group, join))
        {
            TurnAway(group, join, decision);
        }
        else if (group.State == ClassicGroupState.Dead)
        {
            join.Refuse(decision, ErrorCode.CoordinatorNotAvailable, join.MemberId);
        }
        else if (!group.Supports(join.ProtocolType, join.Protocols))
        {
            join.Refuse(decision, ErrorCode.InconsistentGroupProtocol, join.MemberId);
        }
        else if (join.MemberId.Length == 0)
        {
            JoinWithoutId(group, join, decision);
        }
        else
        {
            JoinWithId(group, join, decision);
        }
    }

    /// <summary>
    /// Whether <c>group.max.size</c> allows the member. During a rebalance only members that have rejoined count, so if a group has become too large,
    /// the last ones to rejoin are left out. A static member that returns takes its predecessor's place.
    /// </summary>
    private bool Accepts(ClassicGroup group, JoinAttempt join)
    {
        string memberId = join is { MemberId: "", InstanceId: { } instance } ? group.MemberIdOfInstance(instance) ?? "" : join.MemberId;
        int largest = configuration.Broker.MaxSize;
        return group.State switch
        {
            ClassicGroupState.PreparingRebalance => group.FindMember(memberId) is { AwaitsJoin: true } || group.AwaitingJoin < largest,
            ClassicGroupState.CompletingRebalance or ClassicGroupState.Stable => group.FindMember(memberId) is not null || group.Members.Count < largest,
            _ => true,
        };
    }

    /// <summary>Rejects a member. Unlike Kafka, a rebalance does not wait for a member that has just been rejected.</summary>
    private void TurnAway(ClassicGroup group, JoinAttempt join, Decision decision)
    {
        if (group.FindMember(join.MemberId) is ClassicMember member)
        {
            rebalancing.Remove(group, member, "the group is full (group.max.size)", decision);
        }
        else
        {
            group.Remove(join.MemberId);
            ClassicSessions.EndPending(group, join.MemberId, decision);
        }

        join.Refuse(decision, ErrorCode.GroupMaxSizeReached, "");
        rebalancing.CompleteIfAllJoined(group, decision);
    }

    private void JoinWithoutId(ClassicGroup group, JoinAttempt join, Decision decision)
    {
        string memberId = NewMemberId(join.InstanceId ?? join.ClientId);
        if (join.InstanceId is not null && group.MemberIdOfInstance(join.InstanceId) is string former)
        {
            events.Report(new ClassicGroupEvent.StaticMemberReplaced(group.Id, join.InstanceId, memberId, former, group.State));
            ReplaceStatic(group, group.FindMember(former)!, memberId, join, decision);
        }
        else if (join.InstanceId is null && join.RequiresKnownMemberId)
        {
            events.Logger.MemberIdGiven(group.Id, memberId, group.State);
            group.AddPendingMember(memberId);
            ClassicSessions.BeginPending(group, memberId, join.SessionTimeoutMs, decision);
            join.Refuse(decision, ErrorCode.MemberIdRequired, memberId);
        }
        else
        {
            Add(group, memberId, join, decision);
        }
    }

    private void JoinWithId(ClassicGroup group, JoinAttempt join, Decision decision)
    {
        if (group.IsPendingMember(join.MemberId))
        {
            // Only dynamic members are given ids first, so this client has become a static member in between. No known client does that.
            if (join.InstanceId is not null)
            {
                join.Refuse(decision, ErrorCode.UnknownServerError, "");
            }
            else
            {
                Add(group, join.MemberId, join, decision);
            }

            return;
        }

        ErrorCode error = rebalancing.Check(group, join.MemberId, join.InstanceId);
        if (error != ErrorCode.None)
        {
            join.Answer(decision, new() { ErrorCode = error, MemberId = join.MemberId, ProtocolName = null });
        }
        else
        {
            JoinAgain(group, group.FindMember(join.MemberId)!, join, decision);
        }
    }

    private void JoinAgain(ClassicGroup group, ClassicMember member, JoinAttempt join, Decision decision)
    {
        bool isUnchanged = member.Offers(join.Protocols);
        switch (group.State)
        {
            case ClassicGroupState.CompletingRebalance when isUnchanged:
            case ClassicGroupState.Stable when isUnchanged && !group.IsLeader(member.Id):
                // The response that completed the rebalance did not reach the member, or the member is retrying.
                join.Answer(decision, ClassicReplies.Generation(group, member.Id));
                break;

            case ClassicGroupState.Empty:
                join.Refuse(decision, ErrorCode.UnknownMemberId, member.Id);
                break;

            default:
                // A leader that rejoins a stable group has noticed a change that affects its assignment.
                group.Update(member, join.Protocols, join.SessionTimeoutMs, join.RebalanceTimeoutMs);
                ClassicReplies.Park(group, member, join, decision);
                rebalancing.PrepareOrComplete(group, $"{member.Id} joins again in state {group.State}; client reason: {join.Reason}", decision);
                break;
        }
    }

    private void Add(ClassicGroup group, string memberId, JoinAttempt join, Decision decision)
    {
        events.Report(new ClassicGroupEvent.MemberJoins(group.Id, memberId, group.State, join.Reason));
        ClassicMember member = new()
        {
            Id = memberId,
            InstanceId = join.InstanceId,
            ClientId = join.ClientId,
            ClientHost = join.ClientHost,
            ProtocolType = join.ProtocolType,
            SessionTimeoutMs = join.SessionTimeoutMs,
            RebalanceTimeoutMs = join.RebalanceTimeoutMs,
            Protocols = join.Protocols,
            IsNew = true,
        };
        if (group.InitialDelay is InitialDelay initial)
        {
            group.InitialDelay = initial with { HasNewMember = true };
        }

        group.Add(member);
        ClassicReplies.Park(group, member, join, decision);
        ClassicSessions.BeginFirst(group, member, decision);
        rebalancing.PrepareOrComplete(group, $"{memberId} is new; client reason: {join.Reason}", decision);
    }

    /// <summary>A static member has returned without its id. It replaces its old member id and takes over the assignment.</summary>
    private void ReplaceStatic(ClassicGroup group, ClassicMember former, string memberId, JoinAttempt join, Decision decision)
    {
        string? formerLeader = group.LeaderId;
        Fence(group, former, decision);
        ClassicMember member = group.Replace(former, memberId);
        ClassicSessions.End(group, former.Id, decision);
        group.Update(member, join.Protocols, join.SessionTimeoutMs, join.RebalanceTimeoutMs);
        ClassicSessions.Renew(group, member, decision);
        ClassicReplies.Park(group, member, join, decision);

        if (group.State != ClassicGroupState.Stable)
        {
            // In CompletingRebalance the leader may be assigning partitions to the former id.
            rebalancing.PrepareOrComplete(group, $"static member {join.InstanceId} came back as {memberId}", decision);
        }
        else if (group.ProtocolOfNextGeneration() != group.ProtocolName)
        {
            rebalancing.Prepare(group, $"static member {join.InstanceId} came back with other protocols", decision);
        }
        else
        {
            decision.Append(ClassicGroupRecords.Of(group));
            decision.OnCommitted(next =>
            {
                // If the group has started to rebalance, the member waits for the next generation like all the others.
                if (group.State == ClassicGroupState.Stable)
                {
                    ClassicReplies.AnswerJoin(group, member, Welcome(group, member, join, formerLeader), next);
                }
            });
            decision.OnFailed((next, error) => TakeBack(group, former, member, join, error, next));
        }
    }

    /// <summary>
    /// Lets the generation continue. A leader that is too old to be told to skip the assignment must not learn that it leads, because it would
    /// compute a new assignment that nobody would receive.
    /// </summary>
    private static JoinGroupResponse Welcome(ClassicGroup group, ClassicMember member, JoinAttempt join, string? formerLeader)
    {
        JoinGroupResponse response = ClassicReplies.Generation(group, member.Id);
        if (join.MaySkipAssignment)
        {
            response.SkipAssignment = group.IsLeader(member.Id);
        }
        else
        {
            response.Leader = formerLeader ?? "";
            response.Members = [];
        }

        return response;
    }

    private void TakeBack(ClassicGroup group, ClassicMember former, ClassicMember member, JoinAttempt join, ErrorCode error, Decision decision)
    {
        events.Report(new ClassicGroupEvent.StaticMemberKept(group.Id, former.InstanceId, member.Id, former.Id, error));
        if (group.FindMember(member.Id) != member)
        {
            return;
        }

        JoinGroupResponse refusal = ClassicReplies.Generation(group, "");
        refusal.ErrorCode = error;
        group.SetJoin(member, null);
        ClassicMember restored = group.Replace(member, former.Id);
        group.Update(restored, former.Protocols, former.SessionTimeoutMs, former.RebalanceTimeoutMs);
        ClassicSessions.Renew(group, restored, decision);
        refusal.Leader = group.LeaderId ?? "";
        if (!join.IsAnswered)
        {
            join.Answer(decision, refusal);
        }
    }

    private static void Fence(ClassicGroup group, ClassicMember member, Decision decision)
    {
        JoinGroupResponse fenced = new() { ErrorCode = ErrorCode.FencedInstanceId, MemberId = member.Id, ProtocolName = null };
        ClassicReplies.AnswerJoin(group, member, fenced, decision);
        ClassicReplies.AnswerSync(member, new() { ErrorCode = ErrorCode.FencedInstanceId }, decision);
    }

    /// <summary>Creates a member id from the client's or the instance's name and a random UUID.</summary>
    private string NewMemberId(string name)
    {
        Span<byte> bytes = stackalloc byte[16];
        random.NextBytes(bytes);
        bytes[6] = (byte)((bytes[6] & 0x0F) | 0x40);
        bytes[8] = (byte)((bytes[8] & 0x3F) | 0x80);
        string suffix = $"-{new Guid(bytes, bigEndian: true)}";
        return WireText.Shorten(name, suffix.Length) + suffix;
    }
}
