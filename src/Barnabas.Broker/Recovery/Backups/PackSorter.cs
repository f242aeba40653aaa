namespace Barnabas.Broker.Backups;

/// <summary>
/// Collects the ranges that a sweep rewrites, and packs together those that expire together. Such a pack is later deleted whole,
/// instead of being uploaded again whenever a part of it expires. Owned by one task.
/// </summary>
internal sealed class PackSorter(PackStore store, RestorePoint point, Random random)
{
    /// <summary>Bounds the number of objects. The smallest of any further topics share a pack.</summary>
    private const int MaxTopics = 64;

    /// <summary>Partitions get packs of their own, those of the largest topics first, while there are no more packs than this.</summary>
    private const int MaxPartitions = 32;

    private const string Kind = "sorted.pack";

    private readonly List<Part> _parts = [];
    private readonly HashSet<CopyId> _copies = [];

    /// <summary>The topics whose ranges are needed for ever. They count as one topic, with an empty id.</summary>
    private readonly HashSet<Guid> _lasting =
    [
        .. from topic in point.Cluster.Topics
           where TopicLimits.Of(topic, point.Cluster.DefaultRetention).KeepsAll && !SavedTopics.IsTiered(topic)
           select topic.Id,
    ];

    public long Bytes { get; private set; }

    public bool IsEmpty => _parts.Count == 0;

    public static bool IsSorted(Pack pack) => pack.Name.EndsWith(Kind, StringComparison.Ordinal);

    /// <summary>Whether the pack continues a copy that has been collected, and so must be listed after the collected ranges.</summary>
    public bool Precedes(Pack pack) => pack.Ranges.Any(range => _copies.Contains(range.Copy));

    public void Add(PackRange range, byte[] batches)
    {
        _parts.Add(new Part(range, batches));
        _copies.Add(range.Copy);
        Bytes += batches.Length;
    }

    /// <summary>Uploads the collected ranges, and returns their packs. The adjacent ranges of a copy become one.</summary>
    public async Task<List<Pack>> FlushAsync()
    {
        await using var writer = new PackWriter(store, point.Round, random) { Kind = Kind };
        foreach (IEnumerable<Part> together in Groups())
        {
            foreach (Part part in together.GroupBy(static part => part.Range.Copy).SelectMany(static copy => copy))
            {
                await writer.AddAsync(part.Range, part.Batches).ConfigureAwait(false);
            }

            await writer.SealAsync().ConfigureAwait(false);
        }

        _parts.Clear();
        _copies.Clear();
        Bytes = 0;
        return await writer.FinishAsync().ConfigureAwait(false);
    }

    private List<IEnumerable<Part>> Groups()
    {
        var topics = _parts
            .GroupBy(part => _lasting.Contains(part.Range.TopicId) ? Guid.Empty : part.Range.TopicId)
            .OrderByDescending(static topic => topic.Sum(static part => (long)part.Batches.Length))
            .ToList();
        List<IEnumerable<Part>> groups = [topics.Skip(MaxTopics).SelectMany(static topic => topic)];
        int spare = MaxPartitions - topics.Count;
        foreach (IGrouping<Guid, Part> topic in topics.Take(MaxTopics))
        {
            var copies = topic.GroupBy(static part => part.Range.Copy).ToList();
            if (topic.Key != Guid.Empty && copies.Count - 1 <= spare)
            {
                spare -= copies.Count - 1;
                groups.AddRange(copies);
            }
            else
            {
                groups.Add(topic);
            }
        }

        return groups;
    }

    private sealed record Part(PackRange Range, byte[] Batches);
}
