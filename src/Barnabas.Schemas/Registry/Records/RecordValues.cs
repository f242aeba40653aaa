using System.Text.Json;

namespace Barnabas.Schemas.Registry.Records;

/// <summary>The values in <c>_schemas</c>, in the format that Confluent's registry and Karapace share.</summary>
internal static class RecordValues
{
    public const string HighestIdMember = "highestId";

    public static RegistryRecord Schema(SchemaVersion version) => Record(new RecordKey(RecordKey.Schema, version.Subject, version.Version), json =>
    {
        json.WriteNumber("version", version.Version);
        json.WriteNumber("id", version.Id);
        json.WriteString("guid", version.Schema.Guid);
        version.Content.Write(json, qualify: false);
        json.WriteBoolean("deleted", version.Deleted);
        if (version.UnknownMembers is { } unknown)
        {
            WriteAll(json, JsonElement.Parse(unknown).EnumerateObject());
        }
    });

    public static RegistryRecord DeleteSubject(SubjectName subject, int upToVersion) =>
        Record(new RecordKey(RecordKey.DeleteSubject, subject), json => json.WriteNumber("version", upToVersion));

    public static RegistryRecord ClearSubject(SubjectName scope) => Record(new RecordKey(RecordKey.ClearSubject, scope), _ => { });

    public static RegistryRecord Mode(SubjectName scope, string mode) => Record(new RecordKey(RecordKey.Mode, scope), json => json.WriteString("mode", mode));

    public static RegistryRecord Config(SubjectName scope, ScopeConfig config) =>
        Record(new RecordKey(RecordKey.Config, scope), json => WriteAll(json, config.Members.EnumerateObject().Where(member => member.Name != "subject")));

    public static RegistryRecord IdMarker(string context, int highestId) =>
        Record(new RecordKey(RecordKey.Noop, new SubjectName(context, RecordKey.IdMarker)), json => json.WriteNumber(HighestIdMember, highestId));

    /// <summary>Reads a version without parsing its schema, so one that we cannot parse is still served.</summary>
    public static SchemaVersion ReadSchema(RecordKey key, ReadOnlySpan<byte> value, Func<string, string> shareText)
    {
        var json = RegistryJson.ParseObject(value);
        if (json.Number("id") is not (>= 0 and int id) || json.Member("schema") is null)
        {
            throw new JsonException("It lacks the id or the schema.");
        }

        var content = SchemaContent.Read(json, key.Subject.Context);
        content = content with { Text = shareText(content.Text) };
        var guid = Guid.TryParse(json.Text("guid"), out var stored) ? stored : SchemaGuid.Of(content);
        JsonProperty[] unknown = [.. json.EnumerateObject().Where(member => !IsKnown(member.Name))];
        return new SchemaVersion(key.Subject, key.Version, id, new StoredSchema(content, guid))
        {
            Deleted = json.Flag("deleted") ?? false,
            UnknownMembers = unknown.Length == 0 ? null : RegistryJson.WriteObject(writer => WriteAll(writer, unknown)).ToArray(),
        };
    }

    /// <summary>The id in a damaged value, or zero. Records may carry that id, so it must not be given out again.</summary>
    public static int SalvageId(ReadOnlySpan<byte> value)
    {
        int start = value.IndexOf("\"id\""u8);
        var digits = start < 0 ? [] : value[(start + 4)..].TrimStart(": \t\r\n\""u8);
        int end = digits.IndexOfAnyExceptInRange((byte)'0', (byte)'9');
        return int.TryParse(end < 0 ? digits : digits[..end], out int id) ? id : 0;
    }

    private static bool IsKnown(string member) =>
        member is "subject" or "version" or "id" or "guid" or "schemaType" or "references" or "metadata" or "ruleSet" or "schema" or "deleted";

    private static void WriteAll(Utf8JsonWriter json, IEnumerable<JsonProperty> members)
    {
        foreach (var member in members)
        {
            member.WriteTo(json);
        }
    }

    private static RegistryRecord Record(RecordKey key, Action<Utf8JsonWriter> members) => new(key.Spell(), RegistryJson.WriteObject(json =>
    {
        if (key.SubjectText is { } subject)
        {
            json.WriteString("subject", subject);
        }

        members(json);
    }).ToArray());
}
