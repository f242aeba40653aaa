using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Barnabas.Schemas.Languages;

namespace Barnabas.Schemas.Tests.Languages;

/// <summary>Schemas and values are written with single quotes here, so that a case fits on a line.</summary>
internal static class SchemaSamples
{
    public static string Quoted(string text) => text.Replace('\'', '"');

    public static ParsedSchema AvroOf(string text, params (string Name, string Text)[] references) => Parse(SchemaType.Avro, text, references);

    public static ParsedSchema JsonOf(string text, params (string Name, string Text)[] references) => Parse(SchemaType.Json, text, references);

    /// <summary>An Avro record named R.</summary>
    public static string RecordOf(string fields) => $"{{'type':'record','name':'R','fields':[{fields}]}}";

    public static string Repeat(string text, int count) => string.Concat(Enumerable.Repeat(text, count));

    public static string Join(int count, Func<int, string> item) => string.Join(',', Enumerable.Range(0, count).Select(item));

    /// <summary>The rules that are broken, each with its path.</summary>
    public static string Verdict(ParsedSchema reader, ParsedSchema writer) =>
        string.Join("; ", reader.CheckReading(writer).Select(static reason => $"{reason.Rule} {reason.Path}"));

    public static string Decode(ParsedSchema schema, byte[] payload, bool isForEditing = false)
    {
        ArrayBufferWriter<byte> text = new();
        using (Utf8JsonWriter json = new(text, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            if (isForEditing)
            {
                schema.DecodeForEditing(payload, json);
            }
            else
            {
                schema.Decode(payload, json);
            }
        }

        return Encoding.UTF8.GetString(text.WrittenSpan).Replace('"', '\'');
    }

    public static byte[] Encode(ParsedSchema schema, string value)
    {
        ArrayBufferWriter<byte> payload = new();
        schema.Encode(JsonElement.Parse(Quoted(value), new JsonDocumentOptions { MaxDepth = 10_000 }), messageName: null, payload);
        return payload.WrittenSpan.ToArray();
    }

    private static ParsedSchema Parse(SchemaType type, string text, (string Name, string Text)[] references) =>
        SchemaLanguages.Parse(type, Quoted(text), [.. references.Select(static reference => new ResolvedReference(reference.Name, Quoted(reference.Text)))]);
}
