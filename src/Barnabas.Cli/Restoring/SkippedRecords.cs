using Barnabas.Cli.Restoring.Backups;
using Barnabas.Protocol.Copying;

namespace Barnabas.Cli.Restoring;

/// <summary>Finds the groups that were behind when records were deleted, and have moved on since. Stateless.</summary>
internal static class SkippedRecords
{
    /// <summary>Each costs a replay of all groups' offsets. Fewer points can only name more offsets.</summary>
    private const int MaxPoints = 12;

    /// <summary>Returns a sentence for each group, followed by the commands that move it back.</summary>
    public static IEnumerable<string> Describe(string topic, IEnumerable<Skip> skips)
    {
        foreach (var own in skips.GroupBy(static skip => skip.Group))
        {
            string offsets = string.Join(", ", own.Select(static one => $"offsets {one.Offsets} of partition {one.Partition}"));
            yield return $"Group {own.Key} may have skipped {offsets}. To make it read them, and all later records again, run:";
            foreach (Skip one in own)
            {
                yield return $"  barnabas groups seek {one.Group} --topic {topic} --partition {one.Partition} --to {one.Offsets.Start}";
            }
        }
    }

    public static async Task<List<Skip>> FindAsync(TopicChain chain, TopicGroups final)
    {
        List<Moment> moments = [];
        var earlierParts = new TopicGroups([], [], []);
        foreach (var (index, part) in chain.Parts.Index().Where(one => one.Item.Joined is not null && final.All.Any()))
        {
            TopicGroups groups = earlierParts;
            foreach (TopicState state in Chosen(part.Joined!.States, isAlone: chain.Parts.Count == 1))
            {
                TopicGroups own = await part.ReadGroupsAsync(state.Kept).ConfigureAwait(false);
                groups = earlierParts.FollowedBy(own, partition => chain.ShiftOf(index, partition));
                long[] starts = [.. chain.Ranges.Partitions.Select(one => chain.ShiftOf(index, one.Partition) + StartOf(state, one.Partition))];
                moments.Add(new Moment(starts, [.. groups.All]));
            }

            earlierParts = groups;
        }

        return Find(moments, [.. final.All], chain.Ranges);
    }

    /// <summary>
    /// A group may have read the records between two moments, unless it was still before them when they were gone.
    /// </summary>
    public static List<Skip> Find(IReadOnlyList<Moment> moments, IReadOnlyList<OffsetOfGroup> final, RestoredRanges ranges)
    {
        List<Skip> skips = [];
        foreach (OffsetOfGroup last in final.Where(static one => one.Group != MirrorProgress.Group))
        {
            Hole[] missed =
            [
                .. from step in moments.Zip(moments.Skip(1))
                   let start = step.Second.Starts[last.Partition]
                   let next = step.Second.OffsetOf(last)
                   let first = next < start ? next : step.First.OffsetOf(last)
                   where first < Math.Min(start, last.Offset) && start > step.First.Starts[last.Partition]
                   let offsets = new Hole(first!.Value, Math.Min(start, last.Offset))
                   where !ranges.Partitions[last.Partition].Holes.Any(offsets.IsWithin)
                   select offsets,
            ];
            if (missed.Length > 0)
            {
                skips.Add(new Skip(last.Group, last.Partition, new Hole(missed.Min(static one => one.Start), missed[^1].End)));
            }
        }

        return skips;
    }

    private static long StartOf(TopicState state, int partition) => state.Copies.GetValueOrDefault(partition)?.Start ?? 0;

    /// <summary>The points on both sides of each deletion. Those at the ends matter only if one topic follows another.</summary>
    private static List<TopicState> Chosen(IReadOnlyList<TopicState> states, bool isAlone)
    {
        var around = states.Zip(states.Skip(1))
            .Where(static step => step.Second.Copies.Keys.Any(index => StartOf(step.Second, index) > StartOf(step.First, index)))
            .SelectMany(static step => new[] { step.First, step.Second });
        around = isAlone ? around : around.Prepend(states[0]).Append(states[^1]);
        List<TopicState> all = [.. around.DistinctBy(static state => state.Kept.Round)];
        int stride = (all.Count / MaxPoints) + 1;
        return [.. all.Where((_, index) => index % stride == 0 || index == all.Count - 1)];
    }

    /// <summary>The log starts and the groups' offsets at one restore point, as offsets of the restored topic.</summary>
    internal sealed record Moment(IReadOnlyList<long> Starts, IReadOnlyList<OffsetOfGroup> Offsets)
    {
        private readonly ILookup<(string, int), long?> _byGroup = Offsets.ToLookup(static one => one.Key, static one => (long?)one.Offset);

        public long? OffsetOf(OffsetOfGroup group) => _byGroup[group.Key].FirstOrDefault();
    }

    internal sealed record Skip(string Group, int Partition, Hole Offsets);
}
