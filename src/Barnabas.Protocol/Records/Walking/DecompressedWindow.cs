using Barnabas.Memory;
using Barnabas.Protocol.Errors;

namespace Barnabas.Protocol.Records.Walking;

/// <summary>Reads a compressed stream through a small pooled buffer. Bytes are valid until the next call. It owns the decoder.</summary>
internal sealed class DecompressedWindow(PieceDecoder decoder, WalkOptions options) : IDisposable
{
    /// <summary>A thread walks one batch at a time, so this much needs no reservation.</summary>
    private const int UnreservedBytes = 4 << 20;

    private readonly PooledBuffer _buffer = new(4 * PieceDecoder.HistoryBytes);
    private MemoryLease? _lease;
    private long _dropped;
    private int _position;
    private bool _hasMore = true;

    /// <summary>How many bytes have been read.</summary>
    public long Position => _dropped + _position;

    private int Available => _buffer.Length - _position;

    public bool TryReadVarint(out int value)
    {
        Fill(Varint.MaxBytes32);
        return Varint.TryRead(_buffer.WrittenSpan, ref _position, out value);
    }

    public bool TryReadVarlong(out long value)
    {
        Fill(Varint.MaxBytes64);
        return Varint.TryRead(_buffer.WrittenSpan, ref _position, out value);
    }

    public bool TryTake(int count, out ReadOnlyMemory<byte> bytes)
    {
        Fill(count);
        bytes = _buffer.WrittenMemory.Slice(_position, Math.Min(count, Available));
        _position += bytes.Length;
        return bytes.Length == count;
    }

    /// <summary>Returns how many bytes were skipped, which is less at the end of the stream.</summary>
    public long Skip(long count)
    {
        long skipped = 0;
        while (skipped < count && (_hasMore || Available > 0))
        {
            Fill(1);
            int step = (int)Math.Min(count - skipped, Available);
            _position += step;
            skipped += step;
        }

        return skipped;
    }

    public void Dispose()
    {
        decoder.Dispose();
        _buffer.Dispose();
        _lease?.Dispose();
    }

    private void Fill(int count)
    {
        while (Available < count && _hasMore)
        {
            ReadPiece();
        }
    }

    private void Reserve(long needed)
    {
        if (options.Memory is { } memory && needed > (_lease?.Bytes ?? UnreservedBytes))
        {
            _lease ??= memory.Open(MemoryOwners.Node, MemoryUse.Decompression);
            memory.ResizeForRecords(_lease, needed);
        }
    }

    private void ReadPiece()
    {
        // Dropping moves the rest, so it is not done for every small piece.
        int obsolete = Math.Min(_position, _buffer.Length - PieceDecoder.HistoryBytes);
        if (obsolete > PieceDecoder.HistoryBytes)
        {
            _buffer.Drop(obsolete);
            _position -= obsolete;
            _dropped += obsolete;
        }

        try
        {
            Reserve(decoder.NeededBytes);
            _hasMore = decoder.Read(_buffer);
        }
        catch (InvalidRecordsException malformed) when (options.IsStrict && malformed.ErrorCode == ErrorCode.InvalidRecord)
        {
            throw new InvalidRecordsException(malformed.Message, ErrorCode.UnknownServerError, malformed);
        }

        if (_dropped + _buffer.Length > options.MaxBytes)
        {
            throw new DecompressionLimitException(options.MaxBytes);
        }
    }
}
