using System.Buffers;
using System.Text;
using Barnabas.Client.Records;
using Barnabas.Client.Serialization;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Producing.Accumulating;

/// <summary>
/// Holds a serialized record, as key, value and encoded headers in a row, until it is copied into a batch. It cannot be serialized directly into the batch,
/// because the partition depends on the serialized key, and no lock may be held while a serializer runs. Reused; owned by one thread at a time.
/// </summary>
internal sealed class RecordScratch : IBufferWriter<byte>
{
    private const int InitialCapacity = 4096;
    private const int Null = -1;

    private byte[] _bytes;
    private int _length;
    private int _valueStart;
    private int _headersStart;

    public RecordScratch()
        : this(new byte[InitialCapacity])
    {
    }

    private RecordScratch(byte[] bytes) => _bytes = bytes;

    /// <summary>Whether it holds a record. A serializer may itself send a record, which then needs another instance.</summary>
    public bool IsInUse { get; set; }

    public bool IgnoresMaxRequestSize { get; init; }

    public long Timestamp { get; private set; }

    /// <summary>In bytes; -1 for a null key.</summary>
    public int KeySize { get; private set; }

    /// <summary>In bytes; -1 for a null value.</summary>
    public int ValueSize { get; private set; }

    public int HeaderCount { get; private set; }

    public ReadOnlySpan<byte> Key => _bytes.AsSpan(0, _valueStart);

    public ReadOnlySpan<byte> Value => _bytes.AsSpan(_valueStart, _headersStart - _valueStart);

    /// <summary>The headers as encoded in a record, without their count.</summary>
    public ReadOnlySpan<byte> Headers => _bytes.AsSpan(_headersStart, _length - _headersStart);

    /// <summary>The size in bytes of the encoded record from the key's length field on.</summary>
    public int TailSize =>
        Varint.SizeOf(KeySize) + Varint.SizeOf(ValueSize) + Varint.SizeOf(HeaderCount) + _length;

    /// <summary>The partition that the record specifies or that was chosen for it; null until then.</summary>
    public int? Partition { get; set; }

    /// <summary>When the record began to wait for metadata or memory, if that wait counts towards <c>delivery.timeout.ms</c>.</summary>
    public long? QueuedMs { get; set; }

    /// <summary>The size of the buffer in bytes.</summary>
    public int Capacity => _bytes.Length;

    public void Encode<TKey, TValue>(ProducerRecord<TKey, TValue> record, long timestamp, ISerializer<TKey> keys, ISerializer<TValue> values)
    {
        Begin(record, timestamp);
        if (!keys.IsNull(record.Key))
        {
            keys.Serialize(record.Key, this, new SerializationContext(record.Topic, RecordPart.Key, record.Headers));
            KeySize = _length;
        }

        _valueStart = _length;
        if (!values.IsNull(record.Value))
        {
            values.Serialize(record.Value, this, new SerializationContext(record.Topic, RecordPart.Value, record.Headers));
            ValueSize = _length - _valueStart;
        }

        WriteHeaders(record.Headers);
    }

    /// <summary>Like <see cref="Encode"/>, with asynchronous serializers.</summary>
    public async ValueTask EncodeAsync<TKey, TValue>(
        ProducerRecord<TKey, TValue> record, long timestamp, IAsyncSerializer<TKey> keys, IAsyncSerializer<TValue> values, CancellationToken cancellation)
    {
        Begin(record, timestamp);
        if (!keys.IsNull(record.Key))
        {
            await keys.SerializeAsync(record.Key, this, new SerializationContext(record.Topic, RecordPart.Key, record.Headers), cancellation).ConfigureAwait(false);
            KeySize = _length;
        }

        _valueStart = _length;
        if (!values.IsNull(record.Value))
        {
            await values.SerializeAsync(record.Value, this, new SerializationContext(record.Topic, RecordPart.Value, record.Headers), cancellation).ConfigureAwait(false);
            ValueSize = _length - _valueStart;
        }

        WriteHeaders(record.Headers);
    }

    /// <summary>Adds a header to a record that is serialized.</summary>
    public void AddHeader(string key, byte[] value)
    {
        WriteHeader(new Header(key, value));
        HeaderCount++;
    }

