namespace Barnabas.Coordination.Groups.Offsets;

/// <summary>
/// Offsets committed in open transactions, which take effect when the transaction commits. Owned by the shard's loop; changes only by replay.
/// </summary>
internal sealed class PendingOffsets
{
    private readonly Dictionary<OffsetKey, Dictionary<long, CommittedOffset>> _offsets = [];
    private readonly Dictionary<long, HashSet<OffsetKey>> _byProducer = [];
    private readonly Dictionary<string, HashSet<OffsetKey>> _byGroup = new(StringComparer.Ordinal);

    public IEnumerable<(long ProducerId, OffsetKey Key, CommittedOffset Offset)> All =>
        from pending in _offsets
        from offset in pending.Value
        select (offset.Key, pending.Key, offset.Value);

    public bool Contains(in OffsetKey key) => _offsets.ContainsKey(key);

    public bool ContainsGroup(string group) => _byGroup.ContainsKey(group);

    public IReadOnlyCollection<OffsetKey> Of(string group) => _byGroup.TryGetValue(group, out var keys) ? keys : [];

    public IEnumerable<OffsetKey> OfTopic(string topic) => _offsets.Keys.Where(key => key.Topic == topic);

    /// <summary>The offsets that open transactions hold for a partition.</summary>
    public IEnumerable<CommittedOffset> Of(in OffsetKey key) => _offsets.TryGetValue(key, out var producers) ? producers.Values : [];

    public void Put(long producerId, in OffsetKey key, in CommittedOffset offset)
    {
        if (!_offsets.TryGetValue(key, out var producers))
        {
            _offsets[key] = producers = [];
            Add(_byGroup, key.Group, key);
        }

        producers[producerId] = offset;
        Add(_byProducer, producerId, key);
    }

    /// <summary>Discards the offsets that open transactions hold for a partition.</summary>
    public void Remove(in OffsetKey key)
    {
        if (_offsets.Remove(key, out var producers))
        {
            Remove(_byGroup, key.Group, key);
            foreach (long producerId in producers.Keys)
            {
                Remove(_byProducer, producerId, key);
            }
        }
    }

    /// <summary>Removes and returns the pending offsets of a transaction that has ended.</summary>
    public IReadOnlyList<(OffsetKey Key, CommittedOffset Offset)> Take(long producerId)
    {
        if (!_byProducer.Remove(producerId, out var keys))
        {
            return [];
        }

        var taken = new List<(OffsetKey, CommittedOffset)>(keys.Count);
        foreach (var key in keys)
        {
            var producers = _offsets[key];
            producers.Remove(producerId, out var offset);
            taken.Add((key, offset));
            if (producers.Count == 0)
            {
                _offsets.Remove(key);
                Remove(_byGroup, key.Group, key);
            }
        }

        return taken;
    }

    private static void Add<T>(Dictionary<T, HashSet<OffsetKey>> index, T of, in OffsetKey key)
        where T : notnull
    {
        if (!index.TryGetValue(of, out var keys))
        {
            index[of] = keys = [];
        }

        keys.Add(key);
    }

    private static void Remove<T>(Dictionary<T, HashSet<OffsetKey>> index, T of, in OffsetKey key)
        where T : notnull
    {
        if (index.TryGetValue(of, out var keys) && keys.Remove(key) && keys.Count == 0)
        {
            index.Remove(of);
        }
    }
}
