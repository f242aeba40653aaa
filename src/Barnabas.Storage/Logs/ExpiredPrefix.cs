using Barnabas.Storage.Configuration;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Logs;

/// <summary>
/// Finds the expired batches at the start of a log whose first segment has not expired as a whole. Reads the disk without a
/// lock, so only a leader may ask, whose committed records do not change. For the maintenance loop.
/// </summary>
internal sealed class ExpiredPrefix(LogState state)
{
    private const int HeaderBuffer = 4096;

    /// <summary>The batch at the log start, so that the check of an idle log reads nothing.</summary>
    private (long Start, int Truncations, long Timestamp)? _first;

    /// <summary>Returns the offset after those batches. Null if there are none, or if they may wait for a later check.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public long? FindEnd(LogConfig config, long now)
    {
        long start = state.LogStartOffset;
        long stable = state.LastStableOffset;
        if (!config.ExpiresByAge || start >= stable || start < state.LocalStart || now <= config.RetentionMs)
        {
            return null;
        }

        SegmentSet segments = state.Segments;
        int index = Math.Max(segments.Floor(start), 0);
        long end = index + 1 < segments.Count ? segments[index + 1].BaseOffset : long.MaxValue;
        long keptFrom = now - config.RetentionMs;

        // A note does not say which records of its segment were late, so it keeps them all.
        if (segments[index].Unchecked is not null || state.Arrivals.ForRetention.TimeBelow(end) >= keptFrom)
        {
            return null;
        }

        return FirstTimestamp(segments[index], start) is >= 0 and long first && keptFrom - first > config.ExpiryGraceMs
            && EndOfExpired(segments[index], start, keptFrom) is { } found
                ? Math.Min(found, stable)
                : null;
    }

    /// <summary>Leaves a closed file closed, because the first check reads every log.</summary>
    private long? FirstTimestamp(LogSegment segment, long start)
    {
        int truncations = state.Truncations;
        if (_first is { } known && (known.Start, known.Truncations) == (start, truncations))
        {
            return known.Timestamp;
        }

        bool wasOpen = segment.Log.IsOpen;
        if (!segment.Log.TryAcquire(out IDiskFile file))
        {
            return null;
        }

        try
        {
            bool isFound = segment.TryFind(start, file, segment.Size, out SegmentPosition batch);
            _first = (start, truncations, isFound ? batch.MaxTimestamp : TimeIndex.NoTimestamp);
            return _first.Value.Timestamp;
        }
        finally
        {
            segment.Log.Release();
            if (!wasOpen)
            {
                segment.CloseUnused();
            }
        }
    }

    /// <summary>Takes the lower of two batches' offsets, because no checksum covers an offset.</summary>
    private static long? EndOfExpired(LogSegment segment, long start, long keptFrom)
    {
        if (!segment.Log.TryAcquire(out IDiskFile file))
        {
            return null;
        }

        try
        {
            long indexed = segment.TimeIndex.Lookup(keptFrom - 1).Offset;
            Span<byte> buffer = stackalloc byte[HeaderBuffer];
            var reader = new BatchFrameReader(file, segment.OffsetIndex.Lookup(Math.Max(indexed, start)).Position, segment.Size, buffer);
            long end = start;
            while (reader.MoveNext())
            {
                BatchFrame frame = reader.Current;
                if (frame.LastOffset >= start && (frame.MaxTimestamp < 0 || frame.MaxTimestamp >= keptFrom))
                {
                    return Math.Min(end, frame.BaseOffset);
                }

                end = frame.LastOffset + 1;
            }

            return null;
        }
        finally
        {
            segment.Log.Release();
        }
    }
}
