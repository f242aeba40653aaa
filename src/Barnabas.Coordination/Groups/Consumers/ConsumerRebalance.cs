using Barnabas.Coordination.Assignors;
using Barnabas.Coordination.Groups.Consumers.Hashing;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Groups.Consumers;

/// <summary>
/// Carries out the effects of a member's heartbeat: its subscription, the group epoch, the target assignment, and the member's next step towards it.
/// Each step writes records and continues with the values that they will produce. Owned by the shard's loop.
/// </summary>
internal sealed class ConsumerRebalance(
    IGroupConfiguration configuration,
    RegexResolution regexes,
    MetadataHash hash,
    IReadOnlyDictionary<string, IGroupAssignor> assignors,
    GroupEvents events)
{
    /// <param name="decision">Collects records and timers.</param>
    /// <param name="origin">The sender of the request.</param>
    /// <param name="group">The group as recorded.</param>
    /// <param name="old">The member as recorded, or blank if it is new.</param>
    /// <param name="updated">The member with the request's changes.</param>
    /// <param name="owned">The partitions that the member reports to own, if it reports any.</param>
    /// <returns>The member with the epoch and partitions to send in the response.</returns>
    public ConsumerMember Advance(Decision decision, ClientOrigin origin, ConsumerGroup group, ConsumerMember old, ConsumerMember updated, Assignment? owned)
    {
        Step step = Subscribe(decision, origin, group, old, updated);
        (int targetEpoch, Assignment target) = UpdateTarget(decision, group, step, old, updated);
        return Reconcile(decision, group, updated, targetEpoch, target, step.HasOtherSubscription, owned);
    }

    /// <summary>
    /// Like <see cref="Advance"/>, but towards the existing target assignment. If that belongs to an older epoch, the member stays where it is.
    /// </summary>
    public ConsumerMember AdvanceWithoutTarget(
        Decision decision, ClientOrigin origin, ConsumerGroup group, ConsumerMember old, ConsumerMember updated, Assignment? owned, out bool isStale)
    {
        Step step = Subscribe(decision, origin, group, old, updated);
        isStale = group.AssignmentEpoch < step.Epoch;
        return isStale
            ? updated
            : Reconcile(decision, group, updated, group.AssignmentEpoch, LastTargetOf(group, updated), step.HasOtherSubscription, owned);
    }

    /// <summary>
    /// Brings the group's epoch and target assignment up to date without moving any member, and returns the epoch of the target. This is for heartbeats of
    /// classic members, which may be the only ones left.
    /// </summary>
    public int UpdateGroup(Decision decision, ConsumerGroup group, ConsumerMember member)
    {
        bool refreshes = group.NeedsMetadataRefresh(decision.NowMs);
        if (!refreshes && group.AssignmentEpoch >= group.Epoch)
        {
            return group.AssignmentEpoch;
        }

        Step step = refreshes ? RefreshMetadata(decision, group, member, member, needsEpoch: false) : new(group.Epoch, null, false);
        return UpdateTarget(decision, group, step, member, member).Epoch;
    }

    /// <summary>Gives a member that must revoke partitions its rebalance timeout to do so.</summary>
    public static void SetRevocationTimer(Decision decision, string groupId, ConsumerMember member)
    {
        TimerKey timer = new(GroupTimer.ConsumerRevocation, groupId, member.Id);
        if (member.State == MemberState.UnrevokedPartitions)
        {
            decision.SetTimer(timer, member.RebalanceTimeoutMs);
        }
        else
        {
            decision.CancelTimer(timer);
        }
    }

    private Step Subscribe(Decision decision, ClientOrigin origin, ConsumerGroup group, ConsumerMember old, ConsumerMember updated)
    {
        if (!updated.HasMetadataOf(old))
        {
            decision.Append(ConsumerRecords.Member(group.Id, updated));
        }

        bool hasOtherTopics = !updated.HasTopicsOf(old);
        RegexChange regex = regexes.Update(decision, origin, group, old, updated);
        bool hasOtherSubscription = hasOtherTopics || regex != RegexChange.None;
        bool needsEpoch = hasOtherTopics || regex == RegexChange.Resolved || ChangesAssignor(group, old, updated);
        return needsEpoch || group.NeedsMetadataRefresh(decision.NowMs)
            ? RefreshMetadata(decision, group, old, updated, needsEpoch) with { HasOtherSubscription = hasOtherSubscription }
            : new(group.Epoch, null, hasOtherSubscription);
    }

    /// <summary>The first member's choice does not count as a change, because there is no assignment to redo.</summary>
    private bool ChangesAssignor(ConsumerGroup group, ConsumerMember old, ConsumerMember updated) =>
        !group.IsEmpty
        && old.ServerAssignor != updated.ServerAssignor
        && AssignorOf(group.PreferredAssignor(null, null)) != AssignorOf(group.PreferredAssignor(old, updated));

    private Step RefreshMetadata(Decision decision, ConsumerGroup group, ConsumerMember old, ConsumerMember updated, bool needsEpoch)
    {
        GroupSubscriptions subscriptions = group.Subscriptions.With([old], updated);
        bool isCounted = group.FindMember(updated.Id) is not null || (updated.InstanceId is not null && group.StaticMembers.ContainsKey(updated.InstanceId));
        long metadataHash = hash.Of(subscriptions.Topics, decision.Topics);
        int epoch = needsEpoch || metadataHash != group.MetadataHash ? GroupEpochs.Bump(decision, group, metadataHash, events.Logger) : group.Epoch;
        group.MetadataRefreshed(decision.NowMs + GroupEpochs.RefreshIntervalMs, epoch);
        if (group.HasPartitionMetadataRecord)
        {
            decision.Append(ConsumerRecords.PartitionMetadataTombstone(group.Id));
        }

        return new(epoch, subscriptions.TypeOf(group.Members.Count + (isCounted ? 0 : 1)), true);
    }

    private (int Epoch, Assignment Target) UpdateTarget(Decision decision, ConsumerGroup group, Step step, ConsumerMember old, ConsumerMember updated)
    {
        int intervalMs = configuration.Consumer(group.Id).AssignmentIntervalMs;

        // A negative age means that the wall clock was set back, which must not suspend assignments. The interval protects members from frequent
        // rebalances, so the first member of an empty group does not wait for it.
        long ageMs = decision.NowMs - group.AssignmentTimestampMs;
        bool isDue = group.IsEmpty || group.AssignmentTimestampMs == 0 || ageMs < 0 || ageMs >= intervalMs;
        if (group.AssignmentEpoch >= step.Epoch || !isDue)
        {
            return (group.AssignmentEpoch, LastTargetOf(group, updated));
        }

        IGroupAssignor assignor = AssignorOf(group.PreferredAssignor(old, updated));
        TargetAssignmentBuilder builder = new(decision.Topics)
        {
            Members = group.Members,
            Targets = group.Targets,
            StaticMembers = group.StaticMembers,
            ResolvedRegexes = group.ResolvedRegexes,
            SubscriptionType = step.Subscriptions ?? group.SubscriptionType,
        };
        builder.Put(updated);
        if (FormerIdOf(group, updated) is { } formerId && formerId != updated.Id)
        {
            builder.Remove(formerId);
        }

        TargetAssignment target = builder.Build(assignor);
        target.AppendTo(decision, group.Id, step.Epoch);
        events.Report(new ConsumerGroupEvent.Assigned(group.Id, step.Epoch, assignor.Name, group.Members.Count));
        return (step.Epoch, target.Of(updated.Id));
    }

    private IGroupAssignor AssignorOf(string? name) =>
        name is not null && assignors.TryGetValue(name, out IGroupAssignor? preferred) ? preferred : assignors[configuration.Broker.ConsumerAssignors[0]];

    private ConsumerMember Reconcile(
        Decision decision, ConsumerGroup group, ConsumerMember member, int targetEpoch, Assignment target, bool hasSubscriptionChanged, Assignment? owned)
    {
        if (!hasSubscriptionChanged && member.IsReconciledTo(targetEpoch))
        {
            return member;
        }

        CurrentAssignmentBuilder builder = new(member)
        {
            TargetEpoch = targetEpoch,
            Target = target,
            PartitionEpoch = group.PartitionEpoch,
            Topics = decision.Topics,
            ResolvedRegexes = group.ResolvedRegexes,
            HasSubscriptionChanged = hasSubscriptionChanged,
            Owned = owned,
        };
        ErrorCode error = builder.Build(out ConsumerMember next);
        if (error != ErrorCode.None)
        {
            throw new InvalidOperationException($"Member {member.Id} of group {group.Id} in state {member.State} cannot be reconciled: {error}.");
        }

        if (next.HasAssignmentOf(member))
        {
            return next;
        }

        decision.Append(ConsumerRecords.CurrentAssignment(group.Id, next));
        events.Logger.Reconciled(group.Id, next.Id, next.State, next.Epoch, next.Assigned, next.PendingRevocation);
        if (!next.IsClassic)
        {
            SetRevocationTimer(decision, group.Id, next);
        }

        return next;
    }

    private static Assignment LastTargetOf(ConsumerGroup group, ConsumerMember member) => group.TargetOf(FormerIdOf(group, member) ?? member.Id);

    /// <summary>The id under which a static member is currently recorded.</summary>
    private static string? FormerIdOf(ConsumerGroup group, ConsumerMember member) =>
        member.InstanceId is null ? null : group.StaticMembers.GetValueOrDefault(member.InstanceId);

    /// <summary>The state of the group once the member's subscription is applied. A null type is unchanged, and costly to find.</summary>
    private readonly record struct Step(int Epoch, SubscriptionType? Subscriptions, bool HasOtherSubscription);
}
