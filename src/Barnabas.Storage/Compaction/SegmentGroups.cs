using Barnabas.Storage.Configuration;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Compaction;

/// <summary>
/// Decides which segments compaction merges: neighbours that fit into one segment together, judged by their sizes before the compaction.
/// Appends wait for the swap of a group, so its length is limited, and later runs merge the results. Stateless.
/// </summary>
internal static class SegmentGroups
{
    /// <summary>Groups the closed segments that start below <paramref name="end"/>, in order.</summary>
    public static List<LogSegment[]> Of(SegmentSet segments, long end, LogConfig config, ArrivalTimes arrivals)
    {
        var groups = new List<LogSegment[]>();
        var group = new List<LogSegment>();
        long bytes = 0;
        long indexBytes = 0;
        long? periodOfGroup = null;
        for (int i = 0; i + 1 < segments.Count && segments[i].BaseOffset < end; i++)
        {
            LogSegment segment = segments[i];
            long largestIndex = Math.Max(segment.OffsetIndex.File.Length, segment.TimeIndex.File.Length);
            long? period = PeriodOf(segment, arrivals.TimeBelow(segments[i + 1].BaseOffset), config);

            // An empty segment has no offsets to hold. Otherwise one would stay for every 2^31 offsets, and be rewritten in each run.
            if (group.Count > 0
                && (group.Count == SegmentRenames.MaxSegmentsInStep
                    || (period is not null && periodOfGroup is not null && period != periodOfGroup)
                    || bytes + segment.Size > config.SegmentBytes
                    || indexBytes + largestIndex > config.SegmentIndexBytes
                    || (segment.Size > 0 && !group[0].CanHold(segments[i + 1].BaseOffset - 1))))
            {
                groups.Add([.. group]);
                group.Clear();
                bytes = indexBytes = 0;
                periodOfGroup = null;
            }

            periodOfGroup ??= period;
            group.Add(segment);
            bytes += segment.Size;
            indexBytes += largestIndex;
        }

        if (group.Count > 0)
        {
            groups.Add([.. group]);
        }

        return groups;
    }

    /// <summary>
    /// A merged segment expires with its last part, so only segments of one period are merged. The periods are fixed, or each run
    /// would add a later segment. Null if the segment has nothing that expires.
    /// </summary>
    private static long? PeriodOf(LogSegment segment, long arrivedMs, LogConfig config) => config.ExpiresByAge && segment.Size > 0
        ? Math.Max(segment.LargestTimestamp, arrivedMs) / Math.Max(config.WholeSegmentSpanMs / 2, 1)
        : null;
}
