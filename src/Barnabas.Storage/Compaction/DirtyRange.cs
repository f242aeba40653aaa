using Barnabas.Storage.Configuration;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Compaction;

/// <summary>The part of a log that can be compacted but has not been yet, and how urgent that is. Immutable.</summary>
/// <param name="Start">Below this offset each key has at most one record.</param>
/// <param name="End">Compaction stops before this offset, because of the active segment, an open transaction, or records
/// younger than <c>min.compaction.lag.ms</c>.</param>
/// <param name="CleanBytes">Total size of the segments below the range.</param>
/// <param name="DirtyBytes">Total size of the segments in the range.</param>
/// <param name="IsOverdue">Whether anything in the range is older than <c>max.compaction.lag.ms</c>.</param>
internal readonly record struct DirtyRange(long Start, long End, long CleanBytes, long DirtyBytes, bool IsOverdue)
{
    /// <summary>
    /// The value of <see cref="Logs.LogState.Truncations"/> when the range was computed. If it has changed since, the range is out of date.
    /// </summary>
    public int Truncations { get; init; }

    public double Ratio => DirtyBytes == 0 ? 0 : (double)DirtyBytes / (CleanBytes + DirtyBytes);

    public static DirtyRange Of(SegmentSet segments, LogConfig config, long cleanedUpTo, long logStartOffset, long lastStableOffset, long now)
    {
        long start = Math.Max(cleanedUpTo, logStartOffset);
        long end = segments.First.BaseOffset;
        long clean = 0;
        long dirty = 0;
        bool overdue = false;
        for (int i = 0; i + 1 < segments.Count; i++)
        {
            LogSegment segment = segments[i];
            long next = segments[i + 1].BaseOffset;
            bool isClean = next <= start;
            if (next > lastStableOffset || (!isClean && config.MinCompactionLagMs > 0 && segment.LargestTimestamp > now - config.MinCompactionLagMs))
            {
                break;
            }

            end = next;
            if (isClean)
            {
                clean += segment.Size;
                continue;
            }

            dirty += segment.Size;
            overdue |= (segment.FirstBatchTimestamp() is > 0 and long first && now - first > config.MaxCompactionLagMs)
                || segment.HasReachedCompactionLag(now, config);
        }

        return new DirtyRange(start, Math.Max(start, end), clean, dirty, overdue);
    }

    public bool IsWorthwhile(LogConfig config) => DirtyBytes > 0 && (IsOverdue || Ratio > config.MinCleanableDirtyRatio);
}
