using Barnabas.Protocol.History;

namespace Barnabas.Cli.Restoring;

/// <summary>
/// Tells the records that were appended before a time from the others. Producers choose their timestamps, so these decide only
/// within each partition's <see cref="AppendWindow"/>, and an early one proves nothing unless the leader confirms it. Owned by one task.
/// </summary>
internal sealed class TimeCut(long timeMs, IEnumerable<AppendWindow> windows)
{
    private readonly Cut[] _cuts = [.. windows.Select(static window => new Cut(window))];

    public long TimeMs => timeMs;

    /// <summary>The user's decision on the uncertain records. Without one, they count as before the time.</summary>
    public bool? AreUncertainAfter { get; set; }

    /// <summary>After a pass, whether the timestamps around the time are known to differ from the times of appending.</summary>
    public bool HasMisleadingTimestamps => Array.Exists(_cuts, static cut => cut.IsMisleading);

    public static TimeCut At(long[] offsets) => new(long.MaxValue, offsets.Select(static offset => new AppendWindow(offset, offset)));

    /// <summary>Each partition's records must come in order.</summary>
    public bool IsAfter(KeyedRecord record)
    {
        Cut cut = _cuts[record.Partition];
        if (record.Offset >= cut.Window.Earliest && record.Offset < cut.Window.Latest && cut.Trust(record) && record.Timestamp >= timeMs)
        {
            cut.Latest = Math.Min(cut.Latest, record.Offset);
        }

        long gapEnd = Math.Min(record.Offset, cut.Latest);
        if (record.GapStart is { } gapStart && Math.Max(gapStart, cut.Window.Saved) < gapEnd)
        {
            cut.LastMissing = Math.Max(cut.LastMissing, gapEnd - 1);
        }

        return record.Offset >= cut.Latest || (AreUncertainAfter == true && cut.IsUncertain(record));
    }

    /// <summary>Whether a record may lie on either side, and the user has not decided. Call <see cref="IsAfter"/> first.</summary>
    public bool IsUndecided(KeyedRecord record) => AreUncertainAfter is null && _cuts[record.Partition].IsUncertain(record);

    /// <summary>
    /// Returns the last removed offset that may have been written before the time, or -1. Those before the last restore point do not
    /// count, because the point has the records that replaced them.
    /// </summary>
    public long LastMissing(int partition) => _cuts[partition].LastMissing;

    private sealed class Cut(AppendWindow window)
    {
        private long _lastSeen = -1;
        private long _newestMs = window.FromMs;

        public AppendWindow Window => window;

        /// <summary>The first record after the time lowers it.</summary>
        public long Latest { get; set; } = window.Latest;

        public long LastMissing { get; set; } = -1;

        public bool IsMisleading { get; private set; } = window.Span is { IsAccurate: false };

        public bool IsUncertain(KeyedRecord record) =>
            record.Offset >= window.Earliest && record.Offset < Latest && !record.HasAppendTime && window.Span is not { IsAccurate: true };

        /// <summary>Weighs a record of the window, and returns whether it was appended no earlier than its timestamp says.</summary>
        public bool Trust(KeyedRecord record)
        {
            if (record.HasAppendTime || window.Span is not null)
            {
                return record.HasAppendTime || window.Span is { HasFutureTimestamps: false };
            }

            // An ordinary producer's timestamps lie between the two restore points, and rise with the offsets.
            bool isFuture = record.Timestamp - AppendSpan.MaxSkewMs > window.ToMs;
            if (record.Offset > _lastSeen)
            {
                _lastSeen = record.Offset;
                IsMisleading |= isFuture || record.Timestamp < _newestMs - AppendSpan.MaxSkewMs;
                _newestMs = Math.Max(_newestMs, record.Timestamp);
            }

            return !isFuture;
        }
    }
}
