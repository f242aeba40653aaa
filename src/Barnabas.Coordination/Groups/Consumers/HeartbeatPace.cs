using Barnabas.Coordination.Runtime;

namespace Barnabas.Coordination.Groups.Consumers;

/// <summary>
/// Chooses the time until a member's next heartbeat. A member learns of its partitions only from a response, so nobody would
/// read them for most of the usual interval. Stateless.
/// </summary>
internal static class HeartbeatPace
{
    private const int ShortIntervalMs = 100;

    /// <summary>All waiting members of a group together send at most one heartbeat in this time.</summary>
    private const int GroupIntervalMs = 10;

    /// <summary>The interval grows by the time for which an owner is late, divided by this.</summary>
    private const int BackoffDivisor = 8;

    /// <summary>The interval is at least the expected time of a response, multiplied by this.</summary>
    private const int ResponseMargin = 2;

    /// <summary>
    /// The shortest interval that a member may get. librdkafka uses the interval as the timeout of its next heartbeat,
    /// and only a response that arrives in time could raise it again.
    /// </summary>
    public static long ShortestMs(Decision decision, ClientOrigin origin)
    {
        // A heartbeat may wait for the commit in progress, and then for its own.
        long responseMs = origin.RoundTripMs + (2 * decision.LatestCommitMs);
        return Math.Max(ShortIntervalMs, ResponseMargin * responseMs);
    }

    /// <param name="decision">The decision about the heartbeat.</param>
    /// <param name="origin">The sender of the heartbeat.</param>
    /// <param name="group">The group as it was recorded before the heartbeat.</param>
    /// <param name="member">The member after the heartbeat.</param>
    /// <param name="settings">The group's settings.</param>
    public static int IntervalMs(
        Decision decision, ClientOrigin origin, ConsumerGroup group, ConsumerMember member, ConsumerGroupSettings settings)
    {
        int usualMs = settings.HeartbeatIntervalMs;
        bool hasNewTarget = member.Epoch > group.AssignmentEpoch;
        long targetAgeMs = hasNewTarget ? 0 : decision.NowMs - group.AssignmentTimestampMs;
        if (targetAgeMs < 0)
        {
            // The wall clock was set back.
            return usualMs;
        }

        long waitMs;
        if (member.State == MemberState.UnreleasedPartitions)
        {
            // An owner is not late before its own next heartbeat has told it of the target.
            waitMs = Math.Max((long)group.WaitingMembers * GroupIntervalMs, (targetAgeMs - usualMs) / BackoffDivisor);
        }
        else if (!hasNewTarget && LacksTarget(group, member) && targetAgeMs < settings.AssignmentIntervalMs)
        {
            waitMs = settings.AssignmentIntervalMs - targetAgeMs;
        }
        else
        {
            return usualMs;
        }

        return (int)Math.Min(Math.Max(waitMs, ShortestMs(decision, origin)), usualMs);
    }

    /// <summary>A static member that returns has the partitions of its former id.</summary>
    private static bool LacksTarget(ConsumerGroup group, ConsumerMember member) =>
        member.Assigned.IsEmpty && !group.Targets.ContainsKey(member.Id);
}
