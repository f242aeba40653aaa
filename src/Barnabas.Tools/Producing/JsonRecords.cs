using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Barnabas.Client.Records;
using Barnabas.Tools.CommandLine;

namespace Barnabas.Tools.Producing;

/// <summary>Reads a record as <c>--output json</c> and the console's download write it. Stateless.</summary>
internal static class JsonRecords
{
    private const string NotUnicode = "it is not valid Unicode; save the file as UTF-8.";

    private static readonly string[] HeaderMembers = ["key", "value", "valueBase64"];

    private static readonly string[] Members =
    [
        "key", "keyBase64", "value", "valueBase64", "headers", "timestamp", "partition",
        "topic", "offset", "deliveryCount", "transaction", "keyFormat", "valueFormat", "keySchema", "valueSchema",
    ];

    /// <param name="json">The record.</param>
    /// <param name="template">What the flags give to every record.</param>
    /// <param name="keepsPartition">Whether the record's own partition counts.</param>
    /// <exception cref="FormatException">It is no record.</exception>
    public static ProducerRecord<byte[]?, byte[]?> Read(JsonElement json, ProducerRecord<byte[]?, byte[]?> template, bool keepsPartition)
    {
        try
        {
            return Convert(json, template, keepsPartition);
        }
        catch (InvalidOperationException e)
        {
            throw new FormatException(NotUnicode, e);
        }
    }

    private static ProducerRecord<byte[]?, byte[]?> Convert(JsonElement json, ProducerRecord<byte[]?, byte[]?> template, bool keepsPartition)
    {
        Check(json);
        return template with
        {
            Partition = keepsPartition ? int.CreateSaturating(Number(json, "partition") ?? throw new FormatException("it has no partition.")) : template.Partition,

            // Records from before Kafka 0.10 have -1.
            Timestamp = Number(json, "timestamp") is { } time and not -1 ? time : null,
            Key = template.Key ?? Bytes(json, "key"),
            Value = Bytes(json, "value"),
            Headers = new Headers([.. HeadersOf(Member(json, "headers")), .. template.Headers ?? []]),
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

    private static byte[]? Bytes(JsonElement json, string name) => Member(json, $"{name}Base64") switch
    {
        null => json.TryGetProperty(name, out JsonElement member) ? Bytes(member) : null,
        { ValueKind: JsonValueKind.String } exact when exact.TryGetBytesFromBase64(out byte[]? bytes) => bytes,
        _ => throw new FormatException($"its {name}Base64 is not Base64."),
    };

    private static byte[]? Bytes(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Null => null,
        JsonValueKind.String => Encoding.UTF8.GetBytes(value.GetString()!),
        _ => JsonMarshal.GetRawUtf8Value(value).ToArray(),
    };

    private static IEnumerable<Header> HeadersOf(JsonElement? headers) => headers switch
    {
        null => [],
        { ValueKind: JsonValueKind.Object } named => named.EnumerateObject().Select(static one => new Header(one.Name, Bytes(one.Value))),
        { ValueKind: JsonValueKind.Array } listed => listed.EnumerateArray().Select(HeaderOf),
        _ => throw new FormatException("its headers are not a list."),
    };

    private static Header HeaderOf(JsonElement json)
    {
        string key = Member(json, "key")?.ToString() ?? throw new FormatException("one of its headers has no key.");
        CheckMembers(json, "a header", HeaderMembers, "it has a key and a value");
        return new Header(key, Bytes(json, "value"));
    }
}
