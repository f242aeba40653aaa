using System.Runtime.CompilerServices;

namespace Barnabas.Storage.Segments;

/// <summary>
/// Finds the aborted transactions of a read in one set of segments. An abort may lie any distance behind its records, so the
/// search remembers the bounds of the runs of closed segments that it has passed, and skips them the next time. Thread-safe.
/// </summary>
internal sealed class AbortSearch(ArraySegment<LogSegment> segments)
{
    /// <summary>The runs have 16 segments, 256, and so on.</summary>
    private const int BitsPerLevel = 4;

    private const int Levels = 4;

    /// <summary>The known bounds by level and number of the run. A racing search can only write the same value.</summary>
    private readonly StrongBox<AbortBounds>?[][] _runs = [.. Enumerable.Range(1, Levels)
        .Select(level => new StrongBox<AbortBounds>?[(segments.Count - 1) >> (level * BitsPerLevel)])];

    /// <summary>Adds the transactions that affect a read of [fetchOffset, upperBound), from a segment on.</summary>
    /// <returns>The number of segments and runs that it looked at.</returns>
    public int Collect(int first, long fetchOffset, long upperBound, List<AbortedTransaction> into)
    {
        int steps = 0;
        bool isComplete = false;
        for (int next = first; next < segments.Count && !isComplete; steps++)
        {
            (int length, AbortBounds bounds) = LongestMiss(next, upperBound);
            isComplete = length > 0 ? bounds.Ends(upperBound) : segments[next].TransactionIndex.Collect(fetchOffset, upperBound, into);
            next += Math.Max(length, 1);
            NoteRunsBefore(next);
        }

        return steps;
    }

    /// <summary>The longest known run that starts at a segment and can be skipped; its length is 0 if there is none.</summary>
    private (int Length, AbortBounds Bounds) LongestMiss(int first, long upperBound)
    {
        for (int level = Levels; level > 0; level--)
        {
            int length = 1 << (level * BitsPerLevel);
            if (first % length == 0 && BoundsOf(level, first / length) is { } bounds && bounds.Misses(upperBound))
            {
                return (length, bounds);
            }
        }

        return default;
    }

    /// <summary>Sums up the runs that end before a segment, if all their parts are known. No run has the active segment.</summary>
    private void NoteRunsBefore(int end)
    {
        for (int level = 1; level <= Levels && end < segments.Count && end % (1 << (level * BitsPerLevel)) == 0; level++)
        {
            int run = (end >> (level * BitsPerLevel)) - 1;
            if (BoundsOf(level, run) is null && SumOfParts(level, run) is { } bounds)
            {
                Volatile.Write(ref _runs[level - 1][run], new StrongBox<AbortBounds>(bounds));
            }
        }
    }

    private AbortBounds? SumOfParts(int level, int run)
    {
        AbortBounds? sum = AbortBounds.None;
        for (int part = run << BitsPerLevel; part < (run + 1) << BitsPerLevel && sum is { } known; part++)
        {
            sum = BoundsOf(level - 1, part)?.With(known);
        }

        return sum;
    }

    private AbortBounds? BoundsOf(int level, int run)
    {
        if (level == 0)
        {
            return segments[run].TransactionIndex.Bounds;
        }

        return run < _runs[level - 1].Length ? Volatile.Read(ref _runs[level - 1][run])?.Value : null;
    }
}
