using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Barnabas.Operations.Records;
using Barnabas.Schemas.Wire;

namespace Barnabas.Tools.Producing;

/// <summary>Reads records as <c>--output json</c> and the console's download write them. Owned by one thread.</summary>
internal sealed class JsonRecords
{
    private const string NotUnicode = "it is not valid Unicode; save the file as UTF-8.";
    private const string Advice = "to send each line as a value, leave out --input json";

    private static readonly PartMembers Key = new(
        ExportMember.Key, ExportMember.KeyBase64, ExportMember.KeyFormat, ExportMember.KeySchema, ExportMember.KeyChecksum);

    private static readonly PartMembers Value = new(
        ExportMember.Value, ExportMember.ValueBase64, ExportMember.ValueFormat, ExportMember.ValueSchema, ExportMember.ValueChecksum);

    private readonly ExportMembers _record = new("a record", Enum.GetValues<ExportMember>(), Advice);

    private readonly ExportMembers _header =
        new("a header", [ExportMember.Key, ExportMember.Value, ExportMember.ValueBase64], "it has a key and a value");

    /// <summary>The text of a string in UTF-8, and any other value as it is written.</summary>
    /// <exception cref="InvalidOperationException">The string is not valid Unicode.</exception>
    public static byte[]? BytesOf(JsonElement value)
    {
        ReadOnlySpan<byte> written = JsonMarshal.GetRawUtf8Value(value);
        return value.ValueKind switch
        {
            JsonValueKind.Null => null,
            JsonValueKind.String when !written.Contains((byte)'\\') && Utf8.IsValid(written) => written[1..^1].ToArray(),
            JsonValueKind.String => Encoding.UTF8.GetBytes(value.GetString()!),
            _ => written.ToArray(),
        };
    }

    /// <exception cref="FormatException">It is no record.</exception>
    public ExportRecord Read(JsonElement json)
    {
        try
        {
            ReadMembers(json);
            return Convert();
        }
        catch (InvalidOperationException e)
        {
            throw new FormatException(NotUnicode, e);
        }
    }

    private static JsonElement? Member(JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out JsonElement member) && member.ValueKind != JsonValueKind.Null ? member : null;

    private static long? Number(JsonElement? member, string name) => member switch
    {
        null => null,
        { ValueKind: JsonValueKind.Number } plain when plain.TryGetInt64(out long number) => number,
        { ValueKind: JsonValueKind.Number } other when other.TryGetDecimal(out decimal number) && decimal.IsInteger(number) =>
            long.CreateSaturating(number),
        _ => throw new FormatException($"its {name} is not a whole number."),
    };

    private static ExportPart PartOf(ExportMembers members, PartMembers part)
    {
        byte[]? bytes = members[part.Base64] switch
        {
            null => null,
            { ValueKind: JsonValueKind.String } exact when exact.TryGetBytesFromBase64(out byte[]? decoded) => decoded,
            _ => throw new FormatException($"its {ExportMembers.NameOf(part.Base64)} is not Base64."),
        };
        JsonElement? text = members[part.Text];
        if (!members.Has(part.Text) || (text is null && bytes is null))
        {
            return new ExportPart(null, bytes);
        }

        string? format = members[part.Format]?.ToString();
        SchemaLabel? schema = format is "Hex" or "Text" ? null : LabelOf(members[part.Schema], ExportMembers.NameOf(part.Schema));

        // The console names the format, and puts decoded JSON inside a string.
        bool isJson = text?.ValueKind != JsonValueKind.String || (schema is not null && format is null);
        byte[]? shown = text switch
        {
            null => "null"u8.ToArray(),
            { } json when isJson => JsonMarshal.GetRawUtf8Value(json).ToArray(),
            { } quoted => BytesOf(quoted),
        };
        return new ExportPart(shown, bytes)
        {
            IsJson = isJson,
            Format = format,
            Schema = schema,
            Checksum = bytes is null ? null : members[part.Checksum]?.ToString(),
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
            : new SchemaId(int.CreateSaturating(Number(Member(schema, "id"), "id") ?? throw new FormatException($"its {name} has no id.")));
        return new SchemaLabel(id, Member(schema, "message")?.ToString());
    }

    private void ReadMembers(JsonElement json)
    {
        if (json.ValueKind != JsonValueKind.Object)
        {
            throw new FormatException($"it is not a JSON object; {Advice}.");
        }

        if (!Utf8.IsValid(JsonMarshal.GetRawUtf8Value(json)))
        {
            throw new FormatException(NotUnicode);
        }

        _record.Read(json);
        if (!_record.Has(ExportMember.Value) && _record[ExportMember.ValueBase64] is null)
        {
            throw new FormatException("it has no value; a tombstone needs \"value\": null.");
        }

        if (_record[ExportMember.Transaction] is { } state)
        {
            throw new FormatException($"its transaction is {state}; remove the record, or that member to send it anyway.");
        }
    }

    private ExportRecord Convert() => new(PartOf(_record, Key), PartOf(_record, Value), HeadersOf(_record[ExportMember.Headers]))
    {
        Topic = _record[ExportMember.Topic]?.ToString(),
        Partition = Hint(ExportMember.Partition) is { } partition ? int.CreateSaturating(partition) : null,
        PartitionCount = (int?)Hint(ExportMember.PartitionCount),
        KeyHash = (int?)Hint(ExportMember.KeyHash),
        Offset = Hint(ExportMember.Offset),

        // Records from before Kafka 0.10 have -1.
        Timestamp = Number(_record[ExportMember.Timestamp], "timestamp") is { } time and not -1 ? time : null,
    };

    /// <summary>A number that a record can be sent without.</summary>
    private long? Hint(ExportMember member) =>
        _record[member] is { ValueKind: JsonValueKind.Number } number ? Number(number, ExportMembers.NameOf(member)) : null;

    private (string, ExportPart)[] HeadersOf(JsonElement? headers) => headers switch
    {
        null => [],
        { ValueKind: JsonValueKind.Array } listed => listed.GetArrayLength() == 0 ? [] : [.. listed.EnumerateArray().Select(HeaderOf)],
        { ValueKind: JsonValueKind.Object } named =>
            [.. named.EnumerateObject().Select(static one => (one.Name, new ExportPart(BytesOf(one.Value))))],
        _ => throw new FormatException("its headers are not a list."),
    };

    private (string, ExportPart) HeaderOf(JsonElement json)
    {
        string key = Member(json, "key")?.ToString() ?? throw new FormatException("one of its headers has no key.");
        _header.Read(json);
        return (key, PartOf(_header, Value));
    }

    private sealed record PartMembers(ExportMember Text, ExportMember Base64, ExportMember Format, ExportMember Schema, ExportMember Checksum);
}
