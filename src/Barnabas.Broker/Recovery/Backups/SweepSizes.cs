using Barnabas.Memory;

namespace Barnabas.Broker.Backups;

/// <summary>The sizes by which a sweep works. A simulation scales them down with its records. Immutable.</summary>
/// <param name="SmallPackBytes">New packs below this size are joined.</param>
/// <param name="SortedBytes">How many bytes are sorted at once, in memory.</param>
/// <param name="IndexRanges">An index ends after this many ranges. One with less than half of them is joined with its neighbours.</param>
internal sealed record SweepSizes(int SmallPackBytes, long SortedBytes, int IndexRanges)
{
    private const int MaxSortedBytes = 32 << 20;

    /// <summary>An <see cref="IndexSummary"/> has an entry for each log, and so stays much smaller than its index.</summary>
    private const int RangesPerLog = 64;

    public static SweepSizes For(RestorePoint point) => new(
        PackWriter.SmallPackBytes,
        Math.Clamp(MemoryBudget.HeapOfProcess / 16, PackWriter.PackBytes, MaxSortedBytes),
        Math.Clamp(RangesPerLog * point.Logs.Count, 20_000, 200_000));
}
