using Barnabas.Memory;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;
using Barnabas.Storage.Tiering.Cache;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Storage.Tiering.Reading;

/// <summary>One search for the first remote record with at least a timestamp.</summary>
internal sealed class TimestampSearch(ReadContext context, long timestamp, CacheAccess access)
{
    private const int ScanBytes = 64 << 10;

    /// <summary>Fails at a gap. To skip it would answer with a later record, whose reader would miss the ones before.</summary>
    public static RemoteRange RangeAt(RemoteLog log, EpochHistory history, long offset) =>
        log.Find(offset, history) ?? throw new ObjectStoreException(
            StoreFault.Unavailable, $"No known remote segment has offset {offset}, so a search by time cannot pass it.");

    public async ValueTask<TimestampOffset> RunAsync(RemoteLog log, EpochHistory history, long offset, long endOffset)
    {
        for (int step = 0; offset < endOffset; step++)
        {
            await context.StepAsync(step, access).ConfigureAwait(false);
            RemoteRange range = RangeAt(log, history, offset);
            long end = Math.Min(range.End, endOffset);
            if (range.Segment.MaxTimestampMs >= timestamp
                && await InSegmentAsync(range.Segment, offset, end).ConfigureAwait(false) is var (found, time))
            {
                return new TimestampOffset(ErrorCode.None, found, time, history.EpochOf(found));
            }

            offset = range.End;
        }

        return TimestampOffset.None;
    }

    private async Task<TimedRecord?> InSegmentAsync(RemoteSegment segment, long from, long to)
    {
        SegmentObjects objects = await context.OpenAsync(segment, access).ConfigureAwait(false);
        var reader = new SegmentReader(context, segment, objects, access, MemoryOwners.Node);
        BatchPlace place = await TimeIndexLookup.LastPlaceAsync(reader, from, (time, _) => time < timestamp).ConfigureAwait(false)
            ?? await reader.SeekAsync(from).ConfigureAwait(false);
        for (int step = 0; !reader.IsEnd(place) && place.PreviousOffset + 1 < to; step++)
        {
            await context.StepAsync(step, access).ConfigureAwait(false);
            using BatchRun run = await reader.ReadAsync(place, ScanBytes).ConfigureAwait(false);
            while (place != run.End)
            {
                BatchFrame batch = run.FrameAt(place);
                if (batch.MaxTimestamp >= timestamp
                    && await TimedRecords.FindAsync(context, objects.Log.Key, run, place, IsWanted).ConfigureAwait(false) is { } found)
                {
                    return found.Offset < to ? found : null;
                }

                place = place.After(batch);
            }
        }

        return null;

        bool IsWanted(TimedRecord record) => record.Timestamp >= timestamp && record.Offset >= from;
    }
}
