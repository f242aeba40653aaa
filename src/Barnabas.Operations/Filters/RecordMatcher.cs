using System.Buffers;
using System.Text;
using Barnabas.Client.Consuming;
using Barnabas.Client.Records;
using Barnabas.Memory;
using Barnabas.Operations.Decoding;
using Barnabas.Operations.Records;
using Barnabas.Protocol.Records;
using Barnabas.Schemas.Rest;

namespace Barnabas.Operations.Filters;

/// <summary>Applies a filter to the records of a consumer, for as long as that runs. Blocks while it fetches a schema. Owned by one loop.</summary>
/// <param name="filter">What the records have to match.</param>
/// <param name="registry">Called at the first record that may name a schema. Returns null if there is no registry.</param>
/// <param name="time">For the registry's timeout.</param>
/// <param name="cancellation">Ends a wait for the registry.</param>
internal sealed class RecordMatcher(RecordFilter filter, Func<RegistryCall?> registry, TimeProvider time, CancellationToken cancellation)
{
    private const int MaxVarintBytes = 10;

    private readonly ArrayBufferWriter<byte> _bytes = new();
    private readonly RecordView _plain = new(new TopicSchemas(registry: null, topic: "", time, cancellation));
    private TopicSchemas? _schemas;
    private RecordView? _decoding;
    private bool _hasWarned;

    /// <summary>Receives a line about the first record that the filter cannot judge.</summary>
    public required Action<string> OnWarning { get; init; }

    /// <summary>Ends the message about a registry that has failed.</summary>
    public string OutageAdvice { get; init; } = "--raw filters the bytes.";

    /// <summary>Counts the parsed schemas, in a server.</summary>
    public MemoryLease? Memory { get; init; }

    public bool HasMatched { get; private set; }

    /// <exception cref="OperationException">The registry has failed, so records that match would be missed.</exception>
    public bool Matches(ConsumerRecord<byte[]?, byte[]?> record)
    {
        RecordView view = MayNameSchema(record) ? DecodingView(record.Topic) : _plain;
        view.MoveTo(Borrow(record));
        Verdict verdict = filter.Judge(view);
        if (_schemas?.Outage is { } outage)
        {
            throw new OperationException(
                $"Stopped at offset {record.Offset} of {record.TopicPartition}. {outage.TrimEnd('.')}. {OutageAdvice}");
        }

        if (verdict == Verdict.Unknown && !_hasWarned)
        {
            _hasWarned = true;
            OnWarning($"Records that the filter cannot read are left out. The first is offset {record.Offset} of {record.TopicPartition}: "
                + view.WhyUnreadable);
        }

        HasMatched |= verdict == Verdict.Yes;
        return verdict == Verdict.Yes;
    }

    /// <summary>A prefix begins with 0 or 1.</summary>
    private bool MayNameSchema(ConsumerRecord<byte[]?, byte[]?> record) =>
        record.Key is [0 or 1, ..] || SchemaCodec.IdHeader(record.Headers, isKey: true) is not null
        || (!filter.ReadsOnlyKeys && (record.Value is [0 or 1, ..] || SchemaCodec.IdHeader(record.Headers, isKey: false) is not null));

    /// <summary>The schemas have limits that suit one page of the console, so a longer run starts afresh when it reaches them.</summary>
    private RecordView DecodingView(string topic)
    {
        if (_decoding is null || _schemas!.IsExhausted)
        {
            _schemas?.Release();
            _schemas = new TopicSchemas(registry(), topic, time, cancellation) { Memory = Memory };
            _decoding = new RecordView(_schemas) { IsUnlimited = true };
        }

        return _decoding;
    }

    /// <summary>Lays the record out as a batch has it. The result is valid until the next call.</summary>
    private Record Borrow(ConsumerRecord<byte[]?, byte[]?> record)
    {
        _bytes.ResetWrittenCount();
        var key = Append(record.Key);
        var value = Append(filter.ReadsOnlyKeys ? null : record.Value);
        int headersStart = _bytes.WrittenCount;
        for (int index = 0; index < record.Headers.Count; index++)
        {
            Header header = record.Headers[index];
            AppendLength(Encoding.UTF8.GetByteCount(header.Key));
            Encoding.UTF8.GetBytes(header.Key, _bytes);
            AppendLength(header.Value?.Length ?? -1);
            Append(header.Value);
        }

        return new Record(_bytes.WrittenMemory, record.Offset, record.Timestamp, key, value, (headersStart, record.Headers.Count));
    }

    private (int Start, int Length) Append(byte[]? part)
    {
        int start = _bytes.WrittenCount;
        _bytes.Write<byte>(part);
        return (start, part?.Length ?? -1);
    }

    private void AppendLength(int length) => _bytes.Advance(Varint.Write(_bytes.GetSpan(MaxVarintBytes), length));
}
