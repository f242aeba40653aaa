using Barnabas.Protocol.Records;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Storage.Logs;

/// <summary>
/// Checks the batches of a segment while they are uploaded. Every replica deletes its copy afterwards, so damage on the
/// leader's disk would replace their intact records. Messages of formats v0 and v1 have only their framing checked.
/// Thread-safe.
/// </summary>
internal sealed class CheckedRecords(ObjectContent content, long startOffset, long endOffset) : ObjectContent
{
    /// <summary>The bytes of a batch that its CRC does not cover.</summary>
    private const int FrameBytes = RecordBatchHeader.AttributesOffset;
    private const int BufferBytes = 64 << 10;

    private readonly Lock _gate = new();

    /// <summary>The current batch's header, up to its last offset.</summary>
    private readonly byte[] _header = new byte[RecordBatchHeader.BaseTimestampOffset];
    private long _checked;
    private long _batchStart;
    private long _minOffset = startOffset;
    private uint _crc;
    private bool _isDamaged;

    public override long Length => content.Length;

    /// <exception cref="ObjectStoreException">A batch is damaged.</exception>
    public override async ValueTask ReadAsync(long position, Memory<byte> destination, CancellationToken cancellation)
    {
        await content.ReadAsync(position, destination, cancellation).ConfigureAwait(false);
        lock (_gate)
        {
            while (!_isDamaged && position <= _checked && _checked < position + destination.Length)
            {
                _isDamaged = !TryAdvance(destination.Span[(int)(_checked - position)..]);
            }

            ThrowIfDamaged();
        }
    }

    /// <summary>Checks what the store has read out of order. Called after the upload.</summary>
    /// <exception cref="ObjectStoreException">A batch is damaged.</exception>
    public async Task FinishAsync(CancellationToken cancellation)
    {
        byte[]? buffer = null;
        while (Volatile.Read(ref _checked) is var position && position < Length)
        {
            buffer ??= new byte[BufferBytes];
            int count = (int)Math.Min(BufferBytes, Length - position);
            await ReadAsync(position, buffer.AsMemory(0, count), cancellation).ConfigureAwait(false);
        }

        ThrowIfDamaged();
    }

    /// <summary>Takes bytes up to the end of the current frame or batch. Returns false if that batch is damaged.</summary>
    private bool TryAdvance(ReadOnlySpan<byte> bytes)
    {
        int taken = (int)(_checked - _batchStart);
        if (taken < _header.Length)
        {
            bytes[..Math.Min(bytes.Length, _header.Length - taken)].CopyTo(_header.AsSpan(taken));
        }

        if (taken < FrameBytes)
        {
            _checked += Math.Min(bytes.Length, FrameBytes - taken);
            return _checked < Length;
        }

        var header = new RecordBatchHeader(_header);
        long end = _batchStart + RecordBatchHeader.LogOverhead + header.BatchLength;
        if (end <= _checked || end > Length || header.BaseOffset < _minOffset || header.BaseOffset > endOffset)
        {
            return false;
        }

        bytes = bytes[..(int)Math.Min(bytes.Length, end - _checked)];
        _crc = Crc32C.Append(_crc, bytes);
        _checked += bytes.Length;
        if (_checked < end)
        {
            return true;
        }

        // A matching CRC-32C in an older format shows that the magic itself is damaged.
        if (_crc == header.Crc ? header.Magic != RecordBatchHeader.CurrentMagic : header.Magic is not (0 or 1))
        {
            return false;
        }

        long lastOffset = header.Magic == RecordBatchHeader.CurrentMagic ? header.LastOffset : header.BaseOffset;
        if (lastOffset > endOffset)
        {
            return false;
        }

        _minOffset = lastOffset + 1;
        _batchStart = end;
        _crc = 0;
        return true;
    }

    private void ThrowIfDamaged()
    {
        if (_isDamaged)
        {
            throw new ObjectStoreException(
                StoreFault.Unreadable,
                $"The segment that ends at offset {endOffset} is damaged on this broker's disk, at byte {_batchStart}. "
                + "Make another replica the leader, so that it uploads its copy.");
        }
    }
}
