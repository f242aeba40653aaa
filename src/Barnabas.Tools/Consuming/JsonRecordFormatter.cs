using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using Barnabas.Client.Consuming;

namespace Barnabas.Tools.Consuming;

/// <summary>
/// Writes each record as a JSON object on its own line. The deserializers in the properties turn bytes into text. Without one,
/// bytes that are not UTF-8 are shown in hex, beside a member such as <c>valueBase64</c>, as in the console's download. Immutable.
/// </summary>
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
                Write(writer, "value", _header, header.Value, isJson: false);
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
        else if (bytes is null)
        {
            writer.WriteNullValue();
        }
        else if (text is not null)
        {
            writer.WriteStringValue(text.Of(bytes));
        }
        else if (Utf8.IsValid(bytes))
        {
            writer.WriteStringValue(bytes);
        }
        else
        {
            writer.WriteStringValue(Convert.ToHexStringLower(bytes));
            writer.WriteBase64String($"{name}Base64", bytes);
        }
    }
}
