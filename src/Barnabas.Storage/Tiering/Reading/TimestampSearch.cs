using Barnabas.Memory;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Legacy;
using Barnabas.Protocol.Records.Walking;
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

    public async ValueTask<TimestampOffset> RunAsync(RemoteLog log, EpochHistory history, long offset, long endOffset)
    {
        for (int step = 0; offset < endOffset; step++)
        {
            await context.StepAsync(step, access).ConfigureAwait(false);

            // To skip what is unknown would answer with a later record, and its reader would miss the ones before.
            RemoteRange range = log.Find(offset, history) ?? throw new ObjectStoreException(
                StoreFault.Unavailable, $"No known remote segment has offset {offset}, so a search by time cannot pass it.");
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

    private async Task<(long Offset, long Timestamp)?> InSegmentAsync(RemoteSegment segment, long from, long to)
    {
        SegmentObjects objects = await context.OpenAsync(segment, access).ConfigureAwait(false);
        var reader = new SegmentReader(context, segment, objects, access, MemoryOwners.Node);
        BatchPlace place = await IndexedPlaceAsync(reader, from).ConfigureAwait(false)
            ?? await reader.SeekAsync(from).ConfigureAwait(false);
        for (int step = 0; !reader.IsEnd(place) && place.PreviousOffset + 1 < to; step++)
        {
            await context.StepAsync(step, access).ConfigureAwait(false);
            using BatchRun run = await reader.ReadAsync(place, ScanBytes).ConfigureAwait(false);
            while (place != run.End)
            {
                BatchFrame batch = run.FrameAt(place);
                Memory<byte> bytes = run.From(place)[..(int)batch.Size];
                if (batch.MaxTimestamp >= timestamp
                    && await InBatchAsync(objects.Log.Key, bytes, batch, from).ConfigureAwait(false) is { } found)
                {
                    return found.Offset < to ? found : null;
                }

                place = place.After(batch);
            }
        }

        return null;
    }

    /// <summary>
    /// An entry of the time index names the batch that was the first to reach its timestamp. Returns the place of such a batch
    /// whose timestamp is too low, if it lies ahead. An entry counts only if the batch has that timestamp.
    /// </summary>
    private async Task<BatchPlace?> IndexedPlaceAsync(SegmentReader reader, long from)
    {
        CachedObject index = reader.Objects.TimeIndex;
        long slot = await reader.LastEntryBelowAsync(index, TimeIndex.EntrySize, timestamp).ConfigureAwait(false);
        for (long back = 1; slot >= 0; slot -= back, back *= 2)
        {
            (long time, int relative) = await reader.EntryAsync(index, TimeIndex.EntrySize, (int)slot).ConfigureAwait(false);
            long offset = reader.Segment.StartOffset + relative;
            if (offset <= from)
            {
                return null;
            }

            if (time >= timestamp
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

    private async Task<(long Offset, long Timestamp)?> InBatchAsync(
        string key, ReadOnlyMemory<byte> bytes, BatchFrame batch, long from)
    {
        try
        {
            return await context.Decoding.Run(() => batch.IsLegacy ? InMessages(bytes, from) : InRecords(bytes, from))
                .ConfigureAwait(false);
        }
        catch (InvalidRecordsException failure)
        {
            string reason = $"the batch at offset {batch.BaseOffset} is invalid ({failure.Message})";
            throw context.Segments.Unreadable(key, reason, failure);
        }
    }

    private (long Offset, long Timestamp)? InRecords(ReadOnlyMemory<byte> batch, long from)
    {
        foreach (Record record in new RecordWalk(batch, new WalkOptions(BatchOpener.MaxBytes)))
        {
            if (record.Timestamp >= timestamp && record.Offset >= from)
            {
                return (record.Offset, record.Timestamp);
            }
        }

        return null;
    }

    private (long Offset, long Timestamp)? InMessages(ReadOnlyMemory<byte> messages, long from)
    {
        using var set = new LegacyMessageSet(messages, BatchOpener.MaxBytes);
        while (set.MoveNext())
        {
            if (set.Current.Timestamp >= timestamp && set.Current.Offset >= from)
            {
                return (set.Current.Offset, set.Current.Timestamp);
            }
        }

        return null;
    }
}
