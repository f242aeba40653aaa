using Barnabas.Coordination.Groups.Classic;
using Barnabas.Coordination.Groups.Consumers;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Migration;

/// <summary>
/// Serves members that speak the classic protocol within a consumer group (KIP-848). Each member has rebalances of its own that take it to the
/// assignment made by the coordinator; its member epoch serves as the generation. Owned by the shard's loop.
/// </summary>
internal sealed class ClassicConsumers(
    IGroupConfiguration configuration, ConsumerDepartures departures, GroupConversion conversion, ConsumerRebalance rebalance, Random random, GroupEvents events)
{
    private const short FirstLeaveVersionWithManyMembers = 3;

    public void Join(Decision decision, ConsumerGroup group, ClientOrigin origin, JoinGroupRequest request, PendingReply<JoinGroupResponse> reply)
    {
        JoinAttempt attempt = new(origin, request, reply);
        ClassicJoin join = new(decision, group, attempt, random);
        ErrorCode error = join.Check(configuration.Broker);
        if (error == ErrorCode.MemberIdRequired)
        {
            events.Report(new ConsumerGroupEvent.Refused(group.Id, join.MemberId, error, "it is to join with the id that it was given"));
            attempt.Refuse(decision, error, join.MemberId);
            return;
        }

        if (error != ErrorCode.None)
        {
            events.Report(new ConsumerGroupEvent.Refused(group.Id, attempt.MemberId, error, "it cannot join with the classic protocol"));
            attempt.Refuse(decision, error, attempt.MemberId);
            return;
        }

        ConsumerMember old = join.Take(events);
        ConsumerMember updated = join.Update(old);
        bool downgrades = join.Former is { } former && conversion.DowngradesReplacing(group, former);
        ConsumerMember member = downgrades
            ? Downgrade(decision, origin, group, join, old, updated)
            : rebalance.Advance(decision, origin, group, old, updated, join.Owned);
        SetTimersOfJoin(decision, group, member, attempt, downgrades);
        attempt.Answer(decision, new()
        {
            MemberId = member.Id,
            GenerationId = member.Epoch,
            ProtocolType = EmbeddedProtocol.ConsumerType,
            ProtocolName = member.Classic!.Protocols[0].Name,
        });
    }

    public void Sync(Decision decision, ConsumerGroup group, SyncGroupRequest request, PendingReply<SyncGroupResponse> reply)
    {
        ErrorCode error = Find(group, request.MemberId, request.GroupInstanceId, request.GenerationId, out ConsumerMember? member);
        if (error == ErrorCode.None && !SpeaksProtocol(member!, request))
        {
            error = ErrorCode.InconsistentGroupProtocol;
        }

        if (error == ErrorCode.None && group.AssignmentEpoch > member!.Epoch && member.State != MemberState.UnrevokedPartitions)
        {
            AwaitJoin(decision, group, member);
            error = ErrorCode.RebalanceInProgress;
        }

        if (error != ErrorCode.None)
        {
            decision.Reply(reply, new() { ErrorCode = error });
            return;
        }

        decision.CancelTimer(new(GroupTimer.ConsumerSync, group.Id, member!.Id));
        SetSessionTimer(decision, group, member);
        decision.Reply(reply, new()
        {
            ProtocolType = request.ProtocolType,
            ProtocolName = request.ProtocolName,
            Assignment = EmbeddedProtocol.Write(
                ClassicConversion.PartitionsOf(member), decision.Topics, EmbeddedProtocol.VersionOf(member.Classic!.Protocols[0].Metadata)),
        });
    }

    public void Heartbeat(Decision decision, ConsumerGroup group, HeartbeatRequest request, PendingReply<HeartbeatResponse> reply)
    {
        ErrorCode error = Find(group, request.MemberId, request.GroupInstanceId, request.GenerationId, out ConsumerMember? member);
        if (error == ErrorCode.None)
        {
            SetSessionTimer(decision, group, member!);
            bool hasNews = member!.Epoch < rebalance.UpdateGroup(decision, group, member)
                || member.State == MemberState.UnrevokedPartitions
                || (member.State == MemberState.UnreleasedPartitions && !group.WaitsForPartitions(member));
            if (hasNews)
            {
                AwaitJoin(decision, group, member);
                error = ErrorCode.RebalanceInProgress;
            }
        }

        decision.Reply(reply, new() { ErrorCode = error });
    }

    /// <summary>Handles LeaveGroup, which administrators also use to remove members of the consumer protocol.</summary>
    public void Leave(Decision decision, ConsumerGroup group, ClientOrigin origin, LeaveGroupRequest request, PendingReply<LeaveGroupResponse> reply)
    {
        bool hasManyMembers = origin.ApiVersion >= FirstLeaveVersionWithManyMembers;
        HashSet<ConsumerMember> leaving = [];
        LeaveGroupResponse response = new();
        foreach (LeaveGroupRequest.MemberIdentity identity in hasManyMembers ? request.Members : [new() { MemberId = request.MemberId }])
        {
            Refusal? refusal = FindLeaving(group, identity, out ConsumerMember? member);
            if (refusal is null && leaving.Add(member!))
            {
                events.Report(new ConsumerGroupEvent.ConsumerRemoved(group.Id, member!.Id, $"it left; client reason: {identity.Reason ?? "not provided"}"));
            }

            response.Members.Add(new()
            {
                MemberId = identity.MemberId,
                GroupInstanceId = identity.GroupInstanceId,
                ErrorCode = refusal?.Error ?? ErrorCode.None,
            });
        }

        if (leaving.Count > 0)
        {
            departures.Remove(decision, group, leaving);
        }

        decision.Reply(reply, hasManyMembers ? response : new() { ErrorCode = response.Members[0].ErrorCode });
    }

    /// <summary>Handles the timers <see cref="GroupTimer.ConsumerJoin"/> and <see cref="GroupTimer.ConsumerSync"/>.</summary>
    public void OnTimer(Decision decision, ConsumerGroup group, TimerKey timer)
    {
        if (timer.Kind == GroupTimer.ConsumerJoin)
        {
            group.AwaitedJoins.Remove(timer.Member);
        }

        if (group.FindMember(timer.Member) is { } member)
        {
            departures.Expire(decision, group, member, timer, timer.Kind == GroupTimer.ConsumerJoin ? "it did not join again in time" : "it did not sync in time");
        }
    }

    /// <summary>
    /// Replaces the last member of the consumer protocol and thereby turns the group into a classic one. If its target assignment is older than its
    /// epoch, the group then rebalances.
    /// </summary>
    private ConsumerMember Downgrade(Decision decision, ClientOrigin origin, ConsumerGroup group, ClassicJoin join, ConsumerMember old, ConsumerMember updated)
    {
        ConsumerMember member = rebalance.AdvanceWithoutTarget(decision, origin, group, old, updated, join.Owned, out bool isStale);

        // A member in an older epoch rejoins because its generation is wrong. One that waits in the current epoch would never get the rest of its target.
        bool isAwaited = group.Members.Values.Any(other => other.IsClassic && other.Epoch == group.Epoch && other.State != MemberState.Stable);
        conversion.DowngradeReplacing(decision, group, join.Former!, member, isStale || isAwaited);
        return member;
    }

    private void SetTimersOfJoin(Decision decision, ConsumerGroup group, ConsumerMember member, JoinAttempt attempt, bool downgrades)
    {
        decision.CancelTimer(new(GroupTimer.ConsumerJoin, group.Id, member.Id));
        group.AwaitedJoins.Remove(member.Id);
        if (!downgrades)
        {
            SetSessionTimer(decision, group, member);
            decision.SetTimer(new(GroupTimer.ConsumerSync, group.Id, member.Id), attempt.RebalanceTimeoutMs);
        }
    }

    /// <summary>Gives a member time to rejoin. Telling it again does not extend the time.</summary>
    private static void AwaitJoin(Decision decision, ConsumerGroup group, ConsumerMember member)
    {
        if (group.AwaitedJoins.Add(member.Id))
        {
            decision.SetTimer(new(GroupTimer.ConsumerJoin, group.Id, member.Id), member.RebalanceTimeoutMs);
            decision.OnFailed((_, _) => group.AwaitedJoins.Remove(member.Id));
        }
    }

    private static void SetSessionTimer(Decision decision, ConsumerGroup group, ConsumerMember member) =>
        decision.SetTimer(new(GroupTimer.ConsumerSession, group.Id, member.Id), member.Classic!.SessionTimeoutMs);

    private static ErrorCode Find(ConsumerGroup group, string memberId, string? instanceId, int generation, out ConsumerMember? member)
    {
        if (MemberRules.Find(group, memberId, instanceId, out member) is { } refusal)
        {
            return refusal.Error;
        }

        if (!member!.IsClassic)
        {
            return ErrorCode.UnknownMemberId;
        }

        return generation == member.Epoch ? ErrorCode.None : ErrorCode.IllegalGeneration;
    }

    /// <summary>
    /// Whether the member supports the protocol in its request. Any assignor that it supports will do, because it may have joined while the group was
    /// classic and had selected that one. Kafka answers such a member with an error that is fatal to its client.
    /// </summary>
    private static bool SpeaksProtocol(ConsumerMember member, SyncGroupRequest request) =>
        request.ProtocolType is null or EmbeddedProtocol.ConsumerType
        && (request.ProtocolName is null || member.Classic!.Protocols.Any(protocol => protocol.Name == request.ProtocolName));

    /// <summary>Finds the member that leaves. Administrators give only the instance id.</summary>
    private static Refusal? FindLeaving(ConsumerGroup group, LeaveGroupRequest.MemberIdentity identity, out ConsumerMember? member)
    {
        bool isByInstance = identity.GroupInstanceId is not null && identity.MemberId.Length == 0;
        string memberId = isByInstance ? group.StaticMembers.GetValueOrDefault(identity.GroupInstanceId!, "") : identity.MemberId;
        return MemberRules.Find(group, memberId, identity.GroupInstanceId, out member);
    }
}
