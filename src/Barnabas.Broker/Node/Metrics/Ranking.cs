using System.Runtime.InteropServices;
using Barnabas.Memory;

namespace Barnabas.Broker.Metrics;

/// <summary>Chooses the items with the highest ranks. Sorting would copy them all, so it enumerates them up to three times instead. Stateless.</summary>
internal static class Ranking
{
    /// <summary>Returns the chosen items in their original order. Among items of the same rank, the first are chosen.</summary>
    public static IEnumerable<T> Highest<T>(IEnumerable<T> items, Func<T, long> rank, int limit, out int leftOut)
    {
        leftOut = Math.Max(items.Count() - limit, 0);
        if (leftOut == 0)
        {
            return items;
        }

        var (lowest, ties) = LowestChosen(items, rank, limit);
        return From(items, rank, lowest, ties);
    }

    private static IEnumerable<T> From<T>(IEnumerable<T> items, Func<T, long> rank, long lowest, int ties)
    {
        foreach (T item in items)
        {
            long value = rank(item);
            if (value > lowest || (value == lowest && ties-- > 0))
            {
                yield return item;
            }
        }
    }

    /// <summary>Returns the lowest rank among the chosen items, and how many of them have it.</summary>
    private static (long Rank, int Ties) LowestChosen<T>(IEnumerable<T> items, Func<T, long> rank, int limit)
    {
        using var memory = SharedArrays.RentMemory(2 * limit * sizeof(long));
        Span<long> candidates = MemoryMarshal.Cast<byte, long>(memory.Memory.Span)[..(2 * limit)];

        // The first half has the highest ranks so far, in ascending order. The second half collects those that are higher than its lowest.
        candidates[..limit].Fill(long.MinValue);
        int count = limit;
        foreach (T item in items)
        {
            long value = rank(item);
            if (value > candidates[0])
            {
                candidates[count++] = value;
            }

            if (count == candidates.Length)
            {
                KeepHighest(candidates, limit);
                count = limit;
            }
        }

        KeepHighest(candidates[..count], limit);
        return (candidates[0], candidates[..limit].Count(candidates[0]));
    }

    private static void KeepHighest(Span<long> ranks, int limit)
    {
        ranks.Sort();
        ranks[^limit..].CopyTo(ranks);
    }
}
