namespace Barnabas.Coordination.Groups.Offsets;

/// <summary>A shard's committed offsets by group, topic and partition. Owned by the shard's loop; changes only by replay.</summary>
internal sealed class OffsetTable
{
    private static readonly IReadOnlyDictionary<string, PartitionOffsets> None = new Dictionary<string, PartitionOffsets>();

    private readonly Dictionary<string, Dictionary<string, PartitionOffsets>> _groups = new(StringComparer.Ordinal);

    /// <summary>Counts the groups of each topic, which share one string for its name.</summary>
    private readonly Dictionary<string, (string Name, int Groups)> _topics = new(StringComparer.Ordinal);

    public int Count { get; private set; }

    public IReadOnlyCollection<string> Groups => _groups.Keys;

    /// <summary>The topics of a group. Each has at least one partition.</summary>
    public IReadOnlyDictionary<string, PartitionOffsets> Of(string group) => _groups.TryGetValue(group, out var topics) ? topics : None;

    /// <summary>The number of a group's offsets in all topics.</summary>
    public int CountOf(string group)
    {
        int count = 0;
        if (_groups.TryGetValue(group, out var topics))
        {
            foreach (var (_, partitions) in topics)
            {
                count += partitions.Count;
            }
        }

        return count;
    }

    /// <summary>Whether any group has an offset in a topic.</summary>
    public bool HasTopic(string topic) => _topics.ContainsKey(topic);

    public bool Contains(in OffsetKey key) => TryGet(key, out _);

    public bool TryGet(in OffsetKey key, out CommittedOffset offset)
    {
        if (Of(key.Group).TryGetValue(key.Topic, out var partitions))
        {
            return partitions.TryGet(key.Partition, out offset);
        }

        offset = default;
        return false;
    }

    public void Put(in OffsetKey key, in CommittedOffset offset)
    {
        if (!_groups.TryGetValue(key.Group, out var topics))
        {
            _groups[key.Group] = topics = new(StringComparer.Ordinal);
        }

        if (!topics.TryGetValue(key.Topic, out var partitions))
        {
            topics[CountGroup(key.Topic, 1)] = partitions = new();
        }

        if (partitions.Put(key.Partition, offset))
        {
            Count++;
        }
    }

    public void Remove(in OffsetKey key)
    {
        if (!_groups.TryGetValue(key.Group, out var topics) || !topics.TryGetValue(key.Topic, out var partitions) || !partitions.Remove(key.Partition))
        {
            return;
        }

        Count--;
        if (partitions.Count > 0)
        {
            return;
        }

        topics.Remove(CountGroup(key.Topic, -1));
        if (topics.Count == 0)
        {
            _groups.Remove(key.Group);
        }
    }

    /// <summary>Changes the number of a topic's groups. Returns their shared name of the topic.</summary>
    private string CountGroup(string topic, int change)
    {
        (string name, int groups) = _topics.GetValueOrDefault(topic, (topic, 0));
        if (groups + change == 0)
        {
            _topics.Remove(name);
        }
        else
        {
            _topics[name] = (name, groups + change);
        }

        return name;
    }
}
