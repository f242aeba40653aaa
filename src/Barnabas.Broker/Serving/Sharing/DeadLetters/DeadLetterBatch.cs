using System.Globalization;
using System.Text;
using Barnabas.Protocol.Records;

namespace Barnabas.Broker.Sharing.DeadLetters;

/// <summary>Builds one batch of dead letters for consecutive offsets of a range, with Kafka's six headers. Used by one thread at a time.</summary>
internal sealed class DeadLetterBatch : IDisposable
{
    public const string TooLarge = "too-large";

    private const string Prefix = "__dlq.errors.";
    private const int OffsetHeader = 2;

    /// <summary>Says why a dead letter lacks its copy. Without it, the dead letter would look like a tombstone.</summary>
    private const string OmissionHeader = "barnabas-copy-omitted";

    /// <summary>The largest record that is compressed to make it fit.</summary>
    private const int MaxCompressedCopyBytes = 8 * 1024 * 1024;

    /// <summary>A header of two bytes takes 40 while it is copied.</summary>
    private const int MaxCopiedHeaders = 100_000;

    private readonly RecordBatchBuilder _builder = new();
    private readonly RecordHeader[] _headers;
    private readonly long _firstOffset;
    private readonly long _lastOffset;
    private readonly long _timestampMs;
    private readonly DeadLetterLimits _limits;
    private bool _isFull;
    private ReadOnlyMemory<byte>? _compressed;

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

    public int UncompressedSize => _builder.UncompressedSize;

    /// <summary>The source offset of the next dead letter.</summary>
    public long NextOffset => _firstOffset + Count;

    /// <summary>Whether the range has more offsets, and the batch has room.</summary>
    public bool WantsMore => !_isFull && NextOffset <= _lastOffset;

    /// <summary>Whether a dead letter contains its record.</summary>
    public bool HasCopy { get; private set; }

    public bool LacksKey { get; private set; }

    /// <summary>Adds dead letters without a copy for the offsets below <paramref name="end"/>, as far as they fit.</summary>
    /// <param name="end">The first offset to leave out.</param>
    /// <param name="omission">Why there is no copy; null if the group wants none.</param>
    public void AddHeadersBelow(long end, string? omission)
    {
        while (WantsMore && NextOffset < end)
        {
            SetOffset();
            RecordHeader[] headers =
                omission is null ? _headers : [.. _headers, new RecordHeader(OmissionHeader, Encoding.UTF8.GetBytes(omission))];
            TryAppend(null, null, headers);
        }
    }

    /// <summary>
    /// Adds a copy of the record at <see cref="NextOffset"/> if there is room. A record that is too large gets a batch
    /// of its own with the source's codec. If that does not fit either, it is left out of its dead letter.
    /// </summary>
    public void AddCopy(in Record record, CompressionCodec codec)
    {
        SetOffset();
        bool mayCompress = codec != CompressionCodec.None && record.BodySize <= MaxCompressedCopyBytes;
        if ((record.BodySize <= _limits.CopyBytes || mayCompress) && record.Headers.Count <= MaxCopiedHeaders)
        {
            RecordHeader[] headers = [.. record.Headers, .. _headers];
            if (RecordBatchHeader.Size + SizeOf(0, record.Key, record.Value, headers) <= _limits.CopyBytes)
            {
                HasCopy |= TryAppend(record.Key, record.Value, headers);
                return;
            }

            if (mayCompress && (Count > 0 || TryCompress(record, headers, codec)))
            {
                _isFull = true;
                return;
            }
        }

        AddHeadersBelow(NextOffset + 1, TooLarge);
    }

    /// <summary>The bytes are valid until this is disposed.</summary>
    public ReadOnlyMemory<byte> Build() => _compressed ?? _builder.Build();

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
            LacksKey |= key is null;
        }

        return !_isFull;
    }

    private bool TryCompress(in Record record, RecordHeader[] headers, CompressionCodec codec)
    {
        _builder.Reset(new RecordBatchOptions { Codec = codec });
        TryAppend(record.Key, record.Value, headers);
        var batch = _builder.Build();
        HasCopy = batch.Length <= _limits.CopyBytes;
        if (HasCopy)
        {
            _compressed = batch;
        }
        else
        {
            _builder.Reset(RecordBatchOptions.Default);
        }

        return HasCopy;
    }
}
