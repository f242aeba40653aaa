using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using Barnabas.Protocol.Configuration;

namespace Barnabas.Schemas.Registry;

/// <summary>Reads and writes the compact JSON of records, requests and responses. Whatever is malformed throws a <see cref="JsonException"/>.</summary>
internal static class RegistryJson
{
    public static JsonWriterOptions Compact { get; } = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static ReadOnlyMemory<byte> Write(Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer, Compact))
        {
            write(json);
        }

        return buffer.WrittenMemory;
    }

    public static ReadOnlyMemory<byte> WriteObject(Action<Utf8JsonWriter> members) => Write(json =>
    {
        json.WriteStartObject();
        members(json);
        json.WriteEndObject();
    });

    /// <summary>Parses an object, all of whose strings can then be read without an exception.</summary>
    public static JsonElement ParseObject(ReadOnlySpan<byte> text)
    {
        text = TextFile.WithoutMark(text);
        if (!Utf8.IsValid(text))
        {
            throw new JsonException("It is not in UTF-8.");
        }

        if (text.IndexOf("\\ud"u8) >= 0 || text.IndexOf("\\uD"u8) >= 0)
        {
            CheckSurrogates(text);
        }

        var root = JsonElement.Parse(text);
        return root.ValueKind == JsonValueKind.Object ? root : throw new JsonException("It is not a JSON object.");
    }

    /// <summary>The member, unless it is missing or null.</summary>
    public static JsonElement? Member(this JsonElement owner, string name) =>
        owner.TryGetProperty(name, out var member) && member.ValueKind != JsonValueKind.Null ? member : null;

    public static JsonElement? Member(this JsonElement owner, string name, JsonValueKind kind) => owner.Member(name) switch
    {
        { } member when member.ValueKind != kind => throw new JsonException($"'{name}' must be a JSON {kind.ToString().ToLowerInvariant()}."),
        var member => member,
    };

    public static string? Text(this JsonElement owner, string name) => owner.Member(name, JsonValueKind.String)?.GetString();

    public static int? Number(this JsonElement owner, string name) => owner.Member(name) switch
    {
        null => null,
        { ValueKind: JsonValueKind.Number } member when member.TryGetInt32(out int number) => number,
        { ValueKind: JsonValueKind.String } member when int.TryParse(member.GetString(), out int number) => number,
        _ => throw new JsonException($"'{name}' must be a 32-bit integer."),
    };

    public static bool? Flag(this JsonElement owner, string name) => owner.Member(name) switch
    {
        null => null,
        { ValueKind: JsonValueKind.True } => true,
        { ValueKind: JsonValueKind.False } => false,
        { ValueKind: JsonValueKind.String } member when bool.TryParse(member.GetString(), out bool flag) => flag,
        _ => throw new JsonException($"'{name}' must be true or false."),
    };

    private static void CheckSurrogates(ReadOnlySpan<byte> text)
    {
        var reader = new Utf8JsonReader(text);
        try
        {
            while (reader.Read())
            {
                if (reader.ValueIsEscaped)
                {
                    reader.GetString();
                }
            }
        }
        catch (InvalidOperationException failure)
        {
            throw new JsonException("A string contains half of a surrogate pair.", failure);
        }
    }
}
