using Barnabas.Storage.Configuration;

namespace Barnabas.Storage.Segments;

/// <summary>
/// Decides which segments retention deletes: always the oldest ones, and only those that are completely below the high watermark. Stateless.
/// </summary>
internal static class SegmentRetention
{
    /// <summary>
    /// Returns how many segments, from the first on, exceed the retention time or size or are completely below the log start offset, and for which reason.
    /// </summary>
    public static (int Count, string Reason) Deletable(
        SegmentSet segments,
        ArrivalTimes arrivals,
        LogConfig config,
        long now,
        long logStartOffset,
        long logEndOffset,
        long highWatermark,
        bool isFull = false,
        int maxCount = int.MaxValue)
    {
        // While a log is uploaded, its leader decides about the retention of both tiers. A full disk cannot wait for that,
        // because the leader expires only closed and committed segments.
        bool delete = config.Expires && !config.IsProvisional && (isFull || config.Tiering is not { IsCopyDisabled: false });

        // Remote records would go with the first segment, and may have later timestamps. The leader expires them first.
        bool hasRemote = config.Tiering is not null && logStartOffset < segments.First.BaseOffset;
        long excess = config.RetentionBytes < 0 ? 0 : TotalSize(segments) - config.RetentionBytes;
        int count = 0;
        string reason = "";
        for (; count < Math.Min(segments.Count, maxCount); count++)
        {
            LogSegment segment = segments[count];
            bool last = count + 1 == segments.Count;
            long upperBound = last ? logEndOffset : segments[count + 1].BaseOffset;
            if (upperBound > highWatermark || (last && segment.Size == 0))
            {
                break;
            }

            bool tooMuch = delete && config.RetentionBytes >= 0 && excess >= segment.Size;
            bool tooOld = delete && !hasRemote && config.RetentionMs >= 0
                && now - Math.Max(segment.LargestTimestamp, arrivals.TimeBelow(upperBound)) > config.RetentionMs;
            bool belowStart = !last && upperBound <= logStartOffset;
            if (!tooMuch && !tooOld && !belowStart)
            {
                break;
            }

            reason = tooOld ? "retention.ms" : tooMuch ? "retention.bytes" : "log start offset";
            excess -= segment.Size;
        }

        return (count, reason);
    }

    /// <summary>
    /// Returns how many closed segments, from the first on, exceed the local retention and end at or below <paramref name="uploadedEnd"/>, and for which
    /// reason. Also tells whether the active segment is the next to exceed it, so that it has to be closed and uploaded.
    /// </summary>
    public static (int Count, string Reason, bool MustRoll) DeletableLocally(
        SegmentSet segments, TieringConfig config, long now, long uploadedEnd, bool isAllCommitted, int maxCount)
    {
        long excess = TotalSize(segments) - config.LocalRetentionBytes;
        string reason = "";
        for (int count = 0; ; count++)
        {
            LogSegment segment = segments[count];
            bool tooMuch = config.LocalRetentionBytes >= 0 && excess >= segment.Size;
            bool tooOld = config.LocalRetentionMs >= 0 && AgeOf(segment, now) > config.LocalRetentionMs;
            if (count + 1 == segments.Count)
            {
                return (count, reason, (tooMuch || tooOld) && segment.Size > 0 && isAllCommitted);
            }

            if (count == maxCount || !(tooMuch || tooOld) || segments[count + 1].BaseOffset > uploadedEnd)
            {
                return (count, reason, false);
            }

            reason = tooOld ? "local.retention.ms" : "local.retention.bytes";
            excess -= segment.Size;
        }
    }

    /// <summary>Whether a timestamp keeps the segment for longer than the hour by which Kafka lets a producer's clock be ahead.</summary>
    public static bool WaitsForFuture(LogSegment segment, long arrivedMs, LogConfig config, long now) =>
        config is { Expires: true, RetentionMs: >= 0 } && segment.Size > 0
        && Math.Max(segment.LargestTimestamp, arrivedMs) - now > TimeSpan.MillisecondsPerHour;

    public static long TotalSize(SegmentSet segments)
    {
        long size = 0;
        foreach (LogSegment segment in segments.All)
        {
            size += segment.Size;
        }

        return size;
    }

    /// <summary>A timestamp in the future must not keep a segment on the disk.</summary>
    private static long AgeOf(LogSegment segment, long now) =>
        segment.LargestTimestamp is var largest && largest <= now ? now - largest : now - segment.LastModified;
}
