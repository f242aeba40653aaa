using Barnabas.Memory;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;
using Barnabas.Storage.Tiering.Cache;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Storage.Tiering.Stores;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Storage.Tiering.Reading;

/// <summary>
/// Reads the remote segments of all partitions of a node, through its cache. No call blocks its thread. Cancelling a call ends
/// only the wait: the downloads go on, and the next call finds them. Every failure is an <see cref="ObjectStoreException"/>.
/// Thread-safe.
/// </summary>
internal sealed class RemoteReader : IAsyncDisposable
{
    private readonly RemoteCache _cache;
    private readonly ReadContext _context;
    private readonly SequentialReads _sequential;
    private readonly AbortedSearch _aborted;
    private readonly LargestTimestampSearch _largest;
    private long _hits;
    private long _misses;

    /// <summary>Starts to delete the cache files of earlier runs, in the background.</summary>
    public RemoteReader(
        RemoteSegments segments,
        RemoteCacheOptions options,
        MemoryBudget memory,
        Threads threads,
        TimeProvider time,
        ILogger logger)
    {
        _cache = new RemoteCache(options, memory, threads, time, logger);
        _context = new ReadContext(segments, options, new CacheReader(_cache, threads, time), memory, threads);
        _sequential = new SequentialReads(_context);
        _aborted = new AbortedSearch(_context);
        _largest = new LargestTimestampSearch(_context);
    }

    public RemoteCacheCounters Counters =>
        _cache.Counters with { Hits = Volatile.Read(ref _hits), Misses = Volatile.Read(ref _misses) };

    /// <summary>
    /// Reads batches of the history's records. A read ends with its segment, and soon after the end of a chunk.
    /// </summary>
    public Task<RemoteReadResult> ReadAsync(RemoteLog log, EpochHistory history, RemoteRead read, CancellationToken cancellation) =>
        WaitAsync(access => ReadAsync(log, history, read, access), cancellation);

    /// <summary>Succeeds if everything is cached. Otherwise only the read that waits can tell why.</summary>
    public bool TryRead(RemoteLog log, EpochHistory history, RemoteRead read, out RemoteReadResult result) =>
        Try(access => ReadAsync(log, history, read, access), out result);

    /// <summary>Finds the aborted transactions that overlap a range of offsets, whose end is exclusive.</summary>
    public Task<RemoteAborted> AbortedTransactionsAsync(
        RemoteLog log, EpochHistory history, long fromOffset, long toOffset, CancellationToken cancellation) =>
        WaitAsync(access => _aborted.RunAsync(log, history, fromOffset, toOffset, access), cancellation);

    /// <summary>Like <see cref="AbortedTransactionsAsync"/>, but succeeds only if everything is cached.</summary>
    public bool TryAbortedTransactions(
        RemoteLog log, EpochHistory history, long fromOffset, long toOffset, out RemoteAborted result) =>
        Try(access => _aborted.RunAsync(log, history, fromOffset, toOffset, access), out result);

    /// <summary>
    /// Finds the first record with at least a timestamp, from <paramref name="startOffset"/> to below <paramref name="endOffset"/>.
    /// Returns <see cref="TimestampOffset.None"/> if there is none. Fails if the search meets an offset that no known segment has.
    /// </summary>
    public Task<TimestampOffset> FindTimestampAsync(
        RemoteLog log, EpochHistory history, long timestamp, long startOffset, long endOffset, CancellationToken cancellation) =>
        WaitAsync(
            access => new TimestampSearch(_context, timestamp, access).RunAsync(log, history, startOffset, endOffset),
            cancellation);

    /// <summary>Like <see cref="FindTimestampAsync"/>, but among those records finds the first with the largest timestamp.</summary>
    public Task<TimestampOffset> FindLargestTimestampAsync(
        RemoteLog log, EpochHistory history, long minTimestamp, long startOffset, long endOffset, CancellationToken cancellation) =>
        WaitAsync(access => _largest.RunAsync(log, history, Math.Max(minTimestamp, 0), startOffset, endOffset, access), cancellation);

    /// <inheritdoc cref="RemoteCache.DisposeAsync"/>
    public ValueTask DisposeAsync() => _cache.DisposeAsync();

    /// <summary>
    /// Returns the place after the batches that end below an offset, and whether any of them is transactional.
    /// </summary>
    private static (BatchPlace End, bool HasTransactions) Below(BatchRun run, long maxOffset)
    {
        BatchPlace end = run.Start;
        bool hasTransactions = false;
        while (end != run.End && run.FrameAt(end) is var batch && batch.LastOffset < maxOffset)
        {
            hasTransactions |= !batch.IsLegacy && new RecordBatchHeader(run.From(end).Span).Attributes.IsTransactional;
            end = end.After(batch);
        }

        return (end, hasTransactions);
    }

    private static RemoteReadResult Miss(RemoteRead read, CacheAccess access)
    {
        access.HasMissed = true;
        return new RemoteReadResult { NextOffset = read.Offset };
    }

