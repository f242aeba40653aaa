namespace Barnabas.Client.Consuming.Assignors;

/// <summary>
/// As balanced and sticky as <see cref="StickyConsumerAssignor"/>, but members need not revoke all their partitions first (KIP-429): a partition that moves is
/// revoked in one rebalance and assigned to its new owner in another, which follows immediately. Stateless.
/// </summary>
public sealed class CooperativeStickyConsumerAssignor : IConsumerAssignor
{
    public string Name => "cooperative-sticky";

    public bool IsCooperative => true;

    public byte[]? UserData(IReadOnlyCollection<TopicPartition> assigned, int generation) => StickyUserData.Encode(generation);

    public IReadOnlyDictionary<string, IReadOnlyList<TopicPartition>> Assign(IReadOnlyList<GroupMember> members, IReadOnlyList<SubscribedTopic> topics)
    {
        var assigned = new StickyGroup(members, topics, static member => new(member.Owned, GenerationOf(member))).Assign();
        Dictionary<TopicPartition, List<GroupMember>> owners = [];
        foreach (GroupMember member in members)
        {
            foreach (TopicPartition partition in member.Owned)
            {
                (owners.TryGetValue(partition, out var of) ? of : owners[partition] = []).Add(member);
            }
        }

        return assigned.ToDictionary(
            static pair => pair.Key,
            IReadOnlyList<TopicPartition> (pair) => [.. pair.Value.Where(partition => !owners.TryGetValue(partition, out var of) || IsFree(of, pair.Key))],
            StringComparer.Ordinal);
    }

    /// <summary>
    /// Whether a member can have the partition in this rebalance, because no other member can still be reading it. If several claim to own it, the one with the
    /// latest generation does.
    /// </summary>
    private static bool IsFree(List<GroupMember> owners, string memberId)
    {
        int own = owners.Find(owner => owner.MemberId == memberId) is { } member ? GenerationOf(member) : int.MinValue;
        return owners.TrueForAll(other => other.MemberId == memberId || GenerationOf(other) < own);
    }

    /// <summary>From version 2 on, the subscription contains the generation; before that, the user data does.</summary>
    private static int GenerationOf(GroupMember member) => member.Generation >= 0 ? member.Generation : StickyUserData.DecodeGeneration(member.UserData);
}
