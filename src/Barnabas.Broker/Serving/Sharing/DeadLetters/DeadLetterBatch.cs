using System.Globalization;
using System.Text;
using Barnabas.Protocol.Records;

namespace Barnabas.Broker.Sharing.DeadLetters;

/// <summary>Builds one batch of dead letters for consecutive offsets of a range, with Kafka's six headers. Used by one thread at a time.</summary>
internal sealed class DeadLetterBatch : IDisposable
{
    private const string Prefix = "__dlq.errors.";
    private const int OffsetHeader = 2;

    private readonly RecordBatchBuilder _builder = new();
    private readonly RecordHeader[] _headers;
    private readonly long _firstOffset;
    private readonly long _lastOffset;
    private readonly long _timestampMs;
    private readonly DeadLetterLimits _limits;
    private bool _isFull;

    public DeadLetterBatch(DeadLetterRange range, string sourceTopic, long timestampMs, DeadLetterLimits limits)
    {
        (_firstOffset, _lastOffset, _timestampMs, _limits) = (range.FirstOffset, range.LastOffset, timestampMs, limits);
        _headers =
        [
            Header("topic", sourceTopic),
            Header("partition", range.Source.Partition.ToString(CultureInfo.InvariantCulture)),
            Header("offset", ""),
            Header("group", range.Source.GroupId),
            Header("delivery.count", range.DeliveryCount.ToString(CultureInfo.InvariantCulture)),
            Header("message", range.Reason == DeadLetterReason.Rejected ? "Offset rejected by client." : "Offset delivery count exceeded the threshold."),
        ];
    }

    public int Count => _builder.Count;

    /// <summary>The source offset of the next dead letter.</summary>
    public long NextOffset => _firstOffset + Count;

    /// <summary>Whether the range has more offsets, and the batch has room.</summary>
    public bool WantsMore => !_isFull && NextOffset <= _lastOffset;

    /// <summary>Whether a dead letter contains its record.</summary>
    public bool HasCopy { get; private set; }

    /// <summary>Adds dead letters with only the six headers for the offsets below <paramref name="end"/>, as far as they fit.</summary>
    public void AddHeadersBelow(long end)
    {
        while (WantsMore && NextOffset < end)
        {
            SetOffset();
            TryAppend(null, null, _headers);
        }
    }

    /// <summary>Adds a copy of the record at <see cref="NextOffset"/> if it fits. A record that would never fit is left out of its dead letter.</summary>
    public void AddCopy(in Record record)
    {
        SetOffset();
        RecordHeader[] headers = [.. record.Headers, .. _headers];
        if (RecordBatchHeader.Size + SizeOf(0, record.Key, record.Value, headers) > _limits.CopyBytes)
        {
            TryAppend(null, null, _headers);
        }
        else
        {
            HasCopy |= TryAppend(record.Key, record.Value, headers);
        }
    }

    /// <summary>The bytes are valid until this is disposed.</summary>
    public ReadOnlyMemory<byte> Build() => _builder.Build();

    public void Dispose() => _builder.Dispose();

    private static RecordHeader Header(string name, string value) => new(Prefix + name, Encoding.UTF8.GetBytes(value));

    private static long SizeOf(int index, ReadOnlyMemory<byte>? key, ReadOnlyMemory<byte>? value, RecordHeader[] headers)
    {
        // The attributes and the timestamp delta take one byte each.
        long body = 2 + Varint.SizeOf(index) + SizeOf(key) + SizeOf(value) + Varint.SizeOf(headers.Length)
            + headers.Sum(static header => SizeOf(header.KeyUtf8) + SizeOf(header.Value));
        return Varint.SizeOf(body) + body;
    }

    private static long SizeOf(ReadOnlyMemory<byte>? bytes) => bytes is { Length: var length } ? Varint.SizeOf(length) + (long)length : 1;

    private void SetOffset() =>
        _headers[OffsetHeader] = _headers[OffsetHeader] with { Value = Encoding.UTF8.GetBytes(NextOffset.ToString(CultureInfo.InvariantCulture)) };

    /// <summary>The first dead letter is always taken, so that every batch makes progress.</summary>
    private bool TryAppend(ReadOnlyMemory<byte>? key, ReadOnlyMemory<byte>? value, RecordHeader[] headers)
    {
        _isFull = Count > 0 && _builder.UncompressedSize + SizeOf(Count, key, value, headers) > _limits.BatchBytes;
        if (!_isFull)
        {
            _builder.Append(_timestampMs, key, value, headers);
        }

        return !_isFull;
    }
}
