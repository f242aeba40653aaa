namespace Barnabas.Client.Consuming.Assignors;

/// <summary>
/// Balances as well as the subscriptions allow, and moves as few partitions as that permits (KIP-54). Members revoke all their partitions before a rebalance,
/// so they send their previous partitions in the user data of their subscription. <see cref="CooperativeStickyConsumerAssignor"/> moves as few, but lets
/// members keep the rest. Stateless.
/// </summary>
public sealed class StickyConsumerAssignor : IConsumerAssignor
{
    public string Name => "sticky";

    public byte[]? UserData(IReadOnlyCollection<TopicPartition> assigned, int generation) => generation < 0 ? null : StickyUserData.Encode(assigned, generation);

    public IReadOnlyDictionary<string, IReadOnlyList<TopicPartition>> Assign(IReadOnlyList<GroupMember> members, IReadOnlyList<SubscribedTopic> topics) =>
        new StickyGroup(members, topics, static member => StickyUserData.Decode(member.UserData)).Assign();
}
