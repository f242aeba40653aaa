using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Barnabas.Client.Consuming;

namespace Barnabas.Tools.Consuming;

/// <summary>Writes each record as a JSON object on its own line. The deserializers in the properties turn bytes into text. Immutable.</summary>
internal sealed class JsonRecordFormatter(IReadOnlyDictionary<string, string> properties) : IRecordFormatter
{
    private static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly ValueText? _key = ValueText.Find(properties, "key.deserializer");
    private readonly ValueText? _value = ValueText.Find(properties, "value.deserializer");
    private readonly ValueText? _header = ValueText.Find(properties, "headers.deserializer");

    public void Write(ConsumerRecord<byte[]?, byte[]?> record, ArrayBufferWriter<byte> output) => Write(record, output, isKeyJson: false, isValueJson: false);

    /// <summary>A key or value that was decoded to JSON is written as such, not as a string.</summary>
    public void Write(ConsumerRecord<byte[]?, byte[]?> record, ArrayBufferWriter<byte> output, bool isKeyJson, bool isValueJson)
    {
        using (Utf8JsonWriter writer = new(output, Options))
        {
            writer.WriteStartObject();
            writer.WriteString("topic", record.Topic);
            writer.WriteNumber("partition", record.Partition);
            writer.WriteNumber("offset", record.Offset);
            writer.WriteNumber("timestamp", record.Timestamp);
            if (record.DeliveryCount > 0)
            {
                writer.WriteNumber("deliveryCount", record.DeliveryCount);
            }

            writer.WriteStartArray("headers");
            foreach (var header in record.Headers)
            {
                writer.WriteStartObject();
                writer.WriteString("key", header.Key);
                writer.WriteString("value", TextOf(_header, header.Value));
                writer.WriteEndObject();
            }

            writer.WriteEndArray();
            Write(writer, "key", _key, record.Key, isKeyJson);
            Write(writer, "value", _value, record.Value, isValueJson);
            writer.WriteEndObject();
        }

        output.Write("\n"u8);
    }

    private static void Write(Utf8JsonWriter writer, string name, ValueText? text, byte[]? bytes, bool isJson)
    {
        writer.WritePropertyName(name);
        if (isJson)
        {
            writer.WriteRawValue(bytes, skipInputValidation: true);
        }
        else
        {
            writer.WriteStringValue(TextOf(text, bytes));
        }
    }

    private static string? TextOf(ValueText? text, byte[]? bytes) => bytes is null ? null : text is null ? Encoding.UTF8.GetString(bytes) : text.Of(bytes);
}
