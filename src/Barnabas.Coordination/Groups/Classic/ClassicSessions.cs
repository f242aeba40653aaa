using Barnabas.Coordination.Runtime;

namespace Barnabas.Coordination.Groups.Classic;

/// <summary>
/// Member timers: the session (<c>session.timeout.ms</c>) of an active member, and the time limit for members that wait for their first generation or
/// were only given an id.
/// </summary>
internal static class ClassicSessions
{
    /// <summary>
    /// The time limit for a new member's first join. Such a member does not know its id yet, so it cannot send heartbeats, and a lost connection goes
    /// unnoticed while its join waits. Without a limit its retries would fill the group with dead members.
    /// </summary>
    private const int NewMemberJoinTimeoutMs = 5 * 60 * 1000;

    public static TimerKey TimerOf(ClassicGroup group, string memberId) => new(GroupTimer.ClassicSession, group.Id, memberId);

    public static void Renew(ClassicGroup group, ClassicMember member, Decision decision) =>
        decision.SetTimer(TimerOf(group, member.Id), member.SessionTimeoutMs);

    public static void OnHeartbeat(ClassicGroup group, ClassicMember member, Decision decision)
    {
        member.HeartbeatGapMs = int.CreateSaturating((decision.ElapsedMs - member.LastHeartbeatMs) ?? 0);
        member.LastHeartbeatMs = decision.ElapsedMs;
        Renew(group, member, decision);
    }

    public static void BeginFirst(ClassicGroup group, ClassicMember member, Decision decision)
    {
        decision.CancelTimer(PendingTimerOf(group, member.Id));
        decision.SetTimer(TimerOf(group, member.Id), NewMemberJoinTimeoutMs);
    }

    public static void End(ClassicGroup group, string memberId, Decision decision) => decision.CancelTimer(TimerOf(group, memberId));

    public static void BeginPending(ClassicGroup group, string memberId, int timeoutMs, Decision decision) =>
        decision.SetTimer(PendingTimerOf(group, memberId), timeoutMs);

    public static void EndPending(ClassicGroup group, string memberId, Decision decision) => decision.CancelTimer(PendingTimerOf(group, memberId));

    private static TimerKey PendingTimerOf(ClassicGroup group, string memberId) => new(GroupTimer.ClassicPendingMember, group.Id, memberId);
}
