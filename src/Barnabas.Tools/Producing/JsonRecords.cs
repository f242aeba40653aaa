using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Barnabas.Operations.Records;
using Barnabas.Schemas.Wire;
using Barnabas.Tools.CommandLine;

namespace Barnabas.Tools.Producing;

/// <summary>Reads a record as <c>--output json</c> and the console's download write it. Stateless.</summary>
internal static class JsonRecords
{
    private const string NotUnicode = "it is not valid Unicode; save the file as UTF-8.";

    private static readonly PartNames Key = new("key"), Value = new("value");

    private static readonly string[] HeaderMembers = ["key", "value", "valueBase64"];

    private static readonly string[] Members =
    [
        "key", "keyBase64", "value", "valueBase64", "headers", "timestamp", "partition",
        "topic", "offset", "deliveryCount", "transaction", "keyFormat", "valueFormat", "keySchema", "valueSchema",
        "keyChecksum", "valueChecksum", "partitionCount", "keyHash",
    ];

    /// <exception cref="FormatException">It is no record.</exception>
    public static ExportRecord Read(JsonElement json)
    {
        try
        {
            return Convert(json);
        }
        catch (InvalidOperationException e)
        {
            throw new FormatException(NotUnicode, e);
        }
    }

    private static ExportRecord Convert(JsonElement json)
    {
        Check(json);
        return new ExportRecord(PartOf(json, Key), PartOf(json, Value), [.. HeadersOf(Member(json, "headers"))])
        {
            Topic = Member(json, "topic")?.ToString(),
            Partition = Hint(json, "partition") is { } partition ? int.CreateSaturating(partition) : null,
            PartitionCount = (int?)Hint(json, "partitionCount"),
            KeyHash = (int?)Hint(json, "keyHash"),
            Offset = Hint(json, "offset"),

            // Records from before Kafka 0.10 have -1.
            Timestamp = Number(json, "timestamp") is { } time and not -1 ? time : null,
        };
    }

    private static void Check(JsonElement json)
    {
        const string Advice = "to send each line as a value, leave out --input json";
        if (json.ValueKind != JsonValueKind.Object)
        {
            throw new FormatException($"it is not a JSON object; {Advice}.");
        }

        if (!Utf8.IsValid(JsonMarshal.GetRawUtf8Value(json)))
        {
            throw new FormatException(NotUnicode);
        }

        CheckMembers(json, "a record", Members, Advice);
        if (!json.TryGetProperty("value", out _) && Member(json, "valueBase64") is null)
        {
            throw new FormatException("it has no value; a tombstone needs \"value\": null.");
        }

        if (Member(json, "transaction") is { } state)
        {
            throw new FormatException($"its transaction is {state}; remove the record, or that member to send it anyway.");
        }
    }

    private static void CheckMembers(JsonElement json, string owner, string[] known, string advice)
    {
        Span<bool> isSeen = stackalloc bool[known.Length];
        isSeen.Clear();
        foreach (JsonProperty member in json.EnumerateObject())
        {
            int index = Array.IndexOf(known, member.Name);
            if (index < 0)
            {
                throw new FormatException($"{owner} has no member '{member.Name}'; {Suggestion.For(member.Name, known, advice)}");
            }

            if (isSeen[index])
            {
                throw new FormatException($"it has the member '{member.Name}' twice.");
            }

            isSeen[index] = true;
        }
    }

    private static JsonElement? Member(JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out JsonElement member) && member.ValueKind != JsonValueKind.Null ? member : null;

    private static long? Number(JsonElement json, string name) => Member(json, name) switch
    {
        null => null,
        { ValueKind: JsonValueKind.Number } member when member.TryGetDecimal(out decimal number) && decimal.IsInteger(number) =>
            long.CreateSaturating(number),
        _ => throw new FormatException($"its {name} is not a whole number."),
    };

    /// <summary>A number that a record can be sent without.</summary>
    private static long? Hint(JsonElement json, string name) =>
        Member(json, name) is { ValueKind: JsonValueKind.Number } ? Number(json, name) : null;

    private static ExportPart PartOf(JsonElement json, PartNames names)
    {
        byte[]? bytes = Member(json, names.Base64) switch
        {
            null => null,
            { ValueKind: JsonValueKind.String } exact when exact.TryGetBytesFromBase64(out byte[]? decoded) => decoded,
            _ => throw new FormatException($"its {names.Base64} is not Base64."),
        };
        if (!json.TryGetProperty(names.Text, out JsonElement text) || (text.ValueKind == JsonValueKind.Null && bytes is null))
        {
            return new ExportPart(null, bytes);
        }

        string? format = Member(json, names.Format)?.ToString();
        SchemaLabel? schema = format is "Hex" or "Text" ? null : LabelOf(Member(json, names.Schema), names.Schema);

        // The console names the format, and puts decoded JSON inside a string.
        bool isJson = text.ValueKind != JsonValueKind.String || (schema is not null && format is null);
        return new ExportPart(isJson ? JsonMarshal.GetRawUtf8Value(text).ToArray() : Bytes(text), bytes)
        {
            IsJson = isJson,
            Format = format,
            Schema = schema,
            Checksum = bytes is null ? null : Member(json, names.Checksum)?.ToString(),
        };
    }

    /// <summary>Null if no schema has decoded the part.</summary>
    private static SchemaLabel? LabelOf(JsonElement? member, string name)
    {
        if (member is not { } schema || Member(schema, "fault") is not null)
        {
            return null;
        }

        SchemaId id = Guid.TryParse(Member(schema, "guid")?.ToString(), out Guid guid)
            ? new SchemaId(guid)
            : new SchemaId(int.CreateSaturating(Number(schema, "id") ?? throw new FormatException($"its {name} has no id.")));
        return new SchemaLabel(id, Member(schema, "message")?.ToString());
    }

    private static byte[]? Bytes(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Null => null,
        JsonValueKind.String => Encoding.UTF8.GetBytes(value.GetString()!),
        _ => JsonMarshal.GetRawUtf8Value(value).ToArray(),
    };

    private static IEnumerable<(string, ExportPart)> HeadersOf(JsonElement? headers) => headers switch
    {
        null => [],
        { ValueKind: JsonValueKind.Object } named => named.EnumerateObject().Select(static one => (one.Name, new ExportPart(Bytes(one.Value)))),
        { ValueKind: JsonValueKind.Array } listed => listed.EnumerateArray().Select(HeaderOf),
        _ => throw new FormatException("its headers are not a list."),
    };

    private static (string, ExportPart) HeaderOf(JsonElement json)
    {
        string key = Member(json, "key")?.ToString() ?? throw new FormatException("one of its headers has no key.");
        CheckMembers(json, "a header", HeaderMembers, "it has a key and a value");
        return (key, PartOf(json, Value));
    }

    private sealed record PartNames(string Text, string Base64, string Format, string Schema, string Checksum)
    {
        public PartNames(string name)
            : this(name, $"{name}Base64", $"{name}Format", $"{name}Schema", $"{name}Checksum")
        {
        }
    }
}
