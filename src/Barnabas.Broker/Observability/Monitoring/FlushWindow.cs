namespace Barnabas.Broker.Monitoring;

/// <summary>The last minute of one directory's flushes, in slices. Tells a lasting problem from a burst. Immutable.</summary>
internal sealed class FlushWindow
{
    public const int SliceSeconds = 5;

    private const int MaxSlices = 12;

    /// <summary>Half a minute, which is longer than the first writes to a new topic take.</summary>
    private const int SlowSlicesOfProblem = 6;

    /// <summary>The figures are means of so many slices, and a problem ends after so many that are not slow.</summary>
    private const int RecentSlices = 3;

    private readonly FlushFigures _totals;

    /// <summary>The oldest first.</summary>
    private readonly FlushFigures[] _slices;

    /// <param name="totals">The directory's totals at the beginning of the first slice.</param>
    public FlushWindow(FlushFigures totals)
        : this(totals, [])
    {
    }

    private FlushWindow(FlushFigures totals, FlushFigures[] slices)
    {
        _totals = totals;
        _slices = slices;
    }

    /// <summary>The figures of the latest slow slices if the disk has been too slow for long, and still is. Otherwise null.</summary>
    public FlushFigures? Problem =>
        _slices.Count(IsTooSlow) >= SlowSlicesOfProblem && _slices.TakeLast(RecentSlices).Any(IsTooSlow)
            ? SumOfRecent(_slices.Where(IsTooSlow))
            : null;

    /// <summary>How long ago the oldest slow slice began.</summary>
    public TimeSpan SlowFor => Sum(_slices.SkipWhile(static slice => !slice.IsTooSlow)).Elapsed;

    /// <summary>The figures of the latest slices with writes, so that a pause does not hide them. Without writes, of the latest slices.</summary>
    public FlushFigures Latest
    {
        get
        {
            FlushFigures written = SumOfRecent(_slices.Where(static slice => slice.Flushes > 0));
            return written.Flushes > 0 ? written : SumOfRecent(_slices);
        }
    }

    /// <summary>Returns the window with one more slice, which ends at these totals.</summary>
    public FlushWindow Until(FlushFigures totals) => new(totals, [.. _slices.TakeLast(MaxSlices - 1), totals - _totals]);

    private static bool IsTooSlow(FlushFigures slice) => slice.IsTooSlow;

    private static FlushFigures SumOfRecent(IEnumerable<FlushFigures> slices) => Sum(slices.TakeLast(RecentSlices));

    private static FlushFigures Sum(IEnumerable<FlushFigures> slices) =>
        slices.Aggregate(default(FlushFigures), static (sum, slice) => sum + slice);
}
