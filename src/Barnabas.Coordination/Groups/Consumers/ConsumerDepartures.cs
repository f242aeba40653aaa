using Barnabas.Coordination.Groups.Consumers.Hashing;
using Barnabas.Coordination.Groups.Migration;
using Barnabas.Coordination.Runtime;

namespace Barnabas.Coordination.Groups.Consumers;

/// <summary>
/// Handles members that leave consumer groups, stop sending heartbeats, or do not give up revoked partitions in time. Owned by the shard's loop.
/// </summary>
internal sealed class ConsumerDepartures(GroupConversion conversion, MetadataHash hash, GroupEvents events)
{
    private const long RetryMs = 500;

    /// <summary>Deletes the members' records and starts a new group epoch without them.</summary>
    public void Remove(Decision decision, ConsumerGroup group, IReadOnlyCollection<ConsumerMember> members)
    {
        foreach (ConsumerMember member in members)
        {
            MemberTimers.Cancel(decision, group.Id, member.Id);
        }

        if (conversion.TryDowngradeWithout(decision, group, members))
        {
            return;
        }

        foreach (ConsumerMember member in members)
        {
            ConsumerRecords.AppendMemberTombstones(decision, group.Id, member.Id);
        }

        GroupSubscriptions subscriptions = group.Subscriptions.With(members, null);
        foreach (string regex in group.Subscriptions.Regexes.Keys.Where(regex => !subscriptions.Regexes.ContainsKey(regex)))
        {
            decision.Append(ConsumerRecords.RegexTombstone(group.Id, regex));
        }

        long? emptySinceMs = members.Count == group.Members.Count ? decision.NowMs : null;
        GroupEpochs.Bump(decision, group, hash.Of(subscriptions.Topics, decision.Topics), events.Logger, emptySinceMs);
    }

    /// <summary>
    /// Marks a static member as temporarily gone. It keeps its partitions until its session expires, and its replacement may commit offsets for them right
    /// away.
    /// </summary>
    public void LeaveForNow(Decision decision, ConsumerGroup group, ConsumerMember member)
    {
        events.Report(new ConsumerGroupEvent.InstanceLeavesForNow(group.Id, member.InstanceId, member.Id));
        decision.CancelTimer(new(GroupTimer.ConsumerRevocation, group.Id, member.Id));
        decision.Append(ConsumerRecords.CurrentAssignment(group.Id, member with
        {
            Epoch = ConsumerMember.LeftForNowEpoch,
            Assigned = member.Assigned.WithEpoch(0),
            PendingRevocation = PartitionEpochs.Empty,
        }));
    }

    /// <summary>Handles the timers <see cref="GroupTimer.ConsumerSession"/> and <see cref="GroupTimer.ConsumerRevocation"/>.</summary>
    public void OnTimer(Decision decision, ConsumerGroup group, TimerKey timer)
    {
        if (group.FindMember(timer.Member) is not { } member)
        {
            return;
        }

        switch (timer.Kind)
        {
            case GroupTimer.ConsumerSession:
                Expire(decision, group, member, timer, "its session ended without a heartbeat");
                break;
            case GroupTimer.ConsumerRevocation when member.State == MemberState.UnrevokedPartitions:
                Expire(decision, group, member, timer, $"it did not give up its partitions within {member.RebalanceTimeoutMs} ms");
                break;
        }
    }

    public void Expire(Decision decision, ConsumerGroup group, ConsumerMember member, TimerKey timer, string reason)
    {
        events.Report(new ConsumerGroupEvent.ConsumerRemoved(group.Id, member.Id, reason));
        Remove(decision, group, [member]);
        decision.OnFailed((next, error) =>
        {
            events.Report(new ConsumerGroupEvent.RemovalNotRecorded(timer.Group, timer.Member, error));
            next.SetTimer(timer, RetryMs);
        });
    }
}
