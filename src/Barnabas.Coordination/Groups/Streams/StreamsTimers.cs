using Barnabas.Coordination.Runtime;

namespace Barnabas.Coordination.Groups.Streams;

/// <summary>Sets and cancels the timers of the members of Streams groups.</summary>
internal static class StreamsTimers
{
    public static void SetSession(Decision decision, string groupId, string memberId, StreamsGroupSettings settings) =>
        decision.SetTimer(new(GroupTimer.StreamsSession, groupId, memberId), settings.SessionTimeoutMs);

    /// <summary>Gives a member that must revoke tasks its rebalance timeout to do so.</summary>
    public static void SetRevocation(Decision decision, string groupId, StreamsMember member)
    {
        TimerKey timer = new(GroupTimer.StreamsRevocation, groupId, member.Id);
        if (member.State == StreamsMemberState.UnrevokedTasks)
        {
            decision.SetTimer(timer, member.RebalanceTimeoutMs);
        }
        else
        {
            decision.CancelTimer(timer);
        }
    }

    public static void Cancel(Decision decision, string groupId, string memberId)
    {
        decision.CancelTimer(new(GroupTimer.StreamsSession, groupId, memberId));
        decision.CancelTimer(new(GroupTimer.StreamsRevocation, groupId, memberId));
    }
}
