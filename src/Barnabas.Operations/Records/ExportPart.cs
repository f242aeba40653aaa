using System.Buffers;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Unicode;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Wire;

namespace Barnabas.Operations.Records;

/// <summary>A key, a value or a header's value in an export. A part with neither text nor bytes is null.</summary>
/// <param name="Text">What the user sees and may edit, in UTF-8.</param>
/// <param name="Bytes">The exact bytes, if the text does not determine them.</param>
internal readonly record struct ExportPart(byte[]? Text, byte[]? Bytes = null)
{
    /// <summary>Whether the file has the text as a JSON value, and not inside a string.</summary>
    public bool IsJson { get; init; }

    /// <summary>The console's name for the form of the text, such as Avro or Long.</summary>
    public string? Format { get; init; }

    public SchemaLabel? Schema { get; init; }

    /// <summary>Covers text and bytes, so that an import notices an edit without having to decode the bytes.</summary>
    public string? Checksum { get; init; }

    public static ExportPart Of(byte[]? bytes) =>
        bytes is null || Utf8.IsValid(bytes) ? new ExportPart(bytes) : new ExportPart(TextForms.Hex(bytes), bytes);

    /// <summary>Keeps the bytes only if encoding the JSON would give others, as with unknown Protobuf fields.</summary>
    public static ExportPart Decoded(byte[] bytes, FramedData framed, ParsedSchema schema, byte[] json)
    {
        var label = new SchemaLabel(framed.Id, schema.MessageOf(framed.Payload())) { Type = schema.Type };
        return new ExportPart(json, IsReversible(json, framed, schema, label) ? null : bytes) { Schema = label };
    }

    public ExportPart WithChecksum() => Bytes is null ? this : this with { Checksum = ComputeChecksum() };

    /// <summary>Ignores indentation and escapes, which tools such as jq change.</summary>
    public string ComputeChecksum()
    {
        var content = new ArrayBufferWriter<byte>();
        if (IsJson)
        {
            using var writer = new Utf8JsonWriter(content);
            JsonElement.Parse(Text, SchemaCodec.Parsing).WriteTo(writer);
        }
        else
        {
            content.Write<byte>(Text);
        }

        content.Write<byte>(Bytes);
        return Convert.ToHexStringLower(SHA256.HashData(content.WrittenSpan), 0, sizeof(long));
    }

    private static bool IsReversible(byte[] json, FramedData framed, ParsedSchema schema, SchemaLabel label)
    {
        try
        {
            using var document = JsonDocument.Parse(json, SchemaCodec.Parsing with { AllowDuplicateProperties = false });
            var payload = new ArrayBufferWriter<byte>(json.Length);
            schema.Encode(document.RootElement, label.Message, payload);

            // An encoded null would be taken for a tombstone.
            return document.RootElement.ValueKind != JsonValueKind.Null && payload.WrittenSpan.SequenceEqual(framed.Payload());
        }
        catch (Exception e) when (e is JsonException or InvalidPayloadException)
        {
            return false;
        }
    }
}
