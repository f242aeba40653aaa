namespace Barnabas.Client.Consuming.Assignors;

/// <summary>
/// A group whose partitions are to be balanced with as few moves as possible. Knows each partition's previous owner: if two members claim it, the one with the
/// later generation, or nobody if the generations are equal. For one assignment.
/// </summary>
internal sealed class StickyGroup
{
    private readonly Dictionary<TopicPartition, StickyMember> _homes = [];
    private readonly Dictionary<TopicPartition, StickyMember> _holders = [];
    private readonly Dictionary<string, SubscribedTopic> _topics;

    /// <summary><paramref name="topics"/> are ordered by name, and <paramref name="memory"/> returns a member's previous partitions.</summary>
    public StickyGroup(IReadOnlyList<GroupMember> members, IReadOnlyList<SubscribedTopic> topics, Func<GroupMember, StickyMemory> memory)
    {
        Members = [.. members.Order(MemberOrder.Instance).Select(static (member, index) => new StickyMember(member, index))];
        _topics = topics.ToDictionary(static topic => topic.Name, StringComparer.Ordinal);
        Subscribers = topics.ToDictionary(static topic => topic.Name, IReadOnlyList<StickyMember> (topic) => [.. Members.Where(member => member.IsSubscribedTo(topic.Name))], StringComparer.Ordinal);
        Partitions = [.. topics.Where(topic => Subscribers[topic.Name].Count > 0).SelectMany(static topic => Enumerable.Range(0, topic.PartitionCount).Select(partition => new TopicPartition(topic.Name, partition)))];
        MatchesRacks = RackMatching.Matters(Members.Select(static member => member.Rack), topics);
        FindHomes(members, memory);
    }

    /// <summary>Static members first, by instance id, then dynamic ones by member id.</summary>
    public IReadOnlyList<StickyMember> Members { get; }

    /// <summary>The partitions of all topics with a subscriber, ordered by topic and number.</summary>
    public IReadOnlyList<TopicPartition> Partitions { get; }

    /// <summary>Subscribers of each topic, by its name.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<StickyMember>> Subscribers { get; }

    public bool MatchesRacks { get; }

    /// <summary>Assigns all partitions, and returns them by member id.</summary>
    public Dictionary<string, IReadOnlyList<TopicPartition>> Assign()
    {
        if (Members.Count > 0 && Members.All(Members[0].HasSameSubscription))
        {
            EvenShares.Assign(this);
        }
        else
        {
            GeneralStickyAssignment.Assign(this);
        }

        return Members.ToDictionary(
            static member => member.Id,
            static IReadOnlyList<TopicPartition> (member) => [.. member.Held.OrderBy(static held => held.Topic, StringComparer.Ordinal).ThenBy(static held => held.Partition)],
            StringComparer.Ordinal);
    }

    /// <summary>The previous owner, if it still subscribes to the topic; null if there is none.</summary>
    public StickyMember? PreviousOwnerOf(TopicPartition partition) => _homes.GetValueOrDefault(partition);

    /// <summary>The member that has the partition in this assignment so far; null if none does yet.</summary>
    public StickyMember? HolderOf(TopicPartition partition) => _holders.GetValueOrDefault(partition);

    public void Give(TopicPartition partition, StickyMember member)
    {
        HolderOf(partition)?.Held.Remove(partition);
        member.Held.Add(partition);
        _holders[partition] = member;
    }

    /// <summary>Whether the partition has a replica in the member's rack. Always true if racks do not matter, or the member's rack is unknown.</summary>
    public bool IsNearby(StickyMember member, TopicPartition partition) =>
        !MatchesRacks || string.IsNullOrEmpty(member.Rack) || _topics[partition.Topic].HasReplicaIn(member.Rack, partition.Partition);

    private void FindHomes(IReadOnlyList<GroupMember> members, Func<GroupMember, StickyMemory> memory)
    {
        var byId = Members.ToDictionary(static member => member.Id, StringComparer.Ordinal);
        Dictionary<TopicPartition, int> generations = [];
        foreach (GroupMember member in members)
        {
            var (partitions, generation) = memory(member);
            foreach (TopicPartition partition in partitions.Where(Exists).Distinct())
            {
                if (generations.TryGetValue(partition, out int other) && other >= generation)
                {
                    if (other == generation)
                    {
                        _homes.Remove(partition);
                    }

                    continue;
                }

                generations[partition] = generation;
                _homes[partition] = byId[member.MemberId];
            }
        }

        // A previous owner that has unsubscribed from the topic does not count.
        foreach (var (partition, home) in _homes.Where(static pair => !pair.Value.IsSubscribedTo(pair.Key.Topic)).ToArray())
        {
            _homes.Remove(partition);
        }
    }

    private bool Exists(TopicPartition partition) => _topics.TryGetValue(partition.Topic, out SubscribedTopic? topic) && (uint)partition.Partition < (uint)topic.PartitionCount;
}
