using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Groups.Classic;

/// <summary>
/// Takes a group from one generation to the next: asks members to rejoin, waits for them, and completes the rebalance. Owned by the shard's loop.
/// </summary>
internal sealed class ClassicRebalancing(IGroupConfiguration configuration, GroupEvents events)
{
    /// <summary>Checks whether a client may act as this member.</summary>
    public ErrorCode Check(ClassicGroup group, string memberId, string? instanceId)
    {
        ErrorCode error = group.CheckMember(memberId, instanceId);
        if (error == ErrorCode.FencedInstanceId)
        {
            events.Report(new ClassicGroupEvent.MemberFenced(group.Id, memberId, instanceId!, group.MemberIdOfInstance(instanceId!)));
        }

        return error;
    }

    public void PrepareOrComplete(ClassicGroup group, string reason, Decision decision)
    {
        if (group.CanRebalance)
        {
            Prepare(group, reason, decision);
        }
        else
        {
            CompleteIfAllJoined(group, decision);
        }
    }

    public void Prepare(ClassicGroup group, string reason, Decision decision)
    {
        if (group.State == ClassicGroupState.CompletingRebalance)
        {
            DropAssignments(group, ErrorCode.RebalanceInProgress, decision);
        }

        group.ClearPendingSyncs();
        decision.CancelTimer(SyncTimerOf(group));

        events.Report(new ClassicGroupEvent.Rebalances(group.Id, group.Generation, reason));
        bool isInitial = group.State == ClassicGroupState.Empty;
        group.MoveTo(ClassicGroupState.PreparingRebalance, decision.NowMs);
        if (isInitial)
        {
            AwaitFirstMembers(group, decision);
        }
        else if (group.AllHaveJoined)
        {
            Complete(group, decision);
        }
        else
        {
            decision.SetTimer(JoinTimerOf(group), group.RebalanceTimeoutMs);
        }
    }

    /// <summary>Completes the join phase if all members have joined, except during the initial delay, when more members may still come.</summary>
    public void CompleteIfAllJoined(ClassicGroup group, Decision decision)
    {
        bool isJoining = group.State == ClassicGroupState.PreparingRebalance && group.PreviousState != ClassicGroupState.Empty;
        if (isJoining && group.AllHaveJoined)
        {
            Complete(group, decision);
        }
    }

    /// <summary>Called when the time for joining is up.</summary>
    public void OnJoinTimer(ClassicGroup group, Decision decision)
    {
        if (group.State != ClassicGroupState.PreparingRebalance)
        {
            return;
        }

        if (group.InitialDelay is { HasNewMember: true, RemainingMs: > 0 } initial)
        {
            int delayMs = Math.Min(configuration.Broker.InitialRebalanceDelayMs, initial.RemainingMs);
            group.InitialDelay = new(delayMs, Math.Max(initial.RemainingMs - initial.DelayMs, 0));
            decision.SetTimer(JoinTimerOf(group), delayMs);
            return;
        }

        Complete(group, decision);
    }

    /// <summary>Removes members that joined but never asked for their assignment, because they are gone.</summary>
    public void OnSyncTimer(ClassicGroup group, Decision decision)
    {
        bool isSyncing = group.State is ClassicGroupState.CompletingRebalance or ClassicGroupState.Stable;
        if (!isSyncing || group.PendingSyncs.Count == 0)
        {
            return;
        }

        List<string> missed = [.. group.PendingSyncs];
        foreach (string memberId in missed)
        {
            events.Report(new ClassicGroupEvent.MemberRemoved(group.Id, memberId, "it did not fetch its assignment in time"));
            group.Remove(memberId);
            ClassicSessions.End(group, memberId, decision);
        }

        Prepare(group, $"{Wording.Count(missed.Count, "member")} did not fetch their assignment", decision);
    }

    public void OnSessionTimer(ClassicGroup group, string memberId, Decision decision)
    {
        if (group.FindMember(memberId) is not { IsExcused: false } member)
        {
            return;
        }

        Remove(group, member, "its session ended", decision);
        if (group.CanRebalance)
        {
            Prepare(group, $"the session of {memberId} ended", decision);
        }
        else if (group.State == ClassicGroupState.PreparingRebalance && group.AllHaveJoined)
        {
            Complete(group, decision);
        }
    }

    public void OnPendingMemberTimer(ClassicGroup group, string memberId, Decision decision)
    {
        if (!group.IsPendingMember(memberId))
        {
            return;
        }

        events.Report(new ClassicGroupEvent.MemberRemoved(group.Id, memberId, "it did not join with the id that it was given"));
        group.Remove(memberId);
        if (group.State == ClassicGroupState.PreparingRebalance && group.AllHaveJoined)
        {
            Complete(group, decision);
        }
    }

