using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;

namespace Barnabas.Schemas.Languages;

/// <summary>Reads and prints the JSON in which Avro and JSON Schema are written.</summary>
internal static class JsonText
{
    private const int MaxShownLength = 100;

    /// <summary>Parses a schema's text. Every string of the result can be read.</summary>
    /// <exception cref="InvalidSchemaException">The text is not JSON, or nests too deeply.</exception>
    public static JsonElement ParseSchema(string text, JsonCommentHandling comments)
    {
        byte[] utf8 = Encoding.UTF8.GetBytes(text);
        return FindError(utf8, comments) is { } error
            ? throw new InvalidSchemaException($"The schema {error}")
            : JsonElement.Parse(utf8, new JsonDocumentOptions { MaxDepth = SchemaLimits.MaxDepth, CommentHandling = comments });
    }

    /// <summary>Checks the depth and the strings of a value that a parser has accepted. Reads the value again only if it could fail.</summary>
    /// <exception cref="InvalidPayloadException">The value nests too deeply, or has a string that cannot be read.</exception>
    public static void CheckParsed(ReadOnlySpan<byte> utf8)
    {
        bool mayBeTooDeep = utf8.Length > SchemaLimits.MaxDepth && utf8.Count((byte)'{') + utf8.Count((byte)'[') > SchemaLimits.MaxDepth;
        bool mayBeUnreadable = utf8.IndexOf("\\u"u8) >= 0 || !Utf8.IsValid(utf8);
        if ((mayBeTooDeep || mayBeUnreadable) && FindError(utf8, JsonCommentHandling.Skip) is { } error)
        {
            throw new InvalidPayloadException($"The value {error}");
        }
    }

    /// <summary>Parses a record. Every string of the result can be read.</summary>
    /// <exception cref="InvalidPayloadException">The record is not JSON, or fails <see cref="CheckParsed"/>.</exception>
    public static JsonElement ParseValue(ReadOnlySpan<byte> utf8)
    {
        try
        {
            JsonElement value = JsonElement.Parse(utf8, new JsonDocumentOptions { MaxDepth = SchemaLimits.MaxDepth });
            CheckParsed(utf8);
            return value;
        }
        catch (JsonException e)
        {
            throw new InvalidPayloadException($"The value {FindError(utf8, JsonCommentHandling.Disallow) ?? e.Message}");
        }
    }

    /// <summary>The members of an object, for look-ups in constant time. If a name is repeated, its last value counts, as in Java.</summary>
    public static OrderedDictionary<string, JsonElement> Members(JsonElement value)
    {
        OrderedDictionary<string, JsonElement> members = new(value.GetPropertyCount(), StringComparer.Ordinal);
        foreach (JsonProperty member in value.EnumerateObject())
        {
            members[member.Name] = member.Value;
        }

        return members;
    }

    /// <summary>A member that is a string, or null.</summary>
    public static string? TextOf(JsonElement value, string name) =>
        value.ValueKind == JsonValueKind.Object && value.TryGetProperty(name, out JsonElement member) && member.ValueKind == JsonValueKind.String
            ? member.GetString()
            : null;

    public static int SizeOf(JsonElement value) => JsonMarshal.GetRawUtf8Value(value).Length;

    /// <summary>Appends a value without white space. Numbers stay as they were written, unless <paramref name="printNumber"/> is given.</summary>
    public static StringBuilder AppendJson(this StringBuilder text, JsonElement value, bool sorted, Func<JsonElement, string>? printNumber = null) =>
        text.Append(JsonPrinter.TextOf(value, sorted, printNumber));

    public static StringBuilder AppendMembers(
        this StringBuilder text, IEnumerable<KeyValuePair<string, JsonElement>> members, bool sorted, Func<JsonElement, string>? printNumber)
    {
        foreach ((string name, JsonElement value) in sorted ? members.OrderBy(static member => member.Key, StringComparer.Ordinal) : members)
        {
            text.AppendName(name).AppendJson(value, sorted, printNumber);
        }

        return text;
    }

    public static StringBuilder AppendName(this StringBuilder text, string name) => text.Separate().AppendQuoted(name).Append(':');

    /// <summary>Appends a comma, unless an object or array has just begun.</summary>
    public static StringBuilder Separate(this StringBuilder text) => text[^1] is '{' or '[' ? text : text.Append(',');

    /// <summary>Escapes exactly what Java's Jackson escapes, unlike <see cref="Utf8JsonWriter"/>, because a schema's GUID is a hash of its text.</summary>
    public static StringBuilder AppendQuoted(this StringBuilder text, string value)
    {
        text.Append('"');
        foreach (char character in value)
        {
            _ = character switch
            {
                '"' or '\\' => text.Append('\\').Append(character),
                '\b' => text.Append("\\b"),
                '\f' => text.Append("\\f"),
                '\n' => text.Append("\\n"),
                '\r' => text.Append("\\r"),
                '\t' => text.Append("\\t"),
                < ' ' => text.Append(CultureInfo.InvariantCulture, $"\\u{(int)character:X4}"),
                _ => text.Append(character),
            };
        }

        return text.Append('"');
    }

    /// <summary>The beginning of a value, for a message.</summary>
    public static string Show(JsonElement value)
    {
        ReadOnlySpan<byte> raw = JsonMarshal.GetRawUtf8Value(value);
        return Shorten(Encoding.UTF8.GetString(raw[..Math.Min(raw.Length, 4 * MaxShownLength)]).ReplaceLineEndings(" "));
    }

    /// <summary>The first few of some names, for a message.</summary>
    public static string Show(IEnumerable<string> names)
    {
        string[] first = [.. names.Take(11).Select(Shorten)];
        return first.Length > 10 ? string.Join(", ", first[..10]) + ", …" : string.Join(", ", first);
    }

    public static string Shorten(string text) =>
        text.Length <= MaxShownLength ? text : text[..(char.IsLowSurrogate(text[MaxShownLength]) ? MaxShownLength - 1 : MaxShownLength)] + "…";

    private static string? FindError(ReadOnlySpan<byte> utf8, JsonCommentHandling comments)
    {
        if (!Utf8.IsValid(utf8))
        {
            return "is not valid UTF-8.";
        }

        Utf8JsonReader reader = new(utf8, new JsonReaderOptions { MaxDepth = SchemaLimits.MaxDepth + 1, CommentHandling = comments });
        try
        {
            while (reader.Read())
            {
                if (reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray && reader.CurrentDepth == SchemaLimits.MaxDepth)
                {
                    return $"nests deeper than {SchemaLimits.MaxDepth} levels.";
                }

                if (reader.ValueIsEscaped)
                {
                    _ = reader.GetString();
                }
            }

            return null;
        }
        catch (JsonException) when (utf8.Trim(" \t\r\n"u8).IsEmpty)
        {
            return "is empty.";
        }
        catch (JsonException error)
        {
            string reason = error.Message.Split([" LineNumber:", " Change the reader options"], StringSplitOptions.None)[0];
            return $"is not JSON at line {error.LineNumber + 1}, column {error.BytePositionInLine + 1}: {(reason.Length > 300 ? Shorten(reason) : reason)}";
        }
        catch (InvalidOperationException)
        {
            return $"has half of a surrogate pair in the string at byte {reader.TokenStartIndex}.";
        }
    }
}
