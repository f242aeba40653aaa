namespace Barnabas.Coordination.Sharing;

/// <summary>Finds the records that an operator can list and give up. Stateless.</summary>
internal static class FailingRecords
{
    /// <summary>Returns the records that keep failing among the chosen offsets, in ascending order.</summary>
    /// <param name="partition">The share partition.</param>
    /// <param name="chosen">Offsets with both ends included, sorted by their first. They may overlap.</param>
    public static List<RecordRange> Among(SharePartition partition, ReadOnlySpan<(long First, long Last)> chosen)
    {
        List<RecordRange> found = [];
        foreach (var range in partition.CopyRangesTo([]))
        {
            long next = range.First;
            while (range.KeepsFailing && next <= range.Last && chosen is [var (first, last), ..] && first <= range.Last)
            {
                var part = range with { First = Math.Max(first, next), Last = Math.Min(last, range.Last) };
                if (part.First <= part.Last)
                {
                    found.Add(part);
                    next = part.Last + 1;
                }

                chosen = last > range.Last ? chosen : chosen[1..];
            }
        }

        return found;
    }
}
