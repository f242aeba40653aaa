using System.Buffers;
using System.Text.Json;

namespace Barnabas.Operations.Records;

/// <summary>Writes the records of <c>--output json</c> and of the console's download. Stateless.</summary>
/// <remarks>The names are encoded in advance, because the writer would convert and check each one for each record.</remarks>
internal static class ExportWriter
{
    private static readonly JsonEncodedText Topic = Name("topic"), Partition = Name("partition"), Offset = Name("offset"),
        Timestamp = Name("timestamp"), DeliveryCount = Name("deliveryCount"), Transaction = Name("transaction"),
        Headers = Name("headers"), PartitionCount = Name("partitionCount"), KeyHash = Name("keyHash");

    private static readonly JsonEncodedText Id = Name("id"), Guid = Name("guid"), Type = Name("type"), Subject = Name("subject"),
        Version = Name("version"), Message = Name("message");

    private static readonly PartNames Key = new("key"), Value = new("value");

    /// <summary>Writes one JSON object, without a line break.</summary>
    public static void Write(in ExportRecord record, IBufferWriter<byte> output)
    {
        using var writer = new Utf8JsonWriter(output, SchemaCodec.Readable);
        writer.WriteStartObject();
        Optional(writer, Topic, record.Topic);
        Optional(writer, Partition, record.Partition);
        Optional(writer, Offset, record.Offset);
        Optional(writer, Timestamp, record.Timestamp);
        Optional(writer, DeliveryCount, record.DeliveryCount);
        Optional(writer, Transaction, record.Transaction);
        writer.WriteStartArray(Headers);
        foreach (var (key, value) in record.Headers)
        {
            writer.WriteStartObject();
            writer.WriteString(Key.Text, key);
            Write(writer, Value, value);
            writer.WriteEndObject();
        }

        writer.WriteEndArray();
        Write(writer, Key, record.Key);
        Write(writer, Value, record.Value);
        Optional(writer, PartitionCount, record.PartitionCount);
        Optional(writer, KeyHash, record.KeyHash);
        writer.WriteEndObject();
    }

    private static JsonEncodedText Name(string name) => JsonEncodedText.Encode(name);

    private static void Write(Utf8JsonWriter writer, PartNames names, in ExportPart part)
    {
        writer.WritePropertyName(names.Text);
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
            writer.WriteBase64String(names.Base64, part.Bytes);
            Optional(writer, names.Checksum, part.Checksum);
        }

        Optional(writer, names.Format, part.Format);
        if (part.Schema is { } schema)
        {
            writer.WriteStartObject(names.Schema);
            Optional(writer, Id, schema.Id.IsGuid ? null : schema.Id.Id);
            Optional(writer, Guid, schema.Id.IsGuid ? schema.Id.ToString() : null);
            Optional(writer, Type, schema.Type?.ToString());
            Optional(writer, Subject, schema.Subject);
            Optional(writer, Version, schema.Version);
            Optional(writer, Message, schema.Message);
            writer.WriteEndObject();
        }
    }

    private static void Optional(Utf8JsonWriter writer, JsonEncodedText name, long? number)
    {
        if (number is { } known)
        {
            writer.WriteNumber(name, known);
        }
    }

    private static void Optional(Utf8JsonWriter writer, JsonEncodedText name, string? text)
    {
        if (text is not null)
        {
            writer.WriteString(name, text);
        }
    }

    private sealed class PartNames(string name)
    {
        public JsonEncodedText Text { get; } = Name(name);

        public JsonEncodedText Base64 { get; } = Name($"{name}Base64");

        public JsonEncodedText Checksum { get; } = Name($"{name}Checksum");

        public JsonEncodedText Format { get; } = Name($"{name}Format");

        public JsonEncodedText Schema { get; } = Name($"{name}Schema");
    }
}
