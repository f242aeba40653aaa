namespace Barnabas.Broker.Backups;

/// <summary>What a sweep remembers of an index that needs no work, so that later sweeps need not read the index. Immutable.</summary>
internal sealed class IndexSummary
{
    private readonly long _size;
    private readonly (string Name, int Size)[] _packs;
    private readonly Extent[] _extents;
    private readonly long _neededOffsets;

    public IndexSummary(IReadOnlyList<Pack> packs, long size, PointNeeds needs)
    {
        _size = size;
        _packs = [.. packs.Select(static pack => (pack.Name, pack.Size))];
        _extents =
        [
            .. from range in packs.SelectMany(static pack => pack.Ranges)
               group range by range.Copy into copy
               select new Extent(copy.Key, copy.Min(static one => one.Start), copy.Max(static one => one.End)),
        ];
        _neededOffsets = CountNeeded(needs);
        Ranges = packs.Sum(static pack => pack.Ranges.Count);
    }

    public int Ranges { get; }

    public IEnumerable<string> Packs => _packs.Select(static pack => pack.Name);

    /// <summary>Whether the index and its packs are still listed with their sizes, and nothing in them has expired since.</summary>
    public bool IsCurrent(long size, IReadOnlyDictionary<string, long> listed, PointNeeds needs) =>
        size == _size
        && _packs.All(pack => listed.GetValueOrDefault(pack.Name) >= pack.Size)
        && _extents.All(extent => needs.HasLog((extent.Copy.TopicId, extent.Copy.Partition)))
        && CountNeeded(needs) == _neededOffsets;

    /// <summary>No offset is ever needed again, so an equal count means equal offsets.</summary>
    private long CountNeeded(PointNeeds needs) => _extents.Sum(extent => needs.CountIn(extent.Copy, extent.Start, extent.End));

    private readonly record struct Extent(CopyId Copy, long Start, long End);
}
