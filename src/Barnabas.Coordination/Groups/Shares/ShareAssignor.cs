using Barnabas.Coordination.Assignors;
using Barnabas.Coordination.Catalog;

namespace Barnabas.Coordination.Groups.Shares;

/// <summary>
/// Kafka's <c>simple</c> assignor. Each partition gets ⌈members ÷ partitions⌉ members, the members' loads differ by at most one, and within these rules members
/// keep what they have. If the members' subscriptions differ, this holds for each topic by itself, and surplus partitions go to the least loaded members.
/// </summary>
internal static class ShareAssignor
{
    public const string Name = "simple";

    /// <param name="members">All members of the group.</param>
    /// <param name="topics">The subscribed topics that exist.</param>
    /// <param name="assignable">The partitions that have state.</param>
    /// <param name="targetOf">Returns the previous target of a member.</param>
    public static Dictionary<string, Assignment> Assign(
        IReadOnlyList<ShareMember> members, IReadOnlyList<CatalogTopic> topics, Assignment assignable, Func<string, Assignment> targetOf)
    {
        Holder[] holders = [.. members.OrderBy(static member => member.Id, StringComparer.Ordinal).Select(member => new Holder(member, targetOf(member.Id)))];
        if (members.All(member => member.HasTopicsOf(members[0])))
        {
            Distribute(holders, [.. topics.SelectMany(PartitionsOf)]);
        }
        else
        {
            var subscribers = holders.SelectMany(static holder => holder.Member.Topics.Select(topic => (Topic: topic, Holder: holder)))
                .ToLookup(static pair => pair.Topic, static pair => pair.Holder, StringComparer.Ordinal);
            foreach (CatalogTopic topic in topics)
            {
                Distribute([.. subscribers[topic.Name].OrderBy(static holder => holder.Partitions.Count)], [.. PartitionsOf(topic)]);
            }
        }

        return holders.ToDictionary(
            static holder => holder.Member.Id,
            static holder => Assignment.Of(
                holder.Partitions.GroupBy(static one => one.Topic, static one => one.Index).Select(static topic => (topic.Key, topic.AsEnumerable()))),
            StringComparer.Ordinal);

        IEnumerable<Partition> PartitionsOf(CatalogTopic topic) => assignable.Of(topic.Id).Select(index => new Partition(topic.Id, index));
    }

    /// <summary>Gives out the seats of some partitions among the members that subscribe to all of them. Earlier members get the surplus first.</summary>
    private static void Distribute(Holder[] holders, Partition[] partitions)
    {
        if (holders.Length == 0 || partitions.Length == 0)
        {
            return;
        }

        int sharing = (holders.Length + partitions.Length - 1) / partitions.Length;
        var (quota, surplus) = Math.DivRem(partitions.Length * sharing, holders.Length);
        var seats = partitions.ToDictionary(static partition => partition, _ => sharing);
        Guid[] topics = [.. partitions.Select(static partition => partition.Topic).Distinct()];
        int[] loads = new int[holders.Length];

        for (int i = 0; i < holders.Length; i++)
        {
            Keep(i, quota);
        }

        for (int i = 0; i < holders.Length && surplus > 0; i++)
        {
            Keep(i, quota + 1);
            surplus -= loads[i] > quota ? 1 : 0;
        }

        // Members below the quota can take any seat: either no partition is shared, or the quota is 1 and they hold nothing.
        Queue<Partition> open = new(partitions.SelectMany(partition => Enumerable.Repeat(partition, seats[partition])));
        for (int i = 0; i < holders.Length; i++)
        {
            while (loads[i] < quota)
            {
                Take(i, open.Dequeue());
            }
        }

        // Fewer members hold a partition or have a surplus than there are members, so each seat finds one.
        foreach (Partition partition in open)
        {
            Take(Enumerable.Range(0, holders.Length).First(i => loads[i] == quota && !holders[i].Partitions.Contains(partition)), partition);
        }

        void Keep(int i, int limit)
        {
            Holder holder = holders[i];
            for (int topic = 0; topic < topics.Length && loads[i] < limit; topic++)
            {
                foreach (int index in holder.Previous.Of(topics[topic]))
                {
                    var partition = new Partition(topics[topic], index);
                    if (loads[i] < limit && seats.GetValueOrDefault(partition) > 0 && !holder.Partitions.Contains(partition))
                    {
                        Take(i, partition);
                    }
                }
            }
        }

        void Take(int i, Partition partition)
        {
            holders[i].Partitions.Add(partition);
            loads[i]++;
            seats[partition]--;
        }
    }

    private readonly record struct Partition(Guid Topic, int Index);

    private sealed record Holder(ShareMember Member, Assignment Previous)
    {
        public HashSet<Partition> Partitions { get; } = [];
    }
}
