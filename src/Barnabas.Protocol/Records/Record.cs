namespace Barnabas.Protocol.Records;

/// <summary>
/// A record of a batch or message set. It consists of slices of the bytes that it was read from, never copies. Immutable view, valid as long as those
/// bytes.
/// </summary>
internal readonly struct Record
{
    private readonly ReadOnlyMemory<byte> _bytes;
    private readonly int _keyStart;
    private readonly int _keyLength;
    private readonly int _valueStart;
    private readonly int _valueLength;
    private readonly int _headersStart;
    private readonly int _headerCount;

    internal Record(
        ReadOnlyMemory<byte> bytes,
        long offset,
        long timestamp,
        (int Start, int Length) key,
        (int Start, int Length) value,
        (int Start, int Count) headers)
    {
        _bytes = bytes;
        Offset = offset;
        Timestamp = timestamp;
        (_keyStart, _keyLength) = key;
        (_valueStart, _valueLength) = value;
        (_headersStart, _headerCount) = headers;
    }

    public long Offset { get; }

    /// <summary>Milliseconds since the epoch, or -1 if the format has no timestamps. In a LogAppendTime batch, the append time.</summary>
    public long Timestamp { get; }

    /// <summary>The encoded size, without the length that precedes the record.</summary>
    internal int BodySize => _bytes.Length;

    public bool HasKey => _keyLength >= 0;

    public bool HasValue => _valueLength >= 0;

    // A plain null would become empty memory here, because it would convert like a null array.
    public ReadOnlyMemory<byte>? Key => _keyLength < 0 ? default(ReadOnlyMemory<byte>?) : _bytes.Slice(_keyStart, _keyLength);

    public ReadOnlyMemory<byte>? Value => _valueLength < 0 ? default(ReadOnlyMemory<byte>?) : _bytes.Slice(_valueStart, _valueLength);

    /// <summary>The key; empty if it is null.</summary>
    public ReadOnlySpan<byte> KeySpan => _bytes.Span.Slice(_keyStart, Math.Max(_keyLength, 0));

    /// <summary>The value; empty if it is null.</summary>
    public ReadOnlySpan<byte> ValueSpan => _bytes.Span.Slice(_valueStart, Math.Max(_valueLength, 0));

    public RecordHeaders Headers => new(_bytes[_headersStart..], _headerCount);

    /// <summary>The encoded headers without their count.</summary>
    internal ReadOnlySpan<byte> EncodedHeaders => _bytes.Span[_headersStart..];
}
