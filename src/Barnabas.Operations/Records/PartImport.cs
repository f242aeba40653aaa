using System.Buffers;
using System.Text.Json;
using System.Text.Unicode;
using Barnabas.Client.Records;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Remote;
using Barnabas.Schemas.Wire;

namespace Barnabas.Operations.Records;

/// <summary>Turns the keys, the values or the headers of a file into the bytes to send. Owned by one thread.</summary>
/// <remarks><c>schemas</c> is null without a registry.</remarks>
internal sealed class PartImport(bool isKey, ImportOptions options, TargetSchemas? schemas, Action<string> warn)
{
    private readonly string _name = isKey ? "key" : "value";
    private readonly ArrayBufferWriter<byte> _decoded = new();
    private readonly Lazy<bool?> _namesSchemas = new(() => options.NamesSchemas?.Invoke(isKey));

    /// <summary>Receives the name of the schema each time that text is encoded.</summary>
    public Action<string>? OnEncoded { get; init; }

    private string RawAdvice => options.RawAdvice;

    /// <summary>A subject may only document a topic, whose readers could not parse a schema's prefix.</summary>
    private bool IsSubjectUnused => !options.RequiresRegistry && schemas?.Latest is not null && _namesSchemas.Value == false;

    private string UnusedSubject => field ??= $"{schemas!.Subject} is not used, because the topic's newest {_name}s name no schema. "
        + "Text is sent as it is. To encode it, as release 0.6.0 did, add --schema-registry.";

    /// <summary>False once it is known that such text is sent as it is.</summary>
    public bool Encodes(byte[]? text) => text is not null && !options.IsRaw && schemas is { LacksSubject: false };

    /// <exception cref="FormatException">The part is refused.</exception>
    public byte[]? BytesOf(in ExportPart part, Headers headers)
    {
        try
        {
            return part switch
            {
                { Bytes: { } bytes } => Exact(part, bytes, headers),
                { Text: { } text } when !options.IsRaw && schemas?.Outage is not null => Unchecked(part, text, headers),
                { Text: { } text } when !options.IsRaw && IsSubjectUnused => Plain(text),
                { Text: { } text } when !options.IsRaw && (part.Schema is not null || schemas?.Latest is not null) =>
                    BySchema(part, text, headers),
                _ => part.Text,
            };
        }
        catch (Exception e) when (e is RegistryException or InvalidSchemaException)
        {
            throw new FormatException($"the schema of its {_name} is unknown. {e.Message.TrimEnd('.')}. {RawAdvice}", e);
        }
    }

    private byte[] Plain(byte[] text)
    {
        warn(UnusedSubject);
        return text;
    }

    /// <summary>A topic without schemas does not depend on the registry.</summary>
    private byte[] Unchecked(in ExportPart part, byte[] text, Headers headers)
    {
        bool mayNeedSchema = part.Schema is not null || options.RequiresRegistry
            || (!TryFrame(text, headers, out _) && _namesSchemas.Value == true);
        return mayNeedSchema ? throw RegistryIsDown() : text;
    }

    private FormatException RegistryIsDown() =>
        new($"its {_name} may need a schema, and the registry is not available. {RawAdvice}", schemas!.Outage);

    private byte[] Exact(in ExportPart part, byte[] bytes, Headers headers)
    {
        if (part.Text is { } text && !options.PrefersBytes && !Agree(part, text, bytes, headers))
        {
            throw new FormatException($"{_name} and {_name}Base64 disagree, so one of them was edited. "
                + $"Remove {_name}Base64 to send the text in {_name}, or add --prefer-base64 to send the bytes.");
        }

        if (!options.IsRaw && schemas?.Latest is not null && !IsSubjectUnused)
        {
            CheckSubject(bytes, headers);
        }
        else if (!options.IsRaw && options.ChecksBytes && schemas?.Outage is not null)
        {
            throw RegistryIsDown();
        }

        return bytes;
    }

    private bool Agree(in ExportPart part, byte[] text, byte[] bytes, Headers headers)
    {
        if (part.Checksum is not null)
        {
            return part.Checksum == part.ComputeChecksum();
        }

        if (part.Format is not ("Avro" or "Protobuf") || part.IsJson)
        {
            return TextForms.Agree(text, bytes, part.Format);
        }

        // A download of 0.5.0 has no checksum, and may have been decoded with a pasted schema.
        if (part.Schema is not null && Decodes(bytes, headers) == true)
        {
            return TextForms.AreSameJson(text, _decoded.WrittenSpan);
        }

        string problem = $"{_name} cannot be compared with {_name}Base64, because its schema is not available.";
        if (options.RequiresRegistry)
        {
            throw new FormatException($"its {problem} If you have not edited the file, add --prefer-base64.");
        }

        warn($"A {problem} {_name}Base64 is sent, and any edits of {_name} are ignored. "
            + "Add --schema-registry to check such records, or else refuse them.");
        return true;
    }

