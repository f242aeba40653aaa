using System.Collections;
using System.Globalization;
using System.Text.Json;

namespace Barnabas.Tools.Presenting;

/// <summary>Writes a listing as JSON: an indented array of objects, one document for each run. Stateless.</summary>
internal static class JsonListing
{
    private static readonly JsonWriterOptions Options = new() { Indented = true, Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static string Text(Listing listing)
    {
        using MemoryStream bytes = new();
        using (Utf8JsonWriter writer = new(bytes, Options))
        {
            Write(writer, listing);
        }

        return System.Text.Encoding.UTF8.GetString(bytes.GetBuffer(), 0, (int)bytes.Length);
    }

    public static string NameOf(string column)
    {
        string[] words = column.Split([' ', '-', '_'], StringSplitOptions.RemoveEmptyEntries);
        string joined = string.Concat(words.Select(static word => char.ToUpperInvariant(word[0]) + word[1..].ToLowerInvariant()));
        return char.ToLowerInvariant(joined[0]) + joined[1..];
    }

    private static void Write(Utf8JsonWriter writer, Listing listing)
    {
        string[] names = [.. listing.Columns.Select(NameOf)];
        writer.WriteStartArray();
        foreach (object?[] row in listing.Rows)
        {
            writer.WriteStartObject();
            for (int i = 0; i < row.Length; i++)
            {
                writer.WritePropertyName(names[i]);
                Write(writer, row[i]);
            }

            writer.WriteEndObject();
        }

        writer.WriteEndArray();
    }

    private static void Write(Utf8JsonWriter writer, object? cell)
    {
        switch (cell)
        {
            case null:
                writer.WriteNullValue();
                break;
            case Listing nested:
                Write(writer, nested);
                break;
            case string text:
                writer.WriteStringValue(text);
                break;
            case bool truth:
                writer.WriteBooleanValue(truth);
                break;
            case int number:
                writer.WriteNumberValue(number);
                break;
            case long number:
                writer.WriteNumberValue(number);
                break;
            case ByteCount size:
                writer.WriteNumberValue(size.Bytes);
                break;
            case double number when double.IsFinite(number):
                writer.WriteNumberValue(number);
                break;
            case IReadOnlyDictionary<string, string?> map:
                writer.WriteStartObject();
                foreach (var (key, value) in map)
                {
                    writer.WriteString(key, value);
                }

                writer.WriteEndObject();
                break;
            case OrderedDictionary<string, object?> properties:
                writer.WriteStartObject();
                foreach (var (key, value) in properties)
                {
                    writer.WritePropertyName(key);
                    Write(writer, value);
                }

                writer.WriteEndObject();
                break;
            case IEnumerable list:
                writer.WriteStartArray();
                foreach (object? element in list)
                {
                    Write(writer, element);
                }

                writer.WriteEndArray();
                break;
            default:
                writer.WriteStringValue(Convert.ToString(cell, CultureInfo.InvariantCulture));
                break;
        }
    }
}