    private async Task<T> WaitAsync<T>(Func<CacheAccess, ValueTask<T>> work, CancellationToken cancellation)
    {
        var access = new CacheAccess(mayWait: true, cancellation);
        try
        {
            return await work(access).ConfigureAwait(false);
        }
        finally
        {
            _cache.Release(access);
            Interlocked.Increment(ref access.HasMissed ? ref _misses : ref _hits);
        }
    }

    private bool Try<T>(Func<CacheAccess, ValueTask<T>> work, out T? result)
    {
        var access = new CacheAccess(mayWait: false, CancellationToken.None);
        try
        {
            // It has completed, because it may not wait.
            ValueTask<T> done = work(access);
            result = done.IsCompleted ? done.Result : throw new InvalidOperationException("A read has waited although it may not.");
            Interlocked.Add(ref _hits, access.HasMissed ? 0 : 1);
            return !access.HasMissed;
        }
        catch (Exception failure) when (failure is DiskWaitException or ObjectStoreException)
        {
            result = default;
            return false;
        }
        finally
        {
            _cache.Release(access);
        }
    }

    private async ValueTask<RemoteReadResult> ReadAsync(RemoteLog log, EpochHistory history, RemoteRead read, CacheAccess access)
    {
        for (int step = 0; read.Offset < read.MaxOffset && (read.MaxBytes > 0 || read.MinOneBatch); step++)
        {
            await _context.StepAsync(step, access).ConfigureAwait(false);
            if (log.Find(read.Offset, history) is not { } range)
            {
                return new RemoteReadResult { NextOffset = read.Offset, IsMissing = true };
            }

            if (await ReadSegmentAsync(log, history, range, read, access).ConfigureAwait(false) is { } result)
            {
                return result;
            }

            read = read with { Offset = Math.Min(range.End, read.MaxOffset) };
        }

        return new RemoteReadResult { NextOffset = read.Offset };
    }

    /// <summary>Returns null if the range has no batch from the offset on.</summary>
    private async ValueTask<RemoteReadResult?> ReadSegmentAsync(
        RemoteLog log, EpochHistory history, RemoteRange range, RemoteRead read, CacheAccess access)
    {
        RemoteSegment segment = range.Segment;
        if (_cache.Lacks(_context.ManifestOf(segment), access))
        {
            return Miss(read, access);
        }

        SegmentObjects objects = await _context.OpenAsync(segment, access).ConfigureAwait(false);
        string owner = read.MemoryOwner ?? MemoryOwners.Node;
        var reader = new SegmentReader(_context, segment, objects, access, owner);
        ReadEnd? earlier = _sequential.Find(segment.Partition, read.Offset);
        BatchPlace? found = earlier?.Segment.Id == segment.Id
            ? earlier.Place
            : await reader.TrySeekAsync(read.Offset).ConfigureAwait(false);
        if (found is not { } place)
        {
            return Miss(read, access);
        }

        long bytesInRow = earlier?.BytesInRow ?? 0;
        NarrowRanges? narrow = earlier is null ? null : _sequential.NarrowRangesOf(earlier, objects.Log, place.Position, read.MaxBytes);
        if (narrow is not null)
        {
            reader = new SegmentReader(_context, segment, objects with { Log = narrow.Bytes }, access, owner);
        }
        else if (earlier is not null || (read.Offset > segment.StartOffset && !access.HasMissed))
        {
            // A single read, such as the console's, downloads no more than it needs.
            _sequential.ReadAhead(log, history, range, objects.Log, place.Position, read.MaxOffset, bytesInRow);
        }

        if (reader.IsEnd(place))
        {
            return null;
        }

        using BatchRun? run = await reader.TryReadAsync(place, read.MaxBytes).ConfigureAwait(false);
        if (run is null)
        {
            return Miss(read, access);
        }

        BatchFrame first = run.FrameAt(place);
        if (first.LastOffset >= range.End)
        {
            // Another history goes on from here. It can only begin between two batches.
            string reason = $"the batch at offset {first.BaseOffset} lies across the end of its epoch";
            return first.BaseOffset >= range.End ? null : throw _context.Segments.Unreadable(objects.Log.Key, reason);
        }

        if (first.LastOffset >= read.MaxOffset || (first.Size > read.MaxBytes && !read.MinOneBatch))
        {
            return new RemoteReadResult { NextOffset = read.Offset, FirstEntryIncomplete = first.LastOffset < read.MaxOffset };
        }

        (BatchPlace end, bool hasTransactions) = Below(run, Math.Min(range.End, read.MaxOffset));
        _sequential.Remember(new ReadEnd(segment, end, bytesInRow + end.Position - place.Position, narrow));
        _sequential.Pass(objects.Log, place.Position, end.Position);
        return new RemoteReadResult
        {
            Records = run.Take(end),
            NextOffset = end.PreviousOffset + 1,
            HasTransactions = hasTransactions,
        };
    }
}
