namespace Barnabas.Protocol.Records.Walking;

/// <summary>
/// Checks a large record as it passes, and encodes a short one in its place. That has the same offset and timestamp, the
/// first <see cref="KeptBytes"/> of key and value, and as much of the last header of each of <paramref name="keptHeaders"/>.
/// </summary>
internal sealed class RecordAbridger(DecompressedWindow window, byte[][] keptHeaders) : IDisposable
{
    public const int KeptBytes = 256;

    private readonly PooledBuffer _record = new();
    private readonly PooledBuffer[] _headers = Array.ConvertAll(keptHeaders, static _ => new PooledBuffer());
    private readonly byte[] _field = new byte[KeptBytes];

    /// <summary>-1 for null.</summary>
    private int _fieldLength;
    private long _end;

    /// <summary>The record that was read last, without its leading size.</summary>
    public ReadOnlyMemory<byte> Abridged => _record.WrittenMemory;

    private Span<byte> Field => _field.AsSpan(0, Math.Max(_fieldLength, 0));

    /// <summary>Returns false if the record is malformed.</summary>
    public bool TryRead(int size)
    {
        _end = window.Position + size;
        if (window.Skip(1) != 1 || !window.TryReadVarlong(out long timestampDelta) || !window.TryReadVarint(out int offsetDelta))
        {
            return false;
        }

        _record.Clear();
        _record.Write([0]);
        WriteVarint(_record, timestampDelta);
        WriteVarint(_record, offsetDelta);
        return TryCopyField(_record) && TryCopyField(_record) && TryCopyHeaders() && window.Position == _end;
    }

    public void Dispose()
    {
        _record.Dispose();
        Array.ForEach(_headers, static header => header.Dispose());
    }

    private static void WriteVarint(PooledBuffer target, long value) =>
        target.Advance(Varint.Write(target.GetSpan(Varint.MaxBytes64), value));

    private bool TryCopyHeaders()
    {
        Array.ForEach(_headers, static header => header.Clear());
        if (!window.TryReadVarint(out int count) || count < 0)
        {
            return false;
        }

        for (; count > 0; count--)
        {
            if (!TryCopyField(null) || _fieldLength < 0 || !TryCopyField(BeginHeader()))
            {
                return false;
            }
        }

        WriteVarint(_record, _headers.Count(static header => header.Length > 0));
        foreach (PooledBuffer header in _headers)
        {
            _record.Write(header.WrittenSpan);
        }

        return true;
    }

    /// <summary>Returns the place for the value of the header whose name was read last, or null if it is not kept.</summary>
    private PooledBuffer? BeginHeader()
    {
        for (int i = 0; i < keptHeaders.Length; i++)
        {
            if (Field.SequenceEqual(keptHeaders[i]))
            {
                _headers[i].Clear();
                WriteField(_headers[i]);
                return _headers[i];
            }
        }

        return null;
    }

    private bool TryCopyField(PooledBuffer? target)
    {
        if (!window.TryReadVarint(out int length) || length < -1 || length > _end - window.Position)
        {
            return false;
        }

        _fieldLength = Math.Min(length, KeptBytes);
        if (!window.TryTake(Field.Length, out ReadOnlyMemory<byte> kept))
        {
            return false;
        }

        kept.Span.CopyTo(_field);
        if (target is not null)
        {
            WriteField(target);
        }

        return window.Skip(length - _fieldLength) == length - _fieldLength;
    }

    private void WriteField(PooledBuffer target)
    {
        WriteVarint(target, _fieldLength);
        target.Write(Field);
    }
}