    /// <summary>Removes a member. If it is still waiting, it was merely slow, and is told to start over.</summary>
    public void Remove(ClassicGroup group, ClassicMember member, string reason, Decision decision)
    {
        events.Report(new ClassicGroupEvent.MemberRemoved(group.Id, member.Id, reason));
        ClassicReplies.RefuseJoin(group, member, ErrorCode.UnknownMemberId, "", decision);
        ClassicReplies.AnswerSync(member, new() { ErrorCode = ErrorCode.UnknownMemberId }, decision);
        group.Remove(member.Id);
        ClassicSessions.End(group, member.Id, decision);
    }

    /// <summary>Notes that a member has fetched its assignment or is waiting for it.</summary>
    public static void RemovePendingSync(ClassicGroup group, string memberId, Decision decision)
    {
        group.RemovePendingSync(memberId);
        if (group.PendingSyncs.Count == 0)
        {
            decision.CancelTimer(SyncTimerOf(group));
        }
    }

    /// <summary>Clears all assignments of a generation that was not completed.</summary>
    public static void DropAssignments(ClassicGroup group, ErrorCode error, Decision decision)
    {
        foreach (ClassicMember member in group.Members)
        {
            member.Assignment = default;
            if (ClassicReplies.AnswerSync(member, new() { ErrorCode = error }, decision))
            {
                ClassicSessions.Renew(group, member, decision);
            }
        }
    }

    /// <summary>Retires a group that another protocol takes over: waiting members are told to start over, and all timers are cancelled.</summary>
    public static void Retire(ClassicGroup group, ErrorCode error, Decision decision)
    {
        foreach (ClassicMember member in group.Members)
        {
            ClassicReplies.RefuseJoin(group, member, error, member.Id, decision);
            ClassicReplies.AnswerSync(member, new() { ErrorCode = error }, decision);
            ClassicSessions.End(group, member.Id, decision);
        }

        foreach (string memberId in group.PendingMembers)
        {
            ClassicSessions.EndPending(group, memberId, decision);
        }

        decision.CancelTimer(JoinTimerOf(group));
        decision.CancelTimer(SyncTimerOf(group));
    }

    private void AwaitFirstMembers(ClassicGroup group, Decision decision)
    {
        int delayMs = configuration.Broker.InitialRebalanceDelayMs;
        group.InitialDelay = new(delayMs, Math.Max(group.RebalanceTimeoutMs - delayMs, 0));
        decision.SetTimer(JoinTimerOf(group), delayMs);
    }

    private void Complete(ClassicGroup group, Decision decision)
    {
        decision.CancelTimer(JoinTimerOf(group));
        RemoveWhoDidNotJoin(group, decision);
        if (!group.ElectJoinedLeader() && group.Members.Count > 0)
        {
            // Static members keep their place until their sessions expire, and none of them is present to lead.
            events.Report(new ClassicGroupEvent.NobodyJoined(group.Id, group.Members.Count));
            decision.SetTimer(JoinTimerOf(group), group.RebalanceTimeoutMs);
            return;
        }

        group.InitialDelay = null;
        group.BeginGeneration(decision.NowMs);
        if (group.IsEmpty)
        {
            RecordEmpty(group, decision);
        }
        else
        {
            AnswerJoins(group, decision);
        }
    }

    private void RemoveWhoDidNotJoin(ClassicGroup group, Decision decision)
    {
        List<ClassicMember> missed = [.. group.Members.Where(member => !member.AwaitsJoin && !member.IsStatic)];
        foreach (ClassicMember member in missed)
        {
            Remove(group, member, "it did not join again in time", decision);
        }
    }

    private void RecordEmpty(ClassicGroup group, Decision decision)
    {
        events.Report(new ClassicGroupEvent.Emptied(group.Id, group.Generation));
        decision.Append(ClassicGroupRecords.Of(group));

        // After a restart the previous generation would return and end when its members' sessions expire, so nothing is lost.
        decision.OnFailed((_, error) => events.Report(new ClassicGroupEvent.EmptyNotRecorded(group.Id, error)));
    }

    private void AnswerJoins(ClassicGroup group, Decision decision)
    {
        events.Report(new ClassicGroupEvent.GenerationBegins(group.Id, group.Generation, group.Members.Count, group.LeaderId));
        foreach (ClassicMember member in group.Members)
        {
            ClassicReplies.AnswerJoin(group, member, ClassicReplies.Generation(group, member.Id), decision);
            ClassicSessions.Renew(group, member, decision);
            member.IsNew = false;
            group.AddPendingSync(member.Id);
        }

        decision.SetTimer(SyncTimerOf(group), group.RebalanceTimeoutMs);
    }

    private static TimerKey JoinTimerOf(ClassicGroup group) => new(GroupTimer.ClassicJoin, group.Id);

    private static TimerKey SyncTimerOf(ClassicGroup group) => new(GroupTimer.ClassicSync, group.Id);
}
