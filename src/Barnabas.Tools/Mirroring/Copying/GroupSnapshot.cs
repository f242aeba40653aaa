using Barnabas.Client;
using Barnabas.Tools.Mirroring.Clusters;

namespace Barnabas.Tools.Mirroring.Copying;

/// <summary>
/// The source's groups, and the ends that its partitions had afterwards. A service wrote its output before it committed, so a
/// copy that has reached these ends has all the output for these offsets. Immutable.
/// </summary>
internal sealed record GroupSnapshot(IReadOnlyList<GroupFacts> Groups, IReadOnlyDictionary<PartitionCopy, long> Ends, long TakenMs)
{
    /// <summary>The Unix time before the groups were read.</summary>
    public long ReadMs { get; init; }

    /// <summary>A partition that keeps these offsets from being written; null if there is none.</summary>
    public PartitionCopy? Awaited => Ends.FirstOrDefault(pair => pair.Key.Hold is null && pair.Key.EndIfReached(pair.Value, TakenMs) is null).Key;

    /// <summary>Leaves out the offsets of partitions without an end, and the groups that have no others.</summary>
    public static GroupSnapshot Of(IEnumerable<GroupFacts> groups, IReadOnlyDictionary<PartitionCopy, long> ends, long nowMs, GroupSnapshot? previous)
    {
        var copies = ends.Keys.ToDictionary(static copy => copy.Partition);
        List<GroupFacts> kept = [];
        foreach (GroupFacts group in groups)
        {
            Dictionary<TopicPartition, GroupOffset> offsets = [];
            foreach (var (partition, offset) in group.Offsets.Where(pair => copies.ContainsKey(pair.Key)))
            {
                // A share group's start offset trails its acknowledgements. Without lag, all that existed earlier is settled.
                long settled = offset.Lag == 0 ? previous?.Ends.GetValueOrDefault(copies[partition]) ?? 0 : 0;
                offsets[partition] = new GroupOffset(Math.Max(offset.Offset, settled), offset.Metadata);
            }

            if (offsets.Count > 0 || group.Error is not null)
            {
                kept.Add(group with { Offsets = offsets });
            }
        }

        return new GroupSnapshot(kept, ends, nowMs);
    }

    /// <summary>Returns the copies' ends if every partition that is not held has reached its end; otherwise null.</summary>
    public Dictionary<TopicPartition, long>? FindReachedEnds()
    {
        Dictionary<TopicPartition, long> reached = [];
        foreach (var (copy, end) in Ends.Where(static pair => pair.Key.Hold is null))
        {
            // The source may have been cut back since.
            if (copy.EndIfReached(Math.Min(end, copy.ListedEnd ?? end), TakenMs) is not { } copyEnd)
            {
                return null;
            }

            reached[copy.Partition] = copyEnd;
        }

        return reached;
    }

    public bool HasSameEnds(GroupSnapshot other) =>
        Ends.Count == other.Ends.Count && Ends.All(pair => other.Ends.GetValueOrDefault(pair.Key, -1) == pair.Value);

    public bool HasSameOffsets(GroupSnapshot other) => Flat().ToHashSet().SetEquals(other.Flat());

    private IEnumerable<(string, TopicPartition, GroupOffset)> Flat() =>
        Groups.SelectMany(static group => group.Offsets.Select(pair => (group.Id, pair.Key, pair.Value)));
}