    /// <summary>Returns the headers as a consumer will get them, with those that a serializer has added; null if there are none.</summary>
    public Headers? ReadHeaders()
    {
        Headers? headers = null;
        for (int position = _headersStart; position < _length;)
        {
            (headers ??= new()).Add(Encoding.UTF8.GetString(ReadField(ref position)!), ReadField(ref position));
        }

        return headers;
    }

    /// <summary>Returns a copy whose buffer is no larger than the record, for a record that has to wait.</summary>
    public RecordScratch Copy() => new(_bytes[.._length])
    {
        _length = _length,
        _valueStart = _valueStart,
        _headersStart = _headersStart,
        Timestamp = Timestamp,
        KeySize = KeySize,
        ValueSize = ValueSize,
        HeaderCount = HeaderCount,
        Partition = Partition,
    };

    /// <summary>Loads a record from a batch that is being split.</summary>
    public void Load(in Record record)
    {
        _length = 0;
        Timestamp = record.Timestamp;
        KeySize = record.HasKey ? record.KeySpan.Length : Null;
        this.Write(record.KeySpan);
        _valueStart = _length;
        ValueSize = record.HasValue ? record.ValueSpan.Length : Null;
        this.Write(record.ValueSpan);
        _headersStart = _length;
        HeaderCount = record.Headers.Count;
        foreach (RecordHeader header in record.Headers)
        {
            WriteVarint(header.KeyUtf8.Length);
            this.Write(header.KeyUtf8.Span);
            WriteHeaderValue(header.Value.GetValueOrDefault().Span, header.Value is null);
        }
    }

    /// <summary>Writes the record from the key's length field on. The target must have room for <see cref="TailSize"/> bytes.</summary>
    public int WriteTail(Span<byte> target)
    {
        int written = Varint.Write(target, KeySize);
        Key.CopyTo(target[written..]);
        written += _valueStart;
        written += Varint.Write(target[written..], ValueSize);
        Value.CopyTo(target[written..]);
        written += _headersStart - _valueStart;
        written += Varint.Write(target[written..], HeaderCount);
        Headers.CopyTo(target[written..]);
        return written + (_length - _headersStart);
    }

    public void Advance(int count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)count, (uint)(_bytes.Length - _length));
        _length += count;
    }

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Reserve(Math.Max(sizeHint, 1));
        return _bytes.AsMemory(_length);
    }

    public Span<byte> GetSpan(int sizeHint = 0)
    {
        Reserve(Math.Max(sizeHint, 1));
        return _bytes.AsSpan(_length);
    }

    private void Begin<TKey, TValue>(ProducerRecord<TKey, TValue> record, long timestamp)
    {
        _length = 0;
        Timestamp = timestamp;
        // Users of librdkafka write -1 for no partition.
        Partition = record.Partition is >= 0 and var partition ? partition : null;
        KeySize = ValueSize = Null;
    }

    private void WriteHeaders(Headers? headers)
    {
        _headersStart = _length;
        HeaderCount = headers?.Count ?? 0;
        for (int i = 0; i < HeaderCount; i++)
        {
            WriteHeader(headers![i]);
        }
    }

    private void WriteHeader(Header header)
    {
        int size = Encoding.UTF8.GetByteCount(header.Key);
        WriteVarint(size);
        Advance(Encoding.UTF8.GetBytes(header.Key, GetSpan(size)));
        WriteHeaderValue(header.Value, header.Value is null);
    }

    private byte[]? ReadField(ref int position)
    {
        _ = Varint.TryRead(_bytes, ref position, out int size);
        byte[]? field = size == Null ? null : _bytes[position..(position + size)];
        position += Math.Max(0, size);
        return field;
    }

    private void WriteVarint(int value) => _length += Varint.Write(GetSpan(Varint.MaxBytes32), value);

    private void WriteHeaderValue(ReadOnlySpan<byte> value, bool isNull)
    {
        WriteVarint(isNull ? Null : value.Length);
        this.Write(value);
    }

    private void Reserve(int count)
    {
        if (count > _bytes.Length - _length)
        {
            Array.Resize(ref _bytes, Math.Max(checked(_length + count), (int)Math.Min(Array.MaxLength, 2L * _bytes.Length)));
        }
    }
}
