using Barnabas.Protocol.Records.Walking;

namespace Barnabas.Protocol.Records;

/// <summary>
/// The records of one v2 batch, opened for reading. A compressed batch is decompressed into a pooled buffer, any other is read in place. The records
/// are valid until <see cref="Dispose"/> and only as long as the batch's own bytes. Owned by the caller.
/// </summary>
internal readonly struct BatchRecords : IDisposable
{
    private readonly ReadOnlyMemory<byte> _batch;
    private readonly PooledBuffer? _decompressed;

    private BatchRecords(ReadOnlyMemory<byte> batch, PooledBuffer? decompressed)
    {
        _batch = batch;
        _decompressed = decompressed;
    }

    public RecordBatchHeader Header => new(_batch.Span);

    /// <summary>The size of the decompressed records.</summary>
    internal int Size => Body.Length;

    /// <summary>Not a field, which would keep a disposed buffer's array alive.</summary>
    private ReadOnlyMemory<byte> Body => _decompressed?.WrittenMemory ?? _batch[Math.Min(RecordBatchHeader.Size, _batch.Length)..];

    /// <summary>Opens the first batch in <paramref name="bytes"/> without checking its CRC.</summary>
    /// <param name="bytes">Starts at the base offset of a batch.</param>
    /// <param name="maxBytes">The size limit of the decompressed records.</param>
    /// <exception cref="InvalidRecordsException">There is no complete batch, or it cannot be decompressed.</exception>
    /// <exception cref="DecompressionLimitException">The decompressed records are larger than <paramref name="maxBytes"/>.</exception>
    public static BatchRecords Open(ReadOnlyMemory<byte> bytes, int maxBytes)
    {
        RecordBatchFault fault = RecordBatchValidator.CheckFrame(bytes.Span, out int size);
        if (fault != RecordBatchFault.None)
        {
            throw new InvalidRecordsException($"There is no record batch: {fault}.", fault.ToErrorCode());
        }

        ReadOnlyMemory<byte> batch = bytes[..size];
        ReadOnlyMemory<byte> body = batch[RecordBatchHeader.Size..];
        CompressionCodec codec = new RecordBatchHeader(batch.Span).Attributes.Codec;
        if (codec == CompressionCodec.None)
        {
            return new BatchRecords(batch, null);
        }

        PooledBuffer decompressed = Compression.Decompress(codec, body.Span, maxBytes);
        return new BatchRecords(batch, decompressed);
    }

    public RecordIterator GetEnumerator() => new(Body, Header);

    public void Dispose() => _decompressed?.Dispose();

    /// <summary>
    /// Like <see cref="Open"/>, but measures the records first. That takes twice the time, but a buffer that has to grow
    /// takes up to three times the memory.
    /// </summary>
    internal static BatchRecords OpenLarge(ReadOnlyMemory<byte> bytes, WalkOptions limits)
    {
        if (RecordBatchValidator.CheckFrame(bytes.Span, out int size) != RecordBatchFault.None
            || new RecordBatchHeader(bytes.Span).Attributes.Codec is not (var codec and not CompressionCodec.None))
        {
            return Open(bytes, limits.MaxBytes);
        }

        ReadOnlyMemory<byte> body = bytes[RecordBatchHeader.Size..size];

        // Decoders ask for the room of a whole block before they know its size.
        int capacity = codec == CompressionCodec.Lz4 ? 4 << 20 : PieceDecoder.HistoryBytes;
        using (var window = new DecompressedWindow(PieceDecoder.Open(codec, body), limits))
        {
            capacity += (int)window.Skip(long.MaxValue);
        }

        PooledBuffer decompressed = Compression.Decompress(Compression.For(codec), body.Span, limits.MaxBytes, capacity);
        return new BatchRecords(bytes[..size], decompressed);
    }
}
