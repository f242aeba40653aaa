using System.Diagnostics.CodeAnalysis;

namespace Barnabas.Protocol.Records.Walking;

/// <summary>
/// Checks and enumerates the records of one v2 batch in constant memory, for one <c>foreach</c>. A record is valid only
/// until the next one, and a compressed one above <see cref="MaxWholeRecord"/> is <see cref="RecordAbridger">abridged</see>,
/// so code that copies records needs <see cref="BatchRecords"/>. An uncompressed batch allocates nothing.
/// </summary>
internal struct RecordWalk : IDisposable
{
    public const int MaxWholeRecord = 128 * 1024;

    private readonly DecompressedWindow? _window;
    private readonly WalkOptions _options;
    private readonly int _count;
    private RecordIterator _records;
    private RecordAbridger? _abridger;
    private int _index;

    /// <exception cref="InvalidRecordsException">The bytes do not begin with a complete batch.</exception>
    public RecordWalk(ReadOnlyMemory<byte> batch, WalkOptions options)
    {
        RecordBatchFault fault = RecordBatchValidator.CheckFrame(batch.Span, out int size);
        if (fault != RecordBatchFault.None)
        {
            throw new InvalidRecordsException($"There is no record batch: {fault}.", fault.ToErrorCode());
        }

        var header = new RecordBatchHeader(batch.Span);
        ReadOnlyMemory<byte> body = batch[RecordBatchHeader.Size..size];
        _options = options;
        _count = header.RecordCount;
        _records = new RecordIterator(body, header);
        if (header.Attributes.Codec != CompressionCodec.None)
        {
            _window = new DecompressedWindow(PieceDecoder.Open(header.Attributes.Codec, body, options.IsStrict), options);
        }
    }

    [UnscopedRef]
    public readonly ref readonly Record Current => ref _records.Current;

    public readonly RecordWalk GetEnumerator() => this;

    /// <exception cref="InvalidRecordsException">The records are malformed, or exceed a limit.</exception>
    public bool MoveNext() => _window is null ? _records.MoveNext() : MoveNext(_window);

    public readonly void Dispose()
    {
        _window?.Dispose();
        _abridger?.Dispose();
    }

    private bool MoveNext(DecompressedWindow window)
    {
        if (_index >= _count)
        {
            long surplus = window.Skip(long.MaxValue);
            return surplus == 0 && _index == _count ? false : throw _records.Surplus(surplus);
        }

        if (!window.TryReadVarint(out int size) || size < 0)
        {
            throw _records.Truncated();
        }

        if (size > _options.MaxRecordBytes)
        {
            throw new InvalidRecordsException(
                $"Record {_index} takes {size} bytes decompressed, which exceeds max.decompressed.message.bytes ({_options.MaxRecordBytes}).");
        }

        if (size <= MaxWholeRecord)
        {
            _records.MoveTo(window.TryTake(size, out ReadOnlyMemory<byte> record) ? record : throw _records.Truncated());
        }
        else
        {
            _abridger ??= new RecordAbridger(window, _options.KeptHeaders);
            _records.MoveTo(_abridger.TryRead(size) ? _abridger.Abridged : throw _records.Malformed());
        }

        _index++;
        return true;
    }
}
