using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.Protocol.Configuration;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Remote;
using Barnabas.Tools.CommandLine;

namespace Barnabas.Tools.Schemas;

/// <summary>Schemas as people write and read them. Stateless.</summary>
internal static class SchemaText
{
    private static readonly JsonDocumentOptions Lenient = new() { CommentHandling = JsonCommentHandling.Skip, MaxDepth = 1000 };

    private static readonly JsonWriterOptions Indented =
        new() { Indented = true, NewLine = "\n", MaxDepth = 1000, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Reads a file with the line ends that give the same schema on every system.</summary>
    /// <exception cref="UsageException">The file cannot be read.</exception>
    public static string Load(string flag, string path)
    {
        try
        {
            string text = TextFile.Read(path).Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');
            return string.IsNullOrWhiteSpace(text) ? throw new UsageException($"{flag}: {path} is empty.") : text;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException or ArgumentException)
        {
            throw new UsageException($"{flag}: {path} cannot be read: {e.Message}");
        }
    }

    /// <summary>The type that is named, or else that of the file's extension, or else the one that the text looks like. Avro is the API's default.</summary>
    public static SchemaType TypeOf(string flag, string? named, string? path, string text) =>
        (named?.Trim() ?? Path.GetExtension(path))?.ToLowerInvariant() switch
        {
            "avro" or ".avsc" => SchemaType.Avro,
            "protobuf" or ".proto" => SchemaType.Protobuf,
            "json" => SchemaType.Json,
            _ when named is not null => throw new UsageException($"{flag} is '{named}'; it is avro, protobuf or json."),
            _ => Guess(text),
        };

    /// <summary>Indents the JSON that a registry keeps in one line.</summary>
    public static string Readable(SchemaSource source) =>
        source.Type != SchemaType.Protobuf && TryParse(source.Text) is { } json ? Indent(json) : source.Text.TrimEnd();

    /// <summary>Reads references as Confluent's tools take them: a JSON array of objects with a name, a subject and a version.</summary>
    public static SchemaSource.Reference[] References(string flag, string json)
    {
        try
        {
            return SchemaSource.ReferencesFromJson(JsonNode.Parse(json));
        }
        catch (Exception e) when (e is JsonException or FormatException or InvalidOperationException or ArgumentException)
        {
            throw new UsageException($$"""{{flag}} is not like [{"name":"shop.Address","subject":"address","version":1}]: {{e.Message}}""");
        }
    }

    private static string Indent(JsonElement json)
    {
        var text = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(text, Indented);
        json.WriteTo(writer);
        writer.Flush();
        return Encoding.UTF8.GetString(text.WrittenSpan);
    }

    private static SchemaType Guess(string text)
    {
        if (TryParse(text) is not { ValueKind: JsonValueKind.Object } json)
        {
            return text.TrimStart() is ['{' or '[' or '"', ..] ? SchemaType.Avro : SchemaType.Protobuf;
        }

        string? type = json.TryGetProperty("type", out JsonElement value) && value.ValueKind == JsonValueKind.String ? value.GetString() : null;
        return type is null or "object" or "integer" or "number" || json.TryGetProperty("$schema", out _) ? SchemaType.Json : SchemaType.Avro;
    }

    /// <summary>Null if the text is not JSON.</summary>
    private static JsonElement? TryParse(string text)
    {
        try
        {
            return JsonElement.Parse(text, Lenient);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
