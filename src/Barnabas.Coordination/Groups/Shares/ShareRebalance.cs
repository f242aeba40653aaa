using Barnabas.Coordination.Assignors;
using Barnabas.Coordination.Catalog;
using Barnabas.Coordination.Groups.Consumers;
using Barnabas.Coordination.Groups.Consumers.Hashing;
using Barnabas.Coordination.Runtime;

namespace Barnabas.Coordination.Groups.Shares;

/// <summary>
/// Brings a share group up to date in a member's heartbeat: its epoch, the state of new partitions, the target assignment, and the member's own assignment.
/// Partitions are shared, so a member adopts its target at once and nothing is revoked. Owned by the shard's loop.
/// </summary>
internal sealed class ShareRebalance(ShareStateChanges state, MetadataHash hash, GroupEvents events)
{
    /// <returns>The member as it is recorded, and the time until its next heartbeat.</returns>
    public (ShareMember Member, int IntervalMs) Advance(
        Decision decision, ClientOrigin origin, ShareGroup group, ShareGroupSettings settings, ShareMember old, ShareMember updated)
    {
        if (!updated.HasMetadataOf(old))
        {
            decision.Append(ShareRecords.Member(group.Id, updated));
        }

        bool hasOtherTopics = !updated.HasTopicsOf(old);
        Step step = group.IsSettled && !hasOtherTopics
            ? new(group.AssignmentEpoch, group.TargetOf(updated.Id), HasNewEpoch: false, long.MaxValue)
            : Update(decision, group, settings, updated, hasOtherTopics);
        long waitMs = Math.Max(step.WaitMs, HeartbeatPace.ShortestMs(decision, origin));
        return (Reconcile(decision, group.Id, updated, step), (int)Math.Min(waitMs, settings.HeartbeatIntervalMs));
    }

    /// <summary>Deletes a member's records and starts a new epoch without it.</summary>
    public void Remove(Decision decision, ShareGroup group, ShareMember member)
    {
        ShareStateChanges.NoteTopics(group, member.Topics.Select(decision.Topics.Find).OfType<CatalogTopic>(), decision.Topics);
        ShareStateChanges.RecordAwaited(decision, group);
        ShareRecords.AppendMemberTombstones(decision, group.Id, member.Id);
        int epoch = Bump(decision, group, hash.Of(TopicsOf(group.Members.Values.Where(other => other.Id != member.Id)), decision.Topics));
        if (group.Members.Count == 1)
        {
            decision.Append(ShareRecords.TargetEpoch(group.Id, epoch, timestampMs: 0));
        }
    }

    private static IEnumerable<string> TopicsOf(IEnumerable<ShareMember> members) =>
        members.SelectMany(static member => member.Topics).Distinct(StringComparer.Ordinal);

    private Step Update(Decision decision, ShareGroup group, ShareGroupSettings settings, ShareMember updated, bool hasOtherTopics)
    {
        ShareMember[] members = [.. group.Members.Values.Where(member => member.Id != updated.Id), updated];
        CatalogTopic[] topics = [.. TopicsOf(members).Order(StringComparer.Ordinal).Select(decision.Topics.Find).OfType<CatalogTopic>()];
        long metadataHash = hash.Of(topics.Select(static topic => topic.Name), decision.Topics);
        ShareStateChanges.NoteTopics(group, topics, decision.Topics);
        Assignment missing = group.State.MissingOf(topics);
        bool initializes = !missing.IsEmpty && state.CanInitialize(decision, group);
        bool bumps = hasOtherTopics || initializes || metadataHash != group.MetadataHash
            || (group.AssignmentEpoch >= group.Epoch && HasUnassigned(group, topics));
        int epoch = bumps ? Bump(decision, group, metadataHash) : group.Epoch;

        Step step = new(group.AssignmentEpoch, group.TargetOf(updated.Id), bumps, long.MaxValue);
        if (group.AssignmentEpoch < epoch)
        {
            long waitMs = UntilAssignmentMs(decision, group, settings);
            step = waitMs > 0
                ? step with { WaitMs = waitMs }
                : step with { TargetEpoch = epoch, Target = Assign(decision, group, epoch, members, topics)[updated.Id] };
        }

        if (initializes)
        {
            state.Initialize(decision, group, epoch, missing);
        }
        else
        {
            ShareStateChanges.RecordAwaited(decision, group);
        }

        if (missing.IsEmpty)
        {
            (group.IsSettled, group.Failure) = (!bumps && group.AssignmentEpoch >= epoch, null);
            return step;
        }

        return step with { WaitMs = Math.Min(step.WaitMs, state.WaitMs(decision, group)) };
    }

    private int Bump(Decision decision, ShareGroup group, long metadataHash)
    {
        int epoch = group.NextEpoch;
        decision.Append(ShareRecords.Epoch(group.Id, epoch, metadataHash));
        events.Logger.EpochBegins(group.Id, epoch, metadataHash);
        return epoch;
    }

    /// <summary>A target without a member does not count. It remains if the load has skipped the member's other records.</summary>
    private static bool HasUnassigned(ShareGroup group, CatalogTopic[] topics) =>
        topics.Any(topic => group.State.Initialized.Of(topic.Id).Except(group.Members.Keys.SelectMany(id => group.TargetOf(id).Of(topic.Id))).Any());

    /// <summary>A group in which nobody has a partition does not wait, and neither does one whose wall clock was set back.</summary>
    private static long UntilAssignmentMs(Decision decision, ShareGroup group, ShareGroupSettings settings)
    {
        long ageMs = decision.NowMs - group.AssignmentTimestampMs;
        return ageMs < 0 || group.Targets.Values.All(static target => target.IsEmpty) ? 0 : settings.AssignmentIntervalMs - ageMs;
    }

    private Dictionary<string, Assignment> Assign(Decision decision, ShareGroup group, int epoch, ShareMember[] members, CatalogTopic[] topics)
    {
        var targets = ShareAssignor.Assign(members, topics, group.State.Initialized, group.TargetOf);
        foreach (var (memberId, target) in targets.Where(pair => !pair.Value.Equals(group.Targets.GetValueOrDefault(pair.Key))))
        {
            decision.Append(ShareRecords.Target(group.Id, memberId, target));
        }

        decision.Append(ShareRecords.TargetEpoch(group.Id, epoch, decision.NowMs));
        events.Report(new ConsumerGroupEvent.Assigned(group.Id, epoch, ShareAssignor.Name, members.Length));
        return targets;
    }

    private static ShareMember Reconcile(Decision decision, string groupId, ShareMember member, Step step)
    {
        if (member.Epoch == step.TargetEpoch && !step.HasNewEpoch)
        {
            return member;
        }

        // The target may be older than the subscription, or than the deletion of a topic.
        var assigned =
            Assignment.Ordered([.. step.Target.Topics.Where(topic => decision.Topics.Find(topic.TopicId) is { } known && member.Topics.Contains(known.Name))]);
        if (member.Epoch == step.TargetEpoch && assigned.Equals(member.Assigned))
        {
            return member;
        }

        int previousEpoch = member.Epoch == step.TargetEpoch ? member.PreviousEpoch : member.Epoch;
        ShareMember next = member with { Assigned = assigned, Epoch = step.TargetEpoch, PreviousEpoch = previousEpoch };
        decision.Append(ShareRecords.CurrentAssignment(groupId, next));
        return next;
    }

    /// <summary>A member's target after a heartbeat, and how soon it may change without anything else happening.</summary>
    private readonly record struct Step(int TargetEpoch, Assignment Target, bool HasNewEpoch, long WaitMs);
}
