using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using Barnabas.Client.Records;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Remote;
using Barnabas.Schemas.Wire;

namespace Barnabas.Operations.Records;

/// <summary>Converts between JSON and a key or value that names a schema, for every front end. Immutable.</summary>
/// <param name="Registered">The schema, which is parsed here unless it has been.</param>
/// <param name="Id">How records name the schema.</param>
/// <param name="Message">The Protobuf message to encode, or null for the first one.</param>
internal sealed record SchemaCodec(RemoteSchema Registered, SchemaId Id, string? Message = null)
{
    private readonly Lazy<bool> _takesStrings = new(() => Registered.Parsed.Example(null)?.GetValueKind() == JsonValueKind.String);

    /// <summary>The JSON never becomes part of an HTML page, so it needs few escapes.</summary>
    public static JsonWriterOptions Readable { get; } = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static JsonDocumentOptions Parsing { get; } = new() { MaxDepth = SchemaLimits.MaxDepth };

    public ParsedSchema Schema { get; } = Registered.Parsed;

    /// <summary>Null if the schema was found by its id.</summary>
    public string? Subject { get; init; }

    /// <summary>What errors call the schema.</summary>
    public string Name { get; init; } = "its schema";

    /// <summary>Whether the id goes into a header instead of a prefix.</summary>
    public bool UsesHeader { get; init; }

    /// <summary>Whether the JSON may have a member twice, or text for a decimal, which Confluent's console producers accept.</summary>
    public bool IsLenient { get; init; }

    /// <summary>Whether a record is a single string.</summary>
    public bool TakesStrings => _takesStrings.Value;

    /// <summary>The value of the header that names the schema; null if there is none.</summary>
    public static byte[]? IdHeader(IReadOnlyList<Header> headers, bool isKey)
    {
        for (int index = headers.Count - 1; index >= 0; index--)
        {
            if (headers[index].Key == SchemaHeaders.Name(isKey))
            {
                return headers[index].Value;
            }
        }

        return null;
    }

    /// <summary>Ids begin with 1. Every small big-endian long would name the id 0.</summary>
    public static bool CanExist(SchemaId id) => id.IsGuid || id.Id > 0;

    /// <summary>Replaces the content of <paramref name="json"/>. For <paramref name="isForEditing"/>, see <see cref="ParsedSchema.DecodeForEditing"/>.</summary>
    /// <returns>Whether a number was quoted.</returns>
    /// <exception cref="InvalidPayloadException">The bytes do not fit the schema.</exception>
    public static bool Decode(ParsedSchema schema, FramedData framed, ArrayBufferWriter<byte> json, bool isForEditing = false)
    {
        json.ResetWrittenCount();
        using var writer = new Utf8JsonWriter(json, Readable);
        if (isForEditing)
        {
            return schema.DecodeForEditing(framed.Payload(), writer);
        }

        schema.Decode(framed.Payload(), writer);
        return false;
    }

    /// <summary>A schema for strings takes text without quotes, as in <c>-k alice</c>.</summary>
    public byte[] Quoted(byte[] text) =>
        text is not [(byte)'"' or (byte)'{', ..] && Utf8.IsValid(text) && TakesStrings && !FitsAnotherBranch(text)
            ? [(byte)'"', .. JsonEncodedText.Encode(text).EncodedUtf8Bytes, (byte)'"']
            : text;

    /// <summary>Returns the key or the value, and makes the headers agree with it.</summary>
    /// <exception cref="FormatException">The JSON does not fit. The message continues "the value".</exception>
    public byte[] Encode(byte[] json, Headers headers, bool isKey)
    {
        var payload = new ArrayBufferWriter<byte>(json.Length + 1);
        try
        {
            using var document = JsonDocument.Parse(json, Parsing with { AllowDuplicateProperties = IsLenient });
            if (IsLenient)
            {
                Schema.EncodeLeniently(document.RootElement, Message, payload);
            }
            else
            {
                Schema.Encode(document.RootElement, Message, payload);
            }
        }
        catch (Exception e) when (e is JsonException or InvalidPayloadException or InvalidOperationException)
        {
            string error = e is InvalidPayloadException ? $"does not fit {Name}" : $"must be JSON for {Name}";
            throw new FormatException($"{error}. {e.Message.Split(" LineNumber:")[0].TrimEnd('.')}.", e);
        }

        string name = SchemaHeaders.Name(isKey);
        if (!UsesHeader)
        {
            // Readers prefer the header to the prefix, so a header from another record would name the wrong schema.
            headers.Remove(name);
            return [.. Id.ToArray(), .. payload.WrittenSpan];
        }

        bool isProtobuf = Schema.Type == SchemaType.Protobuf;
        int indexes = isProtobuf && MessageIndexes.TryMeasure(payload.WrittenSpan, out int length) ? length : 0;
        byte[] header = [.. Id.ToArray(), .. payload.WrittenSpan[..indexes]];
        if (!header.AsSpan().SequenceEqual(IdHeader(headers, isKey)))
        {
            headers.Remove(name);
            headers.Add(name, header);
        }

        return payload.WrittenSpan[indexes..].ToArray();
    }

    /// <summary>A union may also take text such as <c>7</c> or <c>null</c> as JSON, which is how <c>consume</c> prints it.</summary>
    private bool FitsAnotherBranch(byte[] text)
    {
        // Spares a schema without alternatives an exception for each record.
        if (!Schema.Text.Contains('[', StringComparison.Ordinal))
        {
            return false;
        }

        try
        {
            Schema.Encode(JsonElement.Parse(text, Parsing), Message, new ArrayBufferWriter<byte>());
            return true;
        }
        catch (Exception e) when (e is JsonException or InvalidPayloadException or InvalidOperationException)
        {
            return false;
        }
    }
}
