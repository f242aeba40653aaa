using System.Buffers.Binary;
using Barnabas.Storage.Segments;
using Barnabas.Storage.Tiering.Cache;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Storage.Tiering.Reading;

/// <summary>
/// Reads the batches of one remote segment, for one read or search. Every batch is checked each time that it is read, so
/// damage shows whether it happened in the store, on the way or in the cache. An index only proposes where to start.
/// Null is a cache miss, which only an access gets that may not wait.
/// </summary>
internal sealed class SegmentReader(
    ReadContext context, RemoteSegment segment, SegmentObjects objects, CacheAccess access, string owner)
{
    /// <summary>Kafka's default is an index entry every 4 KiB.</summary>
    private const int SeekBytes = 16 << 10;

    private readonly byte[] _scratch = new byte[BatchFrame.HeaderSize];

    public RemoteSegment Segment => segment;

    public SegmentObjects Objects => objects;

    public BatchPlace First => new(0, segment.StartOffset - 1);

    private CachedObject Log => objects.Log;

    public bool IsEnd(BatchPlace place) => place.Position >= Log.Length;

    /// <summary><see cref="TrySeekAsync"/> for an access that may wait.</summary>
    public async ValueTask<BatchPlace> SeekAsync(long offset) => (await TrySeekAsync(offset).ConfigureAwait(false))!.Value;

    /// <summary><see cref="TryReadAsync"/> for an access that may wait.</summary>
    public async ValueTask<BatchRun> ReadAsync(BatchPlace place, int maxBytes) =>
        (await TryReadAsync(place, maxBytes).ConfigureAwait(false))!;

    /// <summary>Returns the place of the first batch that ends at or after an offset, or the end of the segment.</summary>
    public async ValueTask<BatchPlace?> TrySeekAsync(long offset)
    {
        if (offset <= segment.StartOffset)
        {
            return First;
        }

        if (await IndexedPlaceAsync(offset).ConfigureAwait(false) is not { } place)
        {
            return null;
        }

        for (int step = 0; !IsEnd(place); step++)
        {
            await context.StepAsync(step, access).ConfigureAwait(false);
            using BatchRun? run = await TryReadAsync(place, SeekBytes).ConfigureAwait(false);
            if (run is null)
            {
                return null;
            }

            while (place != run.End)
            {
                BatchFrame batch = run.FrameAt(place);
                if (batch.LastOffset >= offset)
                {
                    return place;
                }

                place = place.After(batch);
            }
        }

        return place;
    }

    /// <summary>
    /// Returns the batch at a place and as many more as fit, up to the end of the chunk in which the first one ends.
    /// A batch whose end has yet to be downloaded comes alone.
    /// </summary>
    /// <exception cref="ObjectStoreException">The first batch is damaged, or cannot be downloaded.</exception>
    public async ValueTask<BatchRun?> TryReadAsync(BatchPlace place, int maxBytes)
    {
        if (Lacks(Log, place.Position, BatchFrame.HeaderSize))
        {
            return null;
        }

        for (bool isRepeated = false; ; isRepeated = true)
        {
            long suspect = BatchFrame.HeaderSize;
            try
            {
                BatchFrame first = await FrameAtAsync(place).ConfigureAwait(false);
                suspect += first.Size;
                return await ReadCheckedAsync(place, first, maxBytes).ConfigureAwait(false);
            }
            catch (InvalidDataException damage)
            {
                // The object may be fine, and only the copy damaged.
                if (isRepeated || !context.Reader.Distrust(Log, place.Position, suspect))
                {
                    throw context.Segments.Unreadable(Log.Key, damage.Message, damage);
                }
            }
        }
    }

    /// <summary>Returns the last entry of an index that is low enough, or -1 if there is none.</summary>
    public async ValueTask<int> LastEntryAsync(CachedObject index, int entrySize, Func<(long Key, int Value), bool> isLowEnough)
    {
        int low = -1;
        int high = (index.Length / entrySize) - 1;
        while (low < high)
        {
            int middle = low + ((high - low + 1) / 2);
            if (isLowEnough(await EntryAsync(index, entrySize, middle).ConfigureAwait(false)))
            {
                low = middle;
            }
            else
            {
                high = middle - 1;
            }
        }

        return low;
    }

    /// <summary>An entry of either index: a relative offset and a position, or a timestamp and a relative offset.</summary>
    public async ValueTask<(long Key, int Value)> EntryAsync(CachedObject index, int entrySize, int slot)
    {
        Memory<byte> entry = _scratch.AsMemory(0, entrySize);
        await context.Reader.CopyAsync(index, (long)slot * entrySize, entry, access).ConfigureAwait(false);
        long key = entrySize == OffsetIndex.EntrySize
            ? BinaryPrimitives.ReadInt32BigEndian(_scratch)
            : BinaryPrimitives.ReadInt64BigEndian(_scratch);
        return (key, BinaryPrimitives.ReadInt32BigEndian(_scratch.AsSpan(entrySize - sizeof(int))));
    }

    private static InvalidDataException Damaged(BatchPlace place, string fault) =>
        new($"the batch at position {place.Position} {fault}");

    /// <summary>
    /// Returns the place after an intact batch that ends below the offset. Any such batch will do, so a damaged index costs
    /// only time. After a useless entry the search goes back, twice as far each time.
    /// </summary>
    private async ValueTask<BatchPlace?> IndexedPlaceAsync(long offset)
    {
        CachedObject index = objects.OffsetIndex;
        int middle = ((index.Length / OffsetIndex.EntrySize) - 1) / 2 * OffsetIndex.EntrySize;
        if (index.Length >= OffsetIndex.EntrySize && Lacks(index, middle, OffsetIndex.EntrySize))
        {
            return null;
        }

        long slot = await LastEntryAsync(index, OffsetIndex.EntrySize, entry => entry.Key < offset - segment.StartOffset)
            .ConfigureAwait(false);
        for (long back = 1; slot >= 0; slot -= back, back *= 2)
        {
            (_, int position) = await EntryAsync(index, OffsetIndex.EntrySize, (int)slot).ConfigureAwait(false);
            BatchPlace place = First with { Position = position };
            if (position <= 0 || IsEnd(place))
            {
                continue;
            }

            if (Lacks(Log, position, BatchFrame.HeaderSize))
            {
                return null;
            }

            try
            {
                BatchFrame batch = await FrameAtAsync(place).ConfigureAwait(false);
                if (batch.LastOffset < offset)
                {
                    using BatchRun? run = await ReadCheckedAsync(place, batch, 0).ConfigureAwait(false);
                    return run?.End;
                }
            }
            catch (InvalidDataException)
            {
                // If the segment is damaged and not the index, the scan from an earlier entry reports it.
            }
        }

        return First;
    }

    private async ValueTask<BatchFrame> FrameAtAsync(BatchPlace place)
    {
        Memory<byte> header = _scratch.AsMemory(0, (int)Math.Min(_scratch.Length, Log.Length - place.Position));
        await context.Reader.CopyAsync(Log, place.Position, header, access).ConfigureAwait(false);
        if (!BatchFrame.TryParse(header.Span, out BatchFrame frame) || frame.Size > Log.Length - place.Position)
        {
            throw Damaged(place, "has no valid header");
        }

        return IsInOrder(place, frame) ? frame : throw Damaged(place, $"cannot have offset {frame.BaseOffset}");
    }

    private bool Lacks(CachedObject of, long position, long length) =>
        of.Chunks(position, length).Any(chunk => context.Reader.Cache.Lacks(chunk, access));

    private bool IsInOrder(BatchPlace place, in BatchFrame batch) =>
        batch.BaseOffset > place.PreviousOffset && batch.BaseOffset <= batch.LastOffset && batch.LastOffset <= segment.EndOffset;

    private async ValueTask<BatchRun?> ReadCheckedAsync(BatchPlace place, BatchFrame first, int maxBytes)
    {
        if (Lacks(Log, place.Position, first.Size))
        {
            return null;
        }

        long lastByte = place.Position + first.Size - 1;
        int length = (int)Math.Max(first.Size, Math.Min(maxBytes, Log.EndOfChunk(lastByte) - place.Position));
        bool isInOneChunk = lastByte < Log.EndOfChunk(place.Position);
        if (!isInOneChunk && !context.Reader.Cache.Has(Log.ChunkAt(lastByte).Key))
        {
            // The buffer keeps the start of the batch while the store is awaited, so it is as small as possible.
            length = (int)first.Size;
        }

        LeasedBuffer buffer = await LeasedBuffer.RentAsync(context, owner, length, access).ConfigureAwait(false);
        var run = new BatchRun(context.Reader, buffer, place);
        try
        {
            await (isInOneChunk ? FillFromChunkAsync(run) : context.Reader.CopyAsync(Log, place.Position, run.Bytes, access))
                .ConfigureAwait(false);
            await CheckAsync(run).ConfigureAwait(false);
            return run;
        }
        catch
        {
            run.Dispose();
            throw;
        }
    }

    private async ValueTask FillFromChunkAsync(BatchRun run)
    {
        long position = run.Start.Position;
        CacheEntry chunk = await context.Reader.CopyAndPinAsync(Log, position, run.Bytes, access).ConfigureAwait(false);
        if (chunk.Bytes is null)
        {
            run.KeepFile(chunk, position - Log.StartOfChunk(position));
        }
        else
        {
            context.Reader.Cache.Unpin(chunk);
        }
    }

    /// <summary>
    /// Moves the end of the run over the intact batches. A CRC does not cover the batch's offset. So a batch after a gap
    /// counts only if the next header follows it in order.
    /// </summary>
    private async ValueTask CheckAsync(BatchRun run)
    {
        if (!IsIntact(run, run.Start, out BatchFrame first))
        {
            throw Damaged(run.Start, $"has a wrong CRC (offset {first.BaseOffset})");
        }

        run.End = run.Start.After(first);
        if (first.BaseOffset != run.Start.PreviousOffset + 1 && !IsEnd(run.End))
        {
            await FrameAtAsync(run.End).ConfigureAwait(false);
        }

        while (IsIntact(run, run.End, out BatchFrame batch))
        {
            BatchPlace next = run.End.After(batch);
            bool isAfterGap = batch.BaseOffset != run.End.PreviousOffset + 1;
            if (isAfterGap && !(BatchFrame.TryParse(run.From(next).Span, out BatchFrame following) && IsInOrder(next, following)))
            {
                break;
            }

            run.End = next;
        }
    }

    private bool IsIntact(BatchRun run, BatchPlace place, out BatchFrame batch)
    {
        ReadOnlySpan<byte> bytes = run.From(place).Span;
        return BatchFrame.TryParse(bytes, out batch)
            && batch.Size <= bytes.Length
            && IsInOrder(place, batch)
            && batch.HasValidCrc(bytes[..(int)batch.Size]);
    }
}
