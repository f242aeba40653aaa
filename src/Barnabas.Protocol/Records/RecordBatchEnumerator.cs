namespace Barnabas.Protocol.Records;

/// <summary>
/// Steps through consecutive v2 batches in place, checking only length and magic, not the CRC: <c>while (batches.MoveNext()) { … batches.Current …
/// }</c>. Stops at the end or at the first bytes that are not a batch. Then <see cref="Fault"/> says why and <see cref="Position"/> where. (These are
/// not visible with <c>foreach</c>, which enumerates a copy.) For a single pass by one thread.
/// </summary>
internal ref struct RecordBatchEnumerator(ReadOnlySpan<byte> bytes)
{
    private readonly ReadOnlySpan<byte> _bytes = bytes;
    private int _size;

    /// <summary>The start of the current batch. After the last <see cref="MoveNext"/>, the total size of the complete batches.</summary>
    public int Position { get; private set; }

    /// <summary>Why the enumeration stopped; None at the end of the bytes.</summary>
    public RecordBatchFault Fault { get; private set; }

    /// <summary>Exactly the bytes of the current batch.</summary>
    public readonly ReadOnlySpan<byte> CurrentBytes => _bytes.Slice(Position, _size);

    public readonly RecordBatchHeader Current => new(CurrentBytes);

    public readonly RecordBatchEnumerator GetEnumerator() => this;

    public bool MoveNext()
    {
        Position += _size;
        _size = 0;
        if (Position == _bytes.Length || Fault != RecordBatchFault.None)
        {
            return false;
        }

        Fault = RecordBatchValidator.CheckFrame(_bytes[Position..], out _size);
        return Fault == RecordBatchFault.None;
    }
}