    private byte[] BySchema(in ExportPart part, byte[] text, Headers headers)
    {
        // Encoded bytes can be valid UTF-8, and are then exported as text.
        if (part is { Schema: null, IsJson: false } && TryFrame(text, headers, out _))
        {
            CheckSubject(text, headers);
            return Decodes(text, headers) != false
                ? text
                : throw new FormatException($"its {_name} does not fit the schema that its bytes name. {RawAdvice}");
        }

        bool usesHeader = SchemaCodec.IdHeader(headers, isKey) is not null
            || (part.Schema is null && options.SchemaIdInHeader);
        if (schemas is null && usesHeader && part.Format == "JSON Schema")
        {
            // With the id in a header, the text is the whole payload.
            return text;
        }

        SchemaCodec codec = schemas?.CodecFor(part.Schema, usesHeader) ?? throw new FormatException(
            $"its {_name} needs the schema {part.Schema?.Id}, which was not found. Name a registry with --schema-registry, "
            + $"and register the schema there as {options.Topic}-{_name}. {RawAdvice}");
        codec = codec with { UsesHeader = usesHeader };
        try
        {
            byte[] encoded = codec.Encode(part.Schema is null && !part.IsJson ? Quoted(text, codec) : text, headers, isKey);
            OnEncoded?.Invoke(codec.Name);
            return encoded;
        }
        catch (FormatException e)
        {
            throw new FormatException($"its {_name} {e.Message} {RawAdvice}", e);
        }
    }

    /// <summary>A schema for strings takes text without quotes, as in <c>-k alice</c>.</summary>
    private static byte[] Quoted(byte[] text, SchemaCodec codec) =>
        text is not [(byte)'"' or (byte)'{', ..] && Utf8.IsValid(text)
        && codec.Schema.Example(null)?.GetValueKind() == JsonValueKind.String && !FitsAnotherBranch(text, codec)
            ? [(byte)'"', .. JsonEncodedText.Encode(text).EncodedUtf8Bytes, (byte)'"']
            : text;

    /// <summary>A union may also take text such as <c>7</c> or <c>null</c> as JSON, which is how <c>consume</c> prints it.</summary>
    private static bool FitsAnotherBranch(byte[] text, SchemaCodec codec)
    {
        // Spares a schema without alternatives an exception for each record.
        if (!codec.Schema.Text.Contains('[', StringComparison.Ordinal))
        {
            return false;
        }

        try
        {
            codec.Schema.Encode(JsonElement.Parse(text, SchemaCodec.Parsing), codec.Message, new ArrayBufferWriter<byte>());
            return true;
        }
        catch (Exception e) when (e is JsonException or InvalidPayloadException or InvalidOperationException)
        {
            return false;
        }
    }

    private void CheckSubject(byte[] bytes, Headers headers)
    {
        if (!TryFrame(bytes, headers, out FramedData framed)
            || schemas!.Find(framed.Id) is not { } schema
            || !schemas.IsInSubject(framed.Id, schema))
        {
            string problem = $"{_name} names no schema of {schemas!.Subject}, so consumers may fail to decode it.";
            if (options.ChecksBytes)
            {
                throw new FormatException($"its {problem} {RawAdvice}");
            }

            warn($"A {problem} Its bytes are sent unchanged. To convert such records, export them with 'consume --decode'.");
        }
    }

    /// <summary>Null if the bytes name no known schema.</summary>
    private bool? Decodes(byte[] bytes, Headers headers)
    {
        if (!TryFrame(bytes, headers, out FramedData framed) || schemas?.Find(framed.Id) is not { } schema)
        {
            return null;
        }

        try
        {
            SchemaCodec.Decode(schema.Parsed, framed, _decoded);
            return true;
        }
        catch (InvalidPayloadException)
        {
            return false;
        }
    }

    private bool TryFrame(byte[] bytes, Headers headers, out FramedData framed) =>
        FramedData.TryRead(bytes, SchemaCodec.IdHeader(headers, isKey), out framed) && SchemaCodec.CanExist(framed.Id);
}
