namespace Barnabas.Cli.Restoring.Backups;

/// <summary>The offsets that a restored topic has. Immutable.</summary>
/// <param name="Partitions">In the order of their numbers.</param>
/// <param name="Gaps">The offsets that were deleted before any point had them: holes, or those before a partition's start.</param>
internal sealed record RestoredRanges(IReadOnlyList<PartitionReport> Partitions, IReadOnlyList<(int Partition, Hole Hole)> Gaps)
{
    /// <summary>What a point, or the cluster, has of a topic.</summary>
    public static RestoredRanges Of(TopicState state) => new(
        [
            .. from index in Enumerable.Range(0, state.Topic.Partitions.Count)
               let copy = state.Copies.GetValueOrDefault(index)
               select new PartitionReport(state.Topic.Name, index, IsTiered: false, copy?.Start ?? 0, copy?.End ?? 0, [], Lost: 0),
        ],
        []);

    /// <summary>The first unused offset. The last offsets may be those of lost records, and must not be used again.</summary>
    public long EndOf(int partition) => Partitions.ElementAtOrDefault(partition) is { } report
        ? report.Holes.Select(static hole => hole.End).Append(report.End).Max()
        : 0;

    /// <summary>Whether no partition ends before that of another topic.</summary>
    public bool Reaches(RestoredRanges other) => other.Partitions.All(one => EndOf(one.Partition) >= other.EndOf(one.Partition));

    /// <summary>Appends a later topic. Its offsets rise by the end of their partition, wherever its own log starts.</summary>
    public RestoredRanges FollowedBy(RestoredRanges later)
    {
        RestoredRanges result = this with { Partitions = [.. Partitions, .. later.Partitions.Skip(Partitions.Count)] };
        foreach (PartitionReport next in later.Partitions.Take(Partitions.Count).Where(static next => next.End > 0))
        {
            long shift = EndOf(next.Partition);
            Hole[] holes = [.. next.Holes.Select(hole => Shifted(hole, shift))];
            result = result.With(next with { Start = next.Start + shift, End = next.End + shift, Holes = holes });
        }

        var gaps = later.Gaps.Select(gap => (gap.Partition, Shifted(gap.Hole, EndOf(gap.Partition))));
        return result with { Gaps = [.. result.Gaps, .. gaps] };
    }

    /// <summary>Adds what the same topic has in the cluster now. Whatever lies between the two is a gap.</summary>
    public RestoredRanges ExtendedTo(TopicState present)
    {
        RestoredRanges live = Of(present);
        RestoredRanges result = this with { Partitions = [.. Partitions, .. live.Partitions.Skip(Partitions.Count)] };
        return live.Partitions.Take(Partitions.Count).Where(now => now.End > EndOf(now.Partition))
            .Aggregate(result, static (ranges, now) => ranges.With(now));
    }

    /// <summary>Leaves out the offsets below the starts of a topic that is already being filled.</summary>
    public RestoredRanges From(TopicState filling)
    {
        return new RestoredRanges([.. Partitions.Select(Clip)], [.. Gaps.Where(gap => gap.Hole.End >= StartOf(gap.Partition))]);

        long StartOf(int partition) => filling.Copies.GetValueOrDefault(partition)?.Start ?? 0;

        PartitionReport Clip(PartitionReport report)
        {
            long start = Math.Max(report.Start, StartOf(report.Partition));
            Hole[] below = [.. report.Holes.Where(hole => hole.End <= start)];
            return report with { Start = start, Holes = [.. report.Holes.Except(below)], Lost = report.Lost - below.Sum(LengthOf) };
        }
    }

    private static Hole Shifted(Hole hole, long shift) => new(hole.Start + shift, hole.End + shift);

    private static long LengthOf(Hole hole) => hole.End - hole.Start;

    /// <summary>Continues one partition.</summary>
    private RestoredRanges With(PartitionReport next)
    {
        PartitionReport before = Partitions[next.Partition];
        long end = EndOf(next.Partition);
        Hole[] gap = next.Start > end ? [new Hole(end, next.Start)] : [];
        PartitionReport joined = before with
        {
            End = next.End,
            Holes = [.. before.Holes, .. gap, .. next.Holes],
            Lost = before.Lost + gap.Sum(LengthOf) + next.Lost,
        };
        return new RestoredRanges(
            [.. Partitions.Select(one => one.Partition == next.Partition ? joined : one)],
            [.. Gaps, .. gap.Select(hole => (next.Partition, hole))]);
    }
}
