using Barnabas.Storage.Tiering.Cache;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Storage.Tiering.Reading;

/// <summary>
/// Remembers where recent reads have ended, so that the next ones need no index, and reads ahead of them. Thread-safe.
/// </summary>
internal sealed class SequentialReads(ReadContext context)
{
    private const int Slots = 4096;
    private const int MaxSegmentsAhead = 16;

    /// <summary>After this many narrow downloads, a reader tries whether the cache can keep a whole chunk for it again.</summary>
    private const int MaxNarrowDownloads = 32;

    /// <summary>Each download costs a request, so a narrow one has at least one part in this many of a chunk.</summary>
    private const int MinPartOfChunk = 16;

    /// <summary>A read that has the same slot as another one replaces it, which costs the other reader a lookup.</summary>
    private readonly ReadEnd?[] _ends = new ReadEnd?[Slots];

    /// <summary>Returns the end of a recent read whose next offset is this one.</summary>
    public ReadEnd? Find(RemotePartition partition, long offset) =>
        _ends[SlotOf(partition, offset)] is { } end && end.Place.PreviousOffset + 1 == offset && end.Segment.Partition == partition
            ? end
            : null;

    public void Remember(ReadEnd end) => _ends[SlotOf(end.Segment.Partition, end.Place.PreviousOffset + 1)] = end;

    /// <summary>
    /// A reader whose chunk was evicted before it came back has more rivals than the cache has chunks, and would download
    /// one for every read. It downloads only what it asks for instead. Returns null for any other reader.
    /// </summary>
    public NarrowRanges? NarrowRangesOf(ReadEnd earlier, CachedObject bytes, long position, int maxBytes)
    {
        if (!bytes.HasFreeRanges || position >= bytes.Length || IsCached(bytes))
        {
            return null;
        }

        int length = Math.Clamp(maxBytes, Math.Max(bytes.ChunkBytes / MinPartOfChunk, 1), bytes.ChunkBytes);
        CachedObject narrow = bytes with { Origin = position, ChunkBytes = length };
        if (earlier.Narrow is not { Remaining: > 0 } last)
        {
            bool isEvicted = position == earlier.Place.Position && position > bytes.StartOfChunk(position);
            return isEvicted ? new NarrowRanges(narrow, MaxNarrowDownloads) : null;
        }

        bool hasRest = last.Bytes.Key == bytes.Key && last.Bytes.EndOfChunk(position) - position >= maxBytes && IsCached(last.Bytes);
        return hasRest ? last : new NarrowRanges(last.Remaining > 1 ? narrow : bytes, last.Remaining - 1);

        bool IsCached(CachedObject of) => context.Reader.Cache.Has(of.ChunkAt(position).Key);
    }

    /// <summary>Requests the chunks after a position, and then those of the following segments below an offset.</summary>
    public void ReadAhead(
        RemoteLog log, EpochHistory history, RemoteRange range, CachedObject bytes, long position, long maxOffset, long bytesInRow)
    {
        bool isStreamed = bytesInRow >= context.Options.StreamingAfterBytes;
        long remaining = context.Options.ReadAheadBytes;
        Request(bytes, position, remaining, isStreamed);
        remaining -= bytes.Length - position;
        long offset = range.End;
        for (int i = 0; i < MaxSegmentsAhead && remaining > 0 && offset < maxOffset && log.Find(offset, history) is { } next; i++)
        {
            // If the manifest is not there yet, a later read requests the chunks.
            if (ManifestOf(next.Segment) is { } manifest && context.Reader.Cache.ReadAhead(manifest) is SegmentObjects objects)
            {
                // In a segment that overlaps this one, only the index can tell where the reader will go on.
                bool overlaps = next.Segment.StartOffset != offset;
                Request(overlaps ? objects.OffsetIndex : objects.Log, 0, remaining, isStreamed && !overlaps);
            }

            remaining -= next.Segment.SizeInBytes;
            offset = next.End;
        }
    }

    /// <summary>Tells the cache which chunks end within the bytes that were read.</summary>
    public void Pass(CachedObject bytes, long position, long end)
    {
        for (; position < end && bytes.EndOfChunk(position) <= end; position = bytes.EndOfChunk(position))
        {
            context.Reader.Cache.Pass(bytes.ChunkAt(position).Key);
        }
    }

    /// <summary>The same in every process, so that a simulation can be repeated.</summary>
    private static int SlotOf(RemotePartition partition, long offset)
    {
        ulong mixed = unchecked((ulong)(offset + ((long)(partition.TopicId.GetHashCode() + partition.Partition) << 20)));
        return (int)((unchecked(mixed * 0x9E3779B97F4A7C15) >> 40) % Slots);
    }

    private void Request(CachedObject bytes, long position, long length, bool isStreamed)
    {
        foreach (CacheSource chunk in bytes.Chunks(position, length))
        {
            context.Reader.Cache.ReadAhead(chunk, isStreamed);
        }
    }

    private CacheSource? ManifestOf(RemoteSegment segment)
    {
        try
        {
            return context.ManifestOf(segment);
        }
        catch (ObjectStoreException)
        {
            // The segment has no usable key. The reader gets this error when it arrives there.
            return null;
        }
    }
}

/// <summary>The place after the last batch of a read, and the bytes of that read and of those that it continues.</summary>
internal sealed record ReadEnd(RemoteSegment Segment, BatchPlace Place, long BytesInRow, NarrowRanges? Narrow);

/// <summary>A segment in ranges of one reader's own, and the number of downloads until that reader uses chunks again.</summary>
internal sealed record NarrowRanges(CachedObject Bytes, int Remaining);
