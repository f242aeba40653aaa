using System.Text.Json.Nodes;
using Avro;
using Barnabas.Client.Errors;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Languages.Avro;

namespace Barnabas.Client.Schemas.AvroRecords;

/// <summary>Prints Apache.Avro's schemas, and finds those of .NET's primitives. Stateless.</summary>
internal static class AvroSchemas
{
    private static readonly Dictionary<Type, string> Primitives = new()
    {
        [typeof(string)] = "string",
        [typeof(byte[])] = "bytes",
        [typeof(bool)] = "boolean",
        [typeof(int)] = "int",
        [typeof(long)] = "long",
        [typeof(float)] = "float",
        [typeof(double)] = "double",
    };

    public static Schema? OfPrimitive(Type type) =>
        Primitives.TryGetValue(Nullable.GetUnderlyingType(type) ?? type, out string? name) ? PrimitiveSchema.NewInstance(name) : null;

    public static Type? PrimitiveNamed(string name) => Primitives.FirstOrDefault(primitive => primitive.Value == name).Key;

    public static ClientConfigurationException Unsupported(Type type) =>
        new($"{type.Name} has no Avro schema: use a class that avrogen has generated, GenericRecord, string, byte[], bool, int, long, float or double.");

    /// <summary>Serializers of all languages write a schema of only bytes without the length that Avro would put before them.</summary>
    public static bool IsRaw(Schema schema) => schema.Tag == Schema.Type.Bytes;

    /// <summary>Apache.Avro prints the logical type of a fixed or an array around it instead of in it, which the specification does not allow.</summary>
    public static string Print(Schema schema)
    {
        string text = schema.ToString();
        if (!text.Contains("""{"type":{"type":""", StringComparison.Ordinal))
        {
            return text;
        }

        JsonNode root = JsonNode.Parse(text, documentOptions: new() { MaxDepth = SchemaLimits.MaxDepth })!;
        Unwrap(root);
        return root.ToJsonString();
    }

    private static void Unwrap(JsonNode? type)
    {
        if (type is JsonObject outer && outer["type"] is JsonObject inner)
        {
            foreach (var (name, value) in inner)
            {
                outer[name] = value?.DeepClone();
            }
        }

        IEnumerable<JsonNode?> parts = type switch
        {
            JsonArray branches => branches,
            JsonObject when type["fields"] is JsonArray fields => fields.Select(static field => field!["type"]),
            JsonObject => [type["items"], type["values"]],
            _ => [],
        };
        foreach (JsonNode? part in parts)
        {
            Unwrap(part);
        }
    }

    /// <summary>The schema as the registry sees it.</summary>
    public static AvroSchema Parse(Schema schema) => AvroSchema.Parse(Print(schema), []);

    /// <summary>Builds schemas, or finds their classes.</summary>
    /// <exception cref="InvalidSchemaException">Apache.Avro does not accept them.</exception>
    public static T Checked<T>(Func<T> action)
    {
        try
        {
            return action();
        }
        catch (AvroException e)
        {
            throw new InvalidSchemaException(e.Message, e);
        }
    }
}
