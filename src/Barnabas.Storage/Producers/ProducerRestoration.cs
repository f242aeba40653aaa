using Barnabas.Protocol.Records;
using Barnabas.Storage.Context;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Producers;

/// <summary>
/// Restores the producer state of a log as of an offset, from the latest snapshot at or below that offset and the batches after the snapshot. Stateless.
/// </summary>
internal static class ProducerRestoration
{
    public static void Restore(
        ProducerStateManager producers,
        ProducerSnapshots snapshots,
        ReadOnlySpan<LogSegment> segments,
        long start,
        long end,
        StorageContext context,
        ScanBuffer? buffer = null)
    {
        snapshots.LoadLatest(producers, start, end);
        Replay(producers, segments, end, buffer);
        producers.EndReplay(context.Now);
    }

    /// <summary>Applies the batches from the end offset of the state up to <paramref name="end"/>.</summary>
    public static void Replay(ProducerStateManager producers, ReadOnlySpan<LogSegment> segments, long end, ScanBuffer? buffer = null)
    {
        int first = segments.Length - 1;
        while (first > 0 && segments[first].BaseOffset > producers.MapEndOffset)
        {
            first--;
        }

        for (int i = first; i < segments.Length && segments[i].BaseOffset < end && producers.MapEndOffset < end; i++)
        {
            Replay(segments[i], producers, end, buffer ??= new ScanBuffer());
        }

        producers.AdvanceMapEndOffset(end);
    }

    private static void Replay(LogSegment segment, ProducerStateManager producers, long end, ScanBuffer buffer)
    {
        using SegmentFile.Use log = segment.Log.Open();
        if (!segment.TryFind(producers.MapEndOffset, log.File, segment.Size, out SegmentPosition found))
        {
            return;
        }

        var scanner = new SegmentScanner(log.File, found.Position, segment.Size, buffer);
        while (scanner.MoveNext() && scanner.Frame.BaseOffset < end)
        {
            if (scanner.Frame.Magic == RecordBatchHeader.CurrentMagic)
            {
                producers.Apply(scanner.Batch, out _);
            }
        }
    }
}
