using System.Runtime.CompilerServices;
using Barnabas.Memory;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;
using Barnabas.Storage.Tiering.Cache;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Storage.Tiering.Reading;

/// <summary>
/// Finds the first remote record with the largest timestamp. A segment's timestamp in the catalog is only an upper bound:
/// its record may lie outside the range or in another history, or it may be the time of the file. Thread-safe.
/// </summary>
internal sealed class LargestTimestampSearch(ReadContext context)
{
    private const int ScanBytes = 256 << 10;

    /// <summary>
    /// The last scan of each segment, for as long as the catalog has it. A scan may have to download a whole segment, so
    /// it is not repeated, and a retry continues it after a timeout.
    /// </summary>
    private readonly ConditionalWeakTable<RemoteSegment, Scan> _scans = [];

    public async ValueTask<TimestampOffset> RunAsync(
        RemoteLog log, EpochHistory history, long minTimestamp, long offset, long endOffset, CacheAccess access)
    {
        List<Part> parts = [];
        int step = 0;
        while (offset < endOffset)
        {
            await context.StepAsync(step++, access).ConfigureAwait(false);
            RemoteRange range = TimestampSearch.RangeAt(log, history, offset);
            if (range.Segment.MaxTimestampMs >= minTimestamp)
            {
                parts.Add(new Part(range.Segment, offset, Math.Min(range.End, endOffset)));
            }

            offset = range.End;
        }

        var best = new TimedRecord(endOffset, minTimestamp);
        foreach (Part part in parts.OrderByDescending(static part => part.Segment.MaxTimestampMs))
        {
            if (!new TimedRecord(part.From, part.Segment.MaxTimestampMs).Beats(best))
            {
                break;
            }

            await context.StepAsync(step++, access).ConfigureAwait(false);
            TimedRecord found = await InPartAsync(part, access).ConfigureAwait(false);
            best = found.Beats(best) ? found : best;
        }

        return best.Offset == endOffset
            ? TimestampOffset.None
            : new TimestampOffset(ErrorCode.None, best.Offset, best.Timestamp, history.EpochOf(best.Offset));
    }

    private async ValueTask<TimedRecord> InPartAsync(Part part, CacheAccess access)
    {
        Scan? scan = _scans.TryGetValue(part.Segment, out Scan? last) && last.Part == part ? last : null;
        if (scan is { Next: null })
        {
            return scan.Best;
        }

        SegmentObjects objects = await context.OpenAsync(part.Segment, access).ConfigureAwait(false);
        var reader = new SegmentReader(context, part.Segment, objects, access, MemoryOwners.Node);
        scan ??= new Scan(part, await StartAsync(reader, part).ConfigureAwait(false), TimedRecord.None);
        for (int step = 0; scan.Next is { } place && !reader.IsEnd(place) && place.PreviousOffset + 1 < part.To; step++)
        {
            _scans.AddOrUpdate(part.Segment, scan);
            await context.StepAsync(step, access).ConfigureAwait(false);
            using BatchRun run = await reader.ReadAsync(place, ScanBytes).ConfigureAwait(false);
            TimedRecord best = await InRunAsync(reader, run, part, scan.Best).ConfigureAwait(false);
            scan = new Scan(part, best.Timestamp < part.Segment.MaxTimestampMs ? run.End : null, best);
        }

        _scans.AddOrUpdate(part.Segment, scan with { Next = null });
        return scan.Best;
    }

    /// <summary>Returns a place before which the wanted record cannot lie, or null if the segment has no timestamps.</summary>
    private async Task<BatchPlace?> StartAsync(SegmentReader reader, Part part)
    {
        if (reader.Objects.TimeIndex.Length == 0 && !reader.IsEnd(reader.First))
        {
            // A closed segment has its largest timestamp in the index. The first batch confirms that there is none.
            using BatchRun run = await reader.ReadAsync(reader.First, 0).ConfigureAwait(false);
            if (run.FrameAt(run.Start).MaxTimestamp <= TimeIndex.NoTimestamp)
            {
                return null;
            }
        }

        if (await TimeIndexLookup.LastPlaceAsync(reader, part.From, (_, offset) => offset < part.To).ConfigureAwait(false) is { } place)
        {
            // The record with the batch's timestamp may lie outside the part, or compaction may have removed it.
            using BatchRun run = await reader.ReadAsync(place, 0).ConfigureAwait(false);
            TimedRecord found = await InRunAsync(reader, run, part, TimedRecord.None).ConfigureAwait(false);
            if (found.Timestamp == run.FrameAt(place).MaxTimestamp)
            {
                return place;
            }
        }

        return await reader.SeekAsync(part.From).ConfigureAwait(false);
    }

    /// <summary>Begins with the largest timestamp in the headers, so that it usually decodes one batch at most.</summary>
    private async Task<TimedRecord> InRunAsync(SegmentReader reader, BatchRun run, Part part, TimedRecord best)
    {
        List<(BatchPlace Place, long Timestamp)> batches = [];
        for (BatchPlace place = run.Start; place != run.End && place.PreviousOffset + 1 < part.To;)
        {
            BatchFrame batch = run.FrameAt(place);
            batches.Add((place, batch.MaxTimestamp));
            place = place.After(batch);
        }

        foreach ((BatchPlace place, long timestamp) in batches.OrderByDescending(static batch => batch.Timestamp))
        {
            if (!new TimedRecord(place.PreviousOffset + 1, timestamp).Beats(best))
            {
                break;
            }

            await TimedRecords.FindAsync(context, reader.Objects.Log.Key, run, place, record =>
            {
                best = record.Offset >= part.From && record.Offset < part.To && record.Beats(best) ? record : best;
                return false;
            }).ConfigureAwait(false);
        }

        return best;
    }

    /// <summary>The offsets of a segment that count. The end is exclusive.</summary>
    private readonly record struct Part(RemoteSegment Segment, long From, long To);

    /// <summary>The best record so far, and the next batch to look at, which is null at the end.</summary>
    private sealed record Scan(Part Part, BatchPlace? Next, TimedRecord Best);
}
