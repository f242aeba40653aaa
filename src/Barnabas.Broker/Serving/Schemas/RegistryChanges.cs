using System.Text;
using System.Text.Json;
using Barnabas.Broker.Changes;
using Barnabas.Protocol.Errors;
using Barnabas.Schemas.Registry;

namespace Barnabas.Broker.Schemas;

/// <summary>Describes the registry's records for the <see cref="ChangeLog"/>. Stateless.</summary>
internal static class RegistryChanges
{
    /// <summary>Schemas, their metadata and their rules stay out, because they can hold secrets.</summary>
    private static readonly string[] Shown = ["keytype", "subject", "version", "id", "deleted", "compatibilityLevel", "mode", "alias"];

    public static Change Of(RegistryRecord record, ErrorCode outcome)
    {
        var fields = FieldsOf(record.Key).Union(record.Value is null ? [] : FieldsOf(record.Value));
        return new(outcome, $"{(record.Value is null ? "removed" : "stored")} {string.Join(", ", fields)}");
    }

    private static List<string> FieldsOf(byte[] json)
    {
        List<string> fields = [];
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = int.MaxValue });
        while (reader.Read())
        {
            if (reader is { TokenType: JsonTokenType.PropertyName, CurrentDepth: 1 }
                && Encoding.UTF8.GetString(reader.ValueSpan) is var name
                && Shown.Contains(name)
                && reader.Read())
            {
                string value = Encoding.UTF8.GetString(reader.ValueSpan);
                fields.Add($"{name} {(reader.TokenType == JsonTokenType.String ? Change.Quote(value) : value)}");
            }
        }

        return fields;
    }
}
