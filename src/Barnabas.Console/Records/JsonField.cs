using System.Text;
using System.Text.Json;

namespace Barnabas.WebConsole.Records;

/// <summary>A path such as <c>.items.sku</c> into JSON. An array on the way stands for any of its elements. Immutable.</summary>
internal sealed class JsonField(string path)
{
    private readonly byte[][] _names = Array.ConvertAll(path[1..].Split('.'), Encoding.UTF8.GetBytes);

    /// <summary>False if the bytes are not JSON, or lack the field.</summary>
    public bool Satisfies(ReadOnlySpan<byte> json, Comparison test)
    {
        // Avoids the cost of an exception for most other formats.
        if (json.TrimStart(" \t\r\n"u8) is not [(byte)'{' or (byte)'[', ..])
        {
            return false;
        }

        try
        {
            var reader = new Utf8JsonReader(json);
            return reader.Read() && Search(ref reader, _names, test);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return false;
        }
    }

    /// <summary>The reader's limit of 64 levels bounds the recursion.</summary>
    private static bool Search(ref Utf8JsonReader reader, ReadOnlySpan<byte[]> names, Comparison test)
    {
        if (reader.TokenType is not (JsonTokenType.StartArray or JsonTokenType.StartObject))
        {
            return names.IsEmpty && test.Holds(reader.ValueIsEscaped ? Encoding.UTF8.GetBytes(reader.GetString()!) : reader.ValueSpan, reader.TokenType == JsonTokenType.Number);
        }

        while (reader.Read() && reader.TokenType is not (JsonTokenType.EndArray or JsonTokenType.EndObject))
        {
            bool isElement = reader.TokenType != JsonTokenType.PropertyName;
            if (!isElement && (names.IsEmpty || !reader.ValueTextEquals(names[0])))
            {
                reader.Skip();
            }
            else if (isElement ? Search(ref reader, names, test) : reader.Read() && Search(ref reader, names[1..], test))
            {
                return true;
            }
        }

        return false;
    }
}
