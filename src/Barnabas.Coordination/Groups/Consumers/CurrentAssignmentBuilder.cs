using Barnabas.Coordination.Assignors;
using Barnabas.Coordination.Catalog;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Groups.Consumers;

/// <summary>
/// Moves a member one step closer to its target assignment (KIP-848). First it must give up the partitions that it loses, and it stays in its epoch
/// until it confirms that. Then it moves to the target's epoch and gets the partitions that are free, and the rest in later steps as others release
/// them. Pure; used for a single step.
/// </summary>
internal sealed class CurrentAssignmentBuilder(ConsumerMember member)
{
    /// <summary>The group epoch for which <see cref="Target"/> was computed.</summary>
    public required int TargetEpoch { get; init; }

    public required Assignment Target { get; init; }

    /// <summary>The member epoch of a partition's owner, or -1 if the partition is free (<see cref="ConsumerGroup.PartitionEpoch"/>).</summary>
    public required Func<Guid, int, int> PartitionEpoch { get; init; }

    public required ITopicCatalog Topics { get; init; }

    /// <summary>The topics of each regular expression. One that is missing matches no topic.</summary>
    public required IReadOnlyDictionary<string, ResolvedRegularExpression> ResolvedRegexes { get; init; }

    /// <summary>
    /// Whether the subscription has just changed. The member must then give up topics that it no longer names, even if they are still in the target.
    /// </summary>
    public bool HasSubscriptionChanged { get; init; }

    /// <summary>The partitions that the member reports to own, or null if it does not report any.</summary>
    public Assignment? Owned { get; init; }

    /// <summary>
    /// Computes the member after the step. It is unchanged if it cannot move yet. Returns <c>FENCED_MEMBER_EPOCH</c> if a newer version recorded a
    /// state that is unknown here: the member must then rejoin without partitions.
    /// </summary>
    public ErrorCode Build(out ConsumerMember next)
    {
        next = member;
        switch (member.State)
        {
            case MemberState.Stable when member.Epoch == TargetEpoch:
            case MemberState.UnrevokedPartitions when StillOwns(member.PendingRevocation):
                if (HasSubscriptionChanged)
                {
                    next = WithoutUnsubscribed();
                }

                return ErrorCode.None;
            case MemberState.Stable:
            case MemberState.UnrevokedPartitions:
            case MemberState.UnreleasedPartitions:
                next = TowardsTarget(member.Epoch);
                return ErrorCode.None;
            default:
                if (Owned is not { IsEmpty: true })
                {
                    return ErrorCode.FencedMemberEpoch;
                }

                next = TowardsTarget(TargetEpoch);
                return ErrorCode.None;
        }
    }

    /// <summary>The fast path for a member that has reached its target or is waiting for it: it gives up only the topics that it unsubscribed from.</summary>
    private ConsumerMember WithoutUnsubscribed()
    {
        PartitionEpochs.Builder assigned = new();
        PartitionEpochs.Builder pending = new();
        bool isChanged = false;
        Add(pending, member.PendingRevocation);
        foreach (Guid topic in member.Assigned.Topics)
        {
            bool isSubscribed = IsSubscribedTo(topic);
            isChanged |= !isSubscribed;
            Add(isSubscribed ? assigned : pending, member.Assigned, topic);
        }

        if (!isChanged)
        {
            return member;
        }

        PartitionEpochs revoked = pending.ToPartitionEpochs();
        ConsumerMember next = member.WithEpoch(member.Epoch) with { Assigned = assigned.ToPartitionEpochs() };
        return StillOwns(revoked) ? next with { State = MemberState.UnrevokedPartitions, PendingRevocation = revoked } : next;
    }

    private ConsumerMember TowardsTarget(int epoch)
    {
        PartitionEpochs.Builder kept = new();
        PartitionEpochs.Builder revoked = new();
        foreach (Guid topic in member.Assigned.Topics)
        {
            bool isSubscribed = IsSubscribedTo(topic);
            foreach ((int partition, int since) in member.Assigned[topic])
            {
                (isSubscribed && Target.Contains(topic, partition) ? kept : revoked).Add(topic, partition, since);
            }
        }

        PartitionEpochs pending = revoked.ToPartitionEpochs();
        if (!pending.IsEmpty && StillOwns(pending))
        {
            return member.WithEpoch(epoch) with { State = MemberState.UnrevokedPartitions, Assigned = kept.ToPartitionEpochs(), PendingRevocation = pending };
        }

        bool waits = AddFree(kept);
        return member.WithEpoch(TargetEpoch) with
        {
            State = waits ? MemberState.UnreleasedPartitions : MemberState.Stable,
            Assigned = kept.ToPartitionEpochs(),
            PendingRevocation = PartitionEpochs.Empty,
        };
    }

    /// <summary>Adds the target's partitions that nobody else owns. Returns whether there are more to wait for.</summary>
    private bool AddFree(PartitionEpochs.Builder assigned)
    {
        bool waits = false;
        foreach (TopicPartitions topic in Target.Topics)
        {
            if (!IsSubscribedTo(topic.TopicId))
            {
                continue;
            }

            foreach (int partition in topic.Partitions)
            {
                if (member.Assigned.Contains(topic.TopicId, partition))
                {
                    continue;
                }

                // A partition that this member has only just given up may be in its target again.
                bool isFree = PartitionEpoch(topic.TopicId, partition) == -1 || member.PendingRevocation.Contains(topic.TopicId, partition);
                if (isFree)
                {
                    assigned.Add(topic.TopicId, partition, TargetEpoch);
                }

                waits |= !isFree;
            }
        }

        return waits;
    }

    private bool StillOwns(PartitionEpochs revoked) =>
        Owned is null || revoked.Topics.Any(topic => Owned.Of(topic).Any(partition => revoked.Contains(topic, partition)));

    private bool IsSubscribedTo(Guid topicId)
    {
        if (Topics.Find(topicId) is not { } topic)
        {
            return false;
        }

        return member.SubscribedTopics.AsSpan().BinarySearch(topic.Name, StringComparer.Ordinal) >= 0
            || (member.HasRegex && ResolvedRegexes.TryGetValue(member.SubscribedRegex!, out ResolvedRegularExpression? resolved)
                && resolved.Topics.AsSpan().BinarySearch(topic.Name, StringComparer.Ordinal) >= 0);
    }

    private static void Add(PartitionEpochs.Builder builder, PartitionEpochs partitions)
    {
        foreach (Guid topic in partitions.Topics)
        {
            Add(builder, partitions, topic);
        }
    }

    private static void Add(PartitionEpochs.Builder builder, PartitionEpochs partitions, Guid topic)
    {
        foreach ((int partition, int since) in partitions[topic])
        {
            builder.Add(topic, partition, since);
        }
    }
}
