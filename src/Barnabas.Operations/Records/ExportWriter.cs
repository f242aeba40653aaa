using System.Buffers;
using System.Text.Json;

namespace Barnabas.Operations.Records;

/// <summary>Writes the records of <c>--output json</c> and of the console's download. Stateless.</summary>
internal static class ExportWriter
{
    /// <summary>Writes one JSON object, without a line break.</summary>
    public static void Write(in ExportRecord record, IBufferWriter<byte> output)
    {
        using var writer = new Utf8JsonWriter(output, SchemaCodec.Readable);
        writer.WriteStartObject();
        Optional(writer, "topic", record.Topic);
        Optional(writer, "partition", record.Partition);
        Optional(writer, "offset", record.Offset);
        Optional(writer, "timestamp", record.Timestamp);
        Optional(writer, "deliveryCount", record.DeliveryCount);
        Optional(writer, "transaction", record.Transaction);
        writer.WriteStartArray("headers");
        foreach (var (key, value) in record.Headers)
        {
            writer.WriteStartObject();
            writer.WriteString("key", key);
            Write(writer, "value", value);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
        Write(writer, "key", record.Key);
        Write(writer, "value", record.Value);
        Optional(writer, "partitionCount", record.PartitionCount);
        Optional(writer, "keyHash", record.KeyHash);
        writer.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter writer, string name, ExportPart part)
    {
        writer.WritePropertyName(name);
        if (part.Text is null)
        {
            writer.WriteNullValue();
        }
        else if (part.IsJson)
        {
            writer.WriteRawValue(part.Text, skipInputValidation: true);
        }
        else
        {
            writer.WriteStringValue(part.Text);
        }

        if (part.Bytes is not null)
        {
            writer.WriteBase64String($"{name}Base64", part.Bytes);
            Optional(writer, $"{name}Checksum", part.Checksum);
        }

        if (part.Format is not null)
        {
            writer.WriteString($"{name}Format", part.Format);
        }

        if (part.Schema is { } schema)
        {
            writer.WriteStartObject($"{name}Schema");
            Optional(writer, "id", schema.Id.IsGuid ? null : schema.Id.Id);
            Optional(writer, "guid", schema.Id.IsGuid ? schema.Id.ToString() : null);
            Optional(writer, "type", schema.Type?.ToString());
            Optional(writer, "subject", schema.Subject);
            Optional(writer, "version", schema.Version);
            Optional(writer, "message", schema.Message);
            writer.WriteEndObject();
        }
    }

    private static void Optional(Utf8JsonWriter writer, string name, long? number)
    {
        if (number is { } known)
        {
            writer.WriteNumber(name, known);
        }
    }

    private static void Optional(Utf8JsonWriter writer, string name, string? text)
    {
        if (text is not null)
        {
            writer.WriteString(name, text);
        }
    }
}
