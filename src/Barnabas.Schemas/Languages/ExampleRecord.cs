using System.Text.Json.Nodes;
using Barnabas.Schemas.Languages.Avro;
using Barnabas.Schemas.Languages.Json;
using Barnabas.Schemas.Languages.Protobuf;

namespace Barnabas.Schemas.Languages;

/// <summary>
/// Makes one record that shows a schema's fields. Its size is bounded, and it ignores rules such as patterns, so it may
/// need editing before it fits.
/// </summary>
internal sealed class ExampleRecord
{
    private const int MaxDepth = 12, MaxValues = 500, MaxFixedSize = 256;

    /// <summary>The types being written. A recursive type ends where it would repeat.</summary>
    private readonly HashSet<object> _open = [];
    private int _values;

    public JsonNode? Of(AvroType type) => Within(type, () => type.Kind switch
    {
        AvroKind.Null => null,
        AvroKind.Record => ObjectOf(type.Fields.Select(field => (field.Name, Of(field.Type)))),
        AvroKind.Union => type.Branches.Select(Of).FirstOrDefault(static value => value is not null),
        AvroKind.Array => ArrayOf(Of(type.Element!)),
        AvroKind.Map => new JsonObject(),
        AvroKind.Enum => type.Symbols.FirstOrDefault(),
        AvroKind.Boolean => false,
        AvroKind.Bytes or AvroKind.Fixed when type.Logical?.Meaning == AvroMeaning.Decimal => 0,
        AvroKind.String or AvroKind.Fixed when type.Logical?.Meaning == AvroMeaning.Uuid => Guid.Empty.ToString(),
        AvroKind.Fixed when type.Logical?.Meaning == AvroMeaning.Duration => "P0M0DT0.000S",
        AvroKind.Fixed => new string('0', Math.Min(type.Size, MaxFixedSize)),
        AvroKind.String or AvroKind.Bytes => "",
        _ => 0,
    });

    public JsonNode? Of(ProtoMessage type) => Within(type, () => WellKnownTypes.KindOf(type) switch
    {
        WellKnownKind.Time => type.Name == "Duration" ? "0s" : "1970-01-01T00:00:00Z",
        WellKnownKind.Wrapper => Of(type.Fields[0]),
        WellKnownKind.Value => null,
        _ => ObjectOf(type.Fields.DistinctBy(static field => (object?)field.Oneof ?? field).Select(field => (field.Name, Of(field)))),
    });

    public JsonNode? Of(SchemaNode node) => Within(node, () => node switch
    {
        { Values.Count: > 0 } => JsonNode.Parse(node.Values.Values.First().GetRawText()),
        { Properties.Count: > 0 } => ObjectOf(node.Properties
            .Select(property => (Name: property.Key, Value: Of(property.Value)))
            .Where(property => property.Value is not null || node.Required.Contains(property.Name))),
        _ when node.InPlace.Any() => node.InPlace.Select(Of).FirstOrDefault(static value => value is not null),
        _ when node.Types.HasFlag(JsonTypes.Object) => new JsonObject(),
        _ when node.Types.HasFlag(JsonTypes.Array) => ArrayOf(node.Items is { } items ? Of(items) : null),
        _ when node.Types.HasFlag(JsonTypes.String) => "",
        _ when node.Types.HasFlag(JsonTypes.Integer) => 0,
        _ when node.Types.HasFlag(JsonTypes.Boolean) => false,
        _ => null,
    });

    private static JsonArray ArrayOf(JsonNode? item) => item is null ? [] : new JsonArray(item);

    private JsonObject ObjectOf(IEnumerable<(string Name, JsonNode? Value)> fields)
    {
        JsonObject record = [];
        foreach (var (name, value) in fields)
        {
            record[name] = value;
            if (++_values > MaxValues)
            {
                break;
            }
        }

        return record;
    }

    private JsonNode? Of(ProtoField field)
    {
        JsonNode? value = field switch
        {
            { IsMap: true } => new JsonObject(),
            { Message: { } message } => Of(message),
            { Enum: { } choices } => choices.Values.FirstOrDefault()?.Name,
            { Type: FieldType.Bool } => false,
            { IsNumeric: true } => 0,
            _ => "",
        };
        return field is { IsRepeated: true, IsMap: false } ? ArrayOf(value) : value;
    }

    private JsonNode? Within(object type, Func<JsonNode?> make)
    {
        if (++_values > MaxValues || _open.Count >= MaxDepth || !_open.Add(type))
        {
            return null;
        }

        var value = make();
        _open.Remove(type);
        return value;
    }
}
