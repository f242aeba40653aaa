using Barnabas.Storage.Segments;
using Barnabas.Storage.Tiering.Cache;

namespace Barnabas.Storage.Tiering.Reading;

/// <summary>Proposes where a search by time starts in a remote segment. Stateless.</summary>
internal static class TimeIndexLookup
{
    /// <summary>
    /// An entry of the time index names the batch that was the first to reach its timestamp. Returns the place of a late one
    /// after <paramref name="from"/> whose timestamp and offset are low enough. An entry counts only if the batch agrees.
    /// </summary>
    public static async Task<BatchPlace?> LastPlaceAsync(SegmentReader reader, long from, Func<long, long, bool> isLowEnough)
    {
        CachedObject index = reader.Objects.TimeIndex;
        long start = reader.Segment.StartOffset;
        long slot = await reader.LastEntryAsync(index, TimeIndex.EntrySize, entry => isLowEnough(entry.Key, start + entry.Value))
            .ConfigureAwait(false);
        for (long back = 1; slot >= 0; slot -= back, back *= 2)
        {
            (long time, int relative) = await reader.EntryAsync(index, TimeIndex.EntrySize, (int)slot).ConfigureAwait(false);
            long offset = start + relative;
            if (offset <= from)
            {
                return null;
            }

            if (!isLowEnough(time, offset)
                || offset > reader.Segment.EndOffset
                || !await IsBeforeNextAsync(reader, slot, relative).ConfigureAwait(false))
            {
                continue;
            }

            BatchPlace place = await reader.SeekAsync(offset).ConfigureAwait(false);
            using BatchRun? run = reader.IsEnd(place) ? null : await reader.ReadAsync(place, 0).ConfigureAwait(false);
            if (run?.FrameAt(place).MaxTimestamp == time)
            {
                return place;
            }
        }

        return null;
    }

    /// <summary>A later batch may have the same timestamp, so a damaged offset could pass the other check.</summary>
    private static async Task<bool> IsBeforeNextAsync(SegmentReader reader, long slot, int relativeOffset)
    {
        CachedObject index = reader.Objects.TimeIndex;
        return slot + 1 < index.Length / TimeIndex.EntrySize
            && relativeOffset <= (await reader.EntryAsync(index, TimeIndex.EntrySize, (int)slot + 1).ConfigureAwait(false)).Value;
    }
}
