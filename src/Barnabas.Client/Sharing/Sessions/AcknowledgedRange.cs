namespace Barnabas.Client.Sharing.Sessions;

/// <summary>Consecutive offsets with one acknowledgement. Both ends are inclusive.</summary>
internal readonly record struct AcknowledgedRange(long First, long Last, AcknowledgeType Type)
{
    /// <summary>Sorts the ranges, joins neighbours of one type and cuts off overlaps, for which a broker would refuse all of them.</summary>
    public static List<AcknowledgedRange> Merge(List<AcknowledgedRange> ranges)
    {
        ranges.Sort(static (one, other) => one.First.CompareTo(other.First));
        List<AcknowledgedRange> merged = [];
        foreach (AcknowledgedRange range in ranges)
        {
            if (merged is not [.., var previous] || range.First - 1 > previous.Last)
            {
                merged.Add(range);
            }
            else if (range.Last > previous.Last && range.Type == previous.Type)
            {
                merged[^1] = previous with { Last = range.Last };
            }
            else if (range.Last > previous.Last)
            {
                merged.Add(range with { First = previous.Last + 1 });
            }
        }

        return merged;
    }
}
