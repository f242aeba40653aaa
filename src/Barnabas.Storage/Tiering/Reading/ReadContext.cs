using Barnabas.Memory;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Tiering.Cache;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Threading;

namespace Barnabas.Storage.Tiering.Reading;

/// <summary>What all reads of a node share. Thread-safe.</summary>
internal sealed class ReadContext(
    RemoteSegments segments, RemoteCacheOptions options, CacheReader reader, MemoryBudget memory, Threads threads)
{
    /// <summary>How many steps a search takes on one thread. A step looks at one segment, or at a few kilobytes.</summary>
    private const int StepsAtOnce = 64;

    private const int DecodingThreads = 2;

    public RemoteSegments Segments => segments;

    public RemoteCacheOptions Options => options;

    public CacheReader Reader => reader;

    public MemoryBudget Memory => memory;

    /// <summary>For decompression, which is too slow for a network thread. They never wait for a disk.</summary>
    public DiskThreads Decoding { get; } = new(threads, "remote decoding", static () => DecodingThreads);

    public CacheSource ManifestOf(RemoteSegment segment) =>
        SegmentObjects.SourceOf(segment, segments, options.ChunkBytes, Decoding);

    public async ValueTask<SegmentObjects> OpenAsync(RemoteSegment segment, CacheAccess access)
    {
        CacheEntry entry = await reader.Cache.PinAsync(ManifestOf(segment), access).ConfigureAwait(false);
        var objects = (SegmentObjects)entry.Parsed!;
        reader.Cache.Unpin(entry);
        return objects;
    }

    /// <summary>
    /// Called with the number of each step of a search, so that a long one leaves the network thread and can be cancelled.
    /// </summary>
    public ValueTask StepAsync(int step, CacheAccess access)
    {
        if (step % StepsAtOnce != StepsAtOnce - 1)
        {
            return ValueTask.CompletedTask;
        }

        access.AnnounceWait();
        access.Cancellation.ThrowIfCancellationRequested();
        return threads.Yield();
    }
}
