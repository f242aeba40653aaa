using Barnabas.Storage.Segments;
using Barnabas.Storage.Tiering.Cache;

namespace Barnabas.Storage.Tiering.Reading;

/// <summary>
/// Where a batch starts in its segment, and an offset that is below all of its own: the last one of the batch before it.
/// </summary>
internal readonly record struct BatchPlace(long Position, long PreviousOffset)
{
    public BatchPlace After(in BatchFrame batch) => new(Position + batch.Size, batch.LastOffset);
}

/// <summary>Consecutive batches of a segment, in memory. For one user, who disposes it.</summary>
internal sealed class BatchRun(CacheReader reader, LeasedBuffer buffer, BatchPlace start) : IDisposable
{
    private LeasedBuffer? _buffer = buffer;
    private CacheEntry? _chunk;
    private long _positionInChunk;

    public BatchPlace Start { get; } = start;

    /// <summary>The place after the last batch that has been checked.</summary>
    public BatchPlace End { get; set; } = start;

    /// <summary>The bytes from <see cref="Start"/> on. They may go on beyond <see cref="End"/>.</summary>
    public Memory<byte> Bytes { get; } = buffer.Memory;

    /// <summary>Takes over the pin of a chunk whose file has the same bytes.</summary>
    public void KeepFile(CacheEntry chunk, long position)
    {
        _chunk = chunk;
        _positionInChunk = position;
    }

    /// <summary>The header of a batch below <see cref="End"/>.</summary>
    public BatchFrame FrameAt(BatchPlace place) =>
        BatchFrame.TryParse(From(place).Span, out BatchFrame frame) ? frame : throw new ArgumentOutOfRangeException(nameof(place));

    public Memory<byte> From(BatchPlace place) => Bytes[(int)(place.Position - Start.Position)..];

    /// <summary>
    /// Returns the batches up to a place. They take over the file if there is one, because that frees the memory.
    /// </summary>
    public RemoteRecords Take(BatchPlace end)
    {
        int length = (int)(end.Position - Start.Position);
        var records = new RemoteRecords(reader, _chunk, _chunk is null ? _buffer : null, _positionInChunk, length);
        _buffer = _chunk is null ? null : _buffer;
        _chunk = null;
        return records;
    }

    public void Dispose()
    {
        _buffer?.Dispose();
        if (_chunk is not null)
        {
            reader.Cache.Unpin(_chunk);
        }
    }
}
