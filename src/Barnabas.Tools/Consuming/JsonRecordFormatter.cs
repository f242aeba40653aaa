using System.Buffers;
using System.Text;
using System.Text.Json;
using Barnabas.Client.Consuming;
using Barnabas.Operations.Records;

namespace Barnabas.Tools.Consuming;

/// <summary>Writes each record as a line of an export. The deserializers in the properties turn bytes into text. Owned by one loop.</summary>
internal sealed class JsonRecordFormatter(IReadOnlyDictionary<string, string> properties, bool isForTerminal) : IRecordFormatter
{
    private readonly ArrayBufferWriter<byte> _json = new();
    private readonly ValueText? _key = ValueText.Find(properties, "key.deserializer");
    private readonly ValueText? _value = ValueText.Find(properties, "value.deserializer");
    private readonly ValueText? _header = ValueText.Find(properties, "headers.deserializer");

    /// <summary>Of the topic; null if it is unknown.</summary>
    public int? PartitionCount { get; init; }

    public void Write(ConsumerRecord<byte[]?, byte[]?> record, ArrayBufferWriter<byte> output) => Write(record, output, null, null);

    /// <summary>Takes the key and the value if a schema has decoded them.</summary>
    public void Write(ConsumerRecord<byte[]?, byte[]?> record, ArrayBufferWriter<byte> output, ExportPart? key, ExportPart? value)
    {
        var export = new ExportRecord(
            key ?? PartOf(record.Key, _key),
            value ?? PartOf(record.Value, _value),
            record.Headers.Count == 0 ? [] : [.. record.Headers.Select(header => (header.Key, PartOf(header.Value, _header)))])
        {
            Topic = record.Topic,
            Partition = record.Partition,
            Offset = record.Offset,
            Timestamp = record.Timestamp,
            DeliveryCount = record.DeliveryCount > 0 ? record.DeliveryCount : null,
        };

        _json.ResetWrittenCount();

        // The topic may have grown since the start.
        ExportWriter.Write(record.Partition < PartitionCount ? export.From(PartitionCount, record.Key) : export, _json);
        ReadOnlySpan<byte> json = _json.WrittenSpan;

        // Only ASCII survives the code pages of Windows PowerShell. JSON has other characters only in strings.
        while (!isForTerminal && json.IndexOfAnyExceptInRange((byte)0, (byte)0x7F) is >= 0 and int start)
        {
            int length = json[start..].IndexOfAnyInRange((byte)0, (byte)0x7F);
            output.Write(json[..start]);
            output.Write(JsonEncodedText.Encode(json.Slice(start, length)).EncodedUtf8Bytes);
            json = json[(start + length)..];
        }

        output.Write(json);
        output.Write("\n"u8);
    }

    private static ExportPart PartOf(byte[]? bytes, ValueText? text) =>
        bytes is null || text is null ? ExportPart.Of(bytes) : new ExportPart(Encoding.UTF8.GetBytes(text.Of(bytes)));
}
