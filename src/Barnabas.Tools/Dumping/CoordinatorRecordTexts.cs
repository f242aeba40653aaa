using System.Buffers.Binary;
using System.Text.Json.Nodes;
using Barnabas.Protocol.Generator.Schemas;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;

namespace Barnabas.Tools.Dumping;

/// <summary>Reads the records of coordinators, whose keys start with a type and whose values start with a version. Immutable.</summary>
/// <param name="area">The area of the definitions: group, transaction or share.</param>
internal sealed class CoordinatorRecordTexts(string area) : IRecordTexts
{
    private const string Deleted = "<DELETE>";
    private const string ConsumerProtocol = "consumer";

    private readonly RecordSchemas _schemas = RecordSchemas.Load(area);
    private readonly RecordSchemas _consumerProtocol = RecordSchemas.Load("api");

    public (string? Key, string? Value) Of(in Record record)
    {
        if (record.KeySpan.Length < sizeof(short))
        {
            return ($"Error at offset {record.Offset}, skipping. The record has no key.", null);
        }

        short type = BinaryPrimitives.ReadInt16BigEndian(record.KeySpan);
        if (_schemas.Find(type, "Key") is not { } key)
        {
            return ($"Unknown record type {type} at offset {record.Offset}, skipping.", null);
        }

        try
        {
            string keyText = Wrap("type", type, MessageJson.Read(key, record.Key!.Value[sizeof(short)..], key.Versions.Lowest));
            return (keyText, record.Value is { } value ? ValueText(_schemas.Find(type, "Value"), value) : Deleted);
        }
        catch (Exception e) when (e is ProtocolException or ArgumentOutOfRangeException)
        {
            return ($"Error at offset {record.Offset}, skipping. {e.Message}", null);
        }
    }

    private string ValueText(MessageDefinition? definition, ReadOnlyMemory<byte> value)
    {
        short version = BinaryPrimitives.ReadInt16BigEndian(value.Span);
        if (definition is null)
        {
            return "{}";
        }

        var json = MessageJson.Read(definition, value[sizeof(short)..], version);
        if (definition.Name == "GroupMetadataValue" && json["protocolType"]?.GetValue<string>() == ConsumerProtocol)
        {
            foreach (var member in json["members"]!.AsArray().OfType<JsonObject>())
            {
                Open(member, "subscription", _consumerProtocol["ConsumerProtocolSubscription"]);
                Open(member, "assignment", _consumerProtocol["ConsumerProtocolAssignment"]);
            }
        }

        return Wrap("version", version, json);
    }

    /// <summary>Decodes the bytes of a field if they belong to the consumer protocol.</summary>
    private static void Open(JsonObject member, string field, MessageDefinition definition)
    {
        byte[] bytes = Convert.FromBase64String(member[field]?.GetValue<string>() ?? "");
        if (bytes.Length < sizeof(short))
        {
            return;
        }

        try
        {
            short version = BinaryPrimitives.ReadInt16BigEndian(bytes);
            member[field] = MessageJson.Read(definition, bytes.AsMemory(sizeof(short)), Math.Min(version, definition.Versions.Highest));
        }
        catch (ProtocolException)
        {
            // Members of other kinds may store anything here, so the bytes stay as they are.
        }
    }

    private static string Wrap(string name, short number, JsonObject data) =>
        MessageJson.Text(new JsonObject { [name] = number.ToString(System.Globalization.CultureInfo.InvariantCulture), ["data"] = data });
}
