namespace Barnabas.Coordination.ShareState;

/// <summary>Merges state batches as Kafka does. The result does not depend on the order of the writes, so a late or repeated write does no harm.</summary>
internal static class StateBatches
{
    /// <summary>
    /// Returns ascending, disjoint batches without the offsets below <paramref name="startOffset"/>. On overlap the higher delivery count wins, then the higher
    /// state, and equal neighbours are joined.
    /// </summary>
    /// <param name="stored">An earlier result.</param>
    /// <param name="changes">Batches in any order, which may overlap.</param>
    /// <param name="startOffset">-1 cuts off nothing.</param>
    public static StateBatch[] Merge(ReadOnlySpan<StateBatch> stored, ReadOnlySpan<StateBatch> changes, long startOffset)
    {
        if (!IsOrdered(changes))
        {
            int half = changes.Length / 2;
            changes = Merge(Merge([], changes[..half], startOffset), changes[half..], startOffset);
        }

        List<StateBatch> merged = new(stored.Length + changes.Length);
        for (long from = startOffset; Next(ref stored, ref changes, from) is { } next; from = next.LastOffset + 1)
        {
            if (merged is [.., var last] && last.LastOffset + 1 == next.FirstOffset && Rank(last) == Rank(next))
            {
                merged[^1] = last with { LastOffset = next.LastOffset };
            }
            else
            {
                merged.Add(next);
            }

            if (next.LastOffset == long.MaxValue)
            {
                break;
            }
        }

        return [.. merged];
    }

    /// <summary>Returns the first range at or above an offset that has a single winner.</summary>
    private static StateBatch? Next(ref ReadOnlySpan<StateBatch> left, ref ReadOnlySpan<StateBatch> right, long from)
    {
        var (first, second) = (Head(ref left, from), Head(ref right, from));
        if (first is not { } one || second is not { } other)
        {
            return first ?? second;
        }

        if (one.FirstOffset == other.FirstOffset)
        {
            return (Rank(one) >= Rank(other) ? one : other) with { LastOffset = Math.Min(one.LastOffset, other.LastOffset) };
        }

        var (earlier, later) = one.FirstOffset < other.FirstOffset ? (one, other) : (other, one);
        return earlier with { LastOffset = Math.Min(earlier.LastOffset, later.FirstOffset - 1) };
    }

    /// <summary>Drops the batches that end below an offset or are empty, and returns the rest of the next one.</summary>
    private static StateBatch? Head(ref ReadOnlySpan<StateBatch> batches, long from)
    {
        while (batches is [var passed, ..] && passed.LastOffset < Math.Max(from, passed.FirstOffset))
        {
            batches = batches[1..];
        }

        return batches is [var head, ..] ? head with { FirstOffset = Math.Max(head.FirstOffset, from) } : null;
    }

    private static bool IsOrdered(ReadOnlySpan<StateBatch> batches)
    {
        for (int i = 1; i < batches.Length; i++)
        {
            if (batches[i].FirstOffset <= Math.Max(batches[i - 1].FirstOffset, batches[i - 1].LastOffset))
            {
                return false;
            }
        }

        return true;
    }

    private static int Rank(StateBatch batch) => (batch.DeliveryCount * 256) + batch.DeliveryState;
}
