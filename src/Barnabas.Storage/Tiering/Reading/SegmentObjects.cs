using Barnabas.Memory;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Tiering.Cache;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Layout;

namespace Barnabas.Storage.Tiering.Reading;

/// <summary>
/// The parts of a remote segment that readers use. The cache keeps it as the parsed form of the manifest. Immutable.
/// </summary>
internal sealed record SegmentObjects(
    CachedObject Log, CachedObject OffsetIndex, CachedObject TimeIndex, CachedObject TransactionIndex)
{
    /// <summary>Nearly all manifests are far smaller.</summary>
    private const int ManifestWorkBytes = 16 << 10;

    /// <summary>Returns the source of a segment's manifest, whose parsed form is an instance of this record.</summary>
    /// <param name="segment">The segment.</param>
    /// <param name="segments">Its store.</param>
    /// <param name="chunkBytes">The size of a download.</param>
    /// <param name="decoding">Runs decompression.</param>
    public static CacheSource SourceOf(RemoteSegment segment, RemoteSegments segments, int chunkBytes, DiskThreads decoding)
    {
        var key = new CacheKey(segments.KeyOf(segment, ObjectSuffix.Manifest), 0, 0);
        return new CacheSource(key, ManifestWorkBytes, async (_, cancellation) =>
        {
            SegmentManifest manifest = await segments.ReadLayoutAsync(segment, cancellation).ConfigureAwait(false);
            string logKey = segments.KeyOf(segment, ObjectSuffix.Log);
            string indexesKey = segments.KeyOf(segment, ObjectSuffix.Indexes);
            CachedObject log = manifest.Compression is { } chunks
                ? Compressed(segments, logKey, manifest.LogBytes, chunks, chunkBytes, decoding)
                : Plain(segments, logKey, new IndexRange(0, manifest.LogBytes), chunkBytes);
            var objects = new SegmentObjects(
                log,
                Plain(segments, indexesKey, manifest.OffsetIndex, chunkBytes),
                Plain(segments, indexesKey, manifest.TimeIndex, chunkBytes),
                Plain(segments, indexesKey, manifest.TransactionIndex, chunkBytes));
            return new CacheLoad(0, objects, (manifest.Compression?.Count ?? 0L) * sizeof(long));
        });
    }

    private static CachedObject Plain(RemoteSegments segments, string key, IndexRange range, int chunkBytes) =>
        new(key, range.Size, chunkBytes, (position, length) =>
            new CacheSource(new CacheKey(key, range.Position + position, length), 0, async (destination, cancellation) =>
            {
                await segments.ReadExactlyAsync(key, range.Position + position, destination, cancellation).ConfigureAwait(false);
                return new CacheLoad(length);
            }))
        {
            HasFreeRanges = true,
        };

    /// <summary>A chunk of the cache is a whole number of the object's chunks, and is cached decompressed.</summary>
    private static CachedObject Compressed(
        RemoteSegments segments, string key, int logBytes, CompressedChunks chunks, int chunkBytes, DiskThreads decoding)
    {
        return new(key, logBytes, Math.Max(chunkBytes / chunks.ChunkBytes, 1) * chunks.ChunkBytes, SourceOf);

        CacheSource SourceOf(long position, int length)
        {
            (long start, long storedBytes) = chunks.StoredRange(position, length);
            long work = CacheTable.ArrayBytes(storedBytes) + CacheTable.ArrayBytes(Math.Min(chunks.ChunkBytes, length));
            return new CacheSource(new CacheKey(key, position, length), work, async (destination, cancellation) =>
            {
                byte[] buffer = SharedArrays.Rent(checked((int)storedBytes));
                Memory<byte> stored = buffer.AsMemory(0, (int)storedBytes);
                await segments.ReadExactlyAsync(key, start, stored, cancellation).ConfigureAwait(false);
                try
                {
                    return await decoding.Run(() =>
                    {
                        chunks.Decompress(position, stored.Span, destination.Span);
                        return new CacheLoad(stored.Length);
                    }).ConfigureAwait(false);
                }
                catch (InvalidDataException failure)
                {
                    throw segments.Unreadable(key, failure.Message, failure);
                }
                finally
                {
                    SharedArrays.Return(buffer);
                }
            });
        }
    }
}
