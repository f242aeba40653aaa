using Barnabas.Protocol.Records;

namespace Barnabas.Operations.Decoding;

/// <summary>The record that a search is looking at. It borrows the record's bytes, and is reused for the next one. Owned by one search.</summary>
internal sealed class RecordView
{
    private static readonly TimeSpan MaxDecoding = TimeSpan.FromSeconds(5);

    private Record _record;
    private TimeSpan _decoding;

    public RecordView(TopicSchemas schemas)
    {
        Key = new(this, schemas, isKey: true);
        Value = new(this, schemas, isKey: false);
    }

    public ref readonly Record Record => ref _record;

    public RecordPart Key { get; }

    public RecordPart Value { get; }

    /// <summary>Of the topic, for exports.</summary>
    public int PartitionCount { get; init; }

    /// <summary>Whether the records together may take any time to decode, because no server waits for them.</summary>
    public bool IsUnlimited { get; init; }

    public JsonEscapes Escapes { get; } = new();

    /// <summary>Set by a condition that cannot read the record's fields.</summary>
    public string? WhyUnreadable { get; set; }

    /// <summary>A few bytes of Avro can stand for 65,000 values, so one small batch could occupy a search for hours.</summary>
    /// <exception cref="InvalidRecordsException">This call of the search has decoded for too long.</exception>
    public void ChargeDecoding(TimeSpan spent)
    {
        _decoding += spent;
        if (_decoding > MaxDecoding && !IsUnlimited)
        {
            throw new InvalidRecordsException(
                $"Decoding the records up to offset {_record.Offset} has taken more than {MaxDecoding.TotalSeconds} s. Search from another offset.");
        }
    }

    public void MoveTo(in Record record)
    {
        _record = record;
        Key.Forget();
        Value.Forget();
    }
}
