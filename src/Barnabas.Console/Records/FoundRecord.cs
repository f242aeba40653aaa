using System.Buffers;
using System.Text;
using System.Text.Json.Serialization;
using Barnabas.Operations.Decoding;
using Barnabas.Operations.Records;
using Barnabas.Protocol.Records;

namespace Barnabas.WebConsole.Records;

/// <summary>A copy of a record. Transaction is "aborted", "undecided" at or after the last stable offset, or null.</summary>
internal sealed record FoundRecord(
    int Partition, long Offset, long Timestamp, byte[]? Key, byte[]? Value, List<FoundRecord.Header> Headers, string? Transaction)
{
    private const int HeaderOverhead = 64, MaxHeaders = 10_000, PreviewBytes = 4 << 10, PreviewHeaders = 100;

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SchemaReading? KeySchema { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SchemaReading? ValueSchema { get; init; }

    /// <summary>The key as <see cref="RecordQuery.PastedKeySchema"/> decodes it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SchemaReading? KeyAsPasted { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SchemaReading? ValueAsPasted { get; init; }

    /// <summary>The sizes of the whole record, if this is a preview that lacks some of it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Sizes? Whole { get; init; }

    /// <summary>The record's JSON in a download.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Export { get; init; }

    /// <summary>Among the latest values: names the record, so that a later page can withdraw it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? KeyId { get; init; }

    /// <summary>Roughly the bytes that the copy occupies.</summary>
    internal long Weight => (Key?.Length ?? 0) + (Value?.Length ?? 0) + Readings.Sum(static reading => reading?.Json?.Length ?? 0)
        + ((long)sizeof(char) * (Export?.Length ?? 0))
        + Headers.Sum(static header => (long)HeaderOverhead + header.Key.Length + (header.Value?.Length ?? 0));

    private SchemaReading?[] Readings => [KeySchema, ValueSchema, KeyAsPasted, ValueAsPasted];

    /// <summary>An empty header takes two bytes in a batch, and far more in a copy.</summary>
    public static void CheckHeaders(in Record record)
    {
        if (record.Headers.Count > MaxHeaders)
        {
            throw new InvalidRecordsException($"The record at offset {record.Offset} has more than {MaxHeaders} headers. Read on from the next offset.");
        }
    }

    public static FoundRecord Of(int partition, RecordView view, string? transaction, RecordQuery query)
    {
        var record = view.Record;
        CheckHeaders(record);
        int limit = query.Preview ? PreviewBytes : int.MaxValue;
        bool isCut = false;
        byte[]? Copy(ReadOnlyMemory<byte>? bytes)
        {
            isCut |= bytes?.Length > limit;
            return bytes?[..Math.Min(bytes.Value.Length, limit)].ToArray();
        }

        List<Header> headers = [];
        foreach (var header in record.Headers)
        {
            if (query.Preview && headers.Count == PreviewHeaders)
            {
                isCut = true;
                break;
            }

            headers.Add(new(header.Key, Copy(header.Value)));
        }

        FoundRecord found = new(partition, record.Offset, record.Timestamp, Copy(record.Key), Copy(record.Value), headers, transaction)
        {
            KeySchema = view.Key.Describe(limit),
            ValueSchema = view.Value.Describe(limit),
            KeyAsPasted = view.Key.DescribeWith(query.PastedKeySchema, limit),
            ValueAsPasted = view.Value.DescribeWith(query.PastedValueSchema, limit),
        };
        if (query is { Export: { } formats, Preview: false })
        {
            return found with { Export = found.ExportWith(view, formats) };
        }

        return isCut || found.Readings.Any(static reading => reading is { IsCut: true })
            ? found with { Whole = new(record.KeySpan.Length, record.ValueSpan.Length, record.Headers.Count) }
            : found;
    }

    private string ExportWith(RecordView view, RecordQuery.ExportFormats formats)
    {
        var record = new ExportRecord(
            view.Key.Export(KeyAsPasted, formats.Key?.Name, formats.Key?.Encoding),
            view.Value.Export(ValueAsPasted, formats.Value?.Name, formats.Value?.Encoding),
            [.. Headers.Select(static header => (header.Key, ExportPart.Of(header.Value)))])
        {
            Partition = Partition,
            Offset = Offset,
            Timestamp = Timestamp,
            Transaction = Transaction,
        };
        var json = new ArrayBufferWriter<byte>();
        ExportWriter.Write(record.From(view.PartitionCount, Key), json);
        return Encoding.UTF8.GetString(json.WrittenSpan);
    }

    /// <summary>The bytes of the key and of the value, and the number of headers.</summary>
    internal sealed record Sizes(int Key, int Value, int Headers);

    internal sealed record Header(string Key, byte[]? Value);
}
