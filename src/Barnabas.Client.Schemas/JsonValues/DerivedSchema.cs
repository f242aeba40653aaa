using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Barnabas.Client.Records.Serialization;
using Barnabas.Schemas.Languages.Json;

namespace Barnabas.Client.Schemas.JsonValues;

/// <summary>
/// The JSON Schema of a type. System.Text.Json exports what it can read, so this widens that to all that it may write.
/// </summary>
internal sealed class DerivedSchema
{
    private readonly JsonSerializerOptions _options;
    private readonly JsonObject _root;
    private readonly NullabilityInfoContext _nullability = new();
    private readonly List<(JsonPropertyInfo Property, JsonNode Schema)> _properties = [];
    private readonly List<(JsonTypeInfo Type, JsonObject Schema)> _types = [];

    public DerivedSchema(JsonTypeInfo type)
    {
        _options = type.Options;

        // With preserved references, any object or list may be written as {"$ref": …}, which the exporter cannot describe.
        JsonSchemaExporterOptions exporting = new() { TreatNullObliviousAsNonNullable = true, TransformSchemaNode = Visit };
        bool isDescribable = _options.ReferenceHandler is null || CutsCycles;
        _root = (isDescribable ? type.GetJsonSchemaAsNode(exporting) as JsonObject : null) ?? [];
        _root.Insert(0, "$schema", "http://json-schema.org/draft-07/schema#");
        _root.Insert(1, "title", type.Type.Name);
        Exported = _root.ToJsonString();

        var numbered = _types.FindAll(static node => ValueTypeOf(node.Type).IsEnum && IsInteger(node.Schema["type"]));
        foreach (var (described, schema) in _types)
        {
            WidenType(described, schema);
        }

        WidenItems(_root, type.Type, declared: null, depth: 0);
        foreach (var (property, schema) in _properties)
        {
            WidenProperty(property, schema);
        }

        WithoutMembers = _root.ToJsonString();
        foreach (var (described, schema) in numbered)
        {
            Type value = ValueTypeOf(described);
            schema[EnumMembers.Keyword] = EnumMembers.Print(Enum.GetNames(value)
                .Select(name => FormattableString.Invariant($"{name}={value.GetField(name)!.GetRawConstantValue()}")));
        }

        Text = _root.ToJsonString();
    }

    /// <summary>The schema before it was widened, which earlier releases registered.</summary>
    public string Exported { get; }

    /// <summary>The schema without the members of its enums.</summary>
    public string WithoutMembers { get; }

    public string Text { get; }

    private bool CutsCycles => _options.ReferenceHandler == ReferenceHandler.IgnoreCycles;

    private static Type ValueTypeOf(JsonTypeInfo type) => Nullable.GetUnderlyingType(type.Type) ?? type.Type;

    private static bool IsInteger(JsonNode? types) => types is JsonArray list ? list.Any(IsInteger) : (string?)types == "integer";

    private JsonNode Visit(JsonSchemaExporterContext context, JsonNode node)
    {
        if (context.PropertyInfo is { } property)
        {
            _properties.Add((property, node));
        }

        if (node is JsonObject described)
        {
            _types.Add((context.TypeInfo, described));
        }

        // A registry refuses a new property in an object that allowed any property before, so the class could never gain one.
        if (context.TypeInfo.Kind == JsonTypeInfoKind.Object && !context.TypeInfo.Properties.Any(static member => member.IsExtensionData)
            && node is JsonObject schema && !schema.ContainsKey("anyOf") && !schema.ContainsKey("$ref")
            && (schema.ContainsKey("properties") || schema.ContainsKey("type")))
        {
            schema["additionalProperties"] = false;
        }

        return node;
    }

    private void WidenType(JsonTypeInfo type, JsonObject schema)
    {
        // The exporter forgets the null of a number that may also be "NaN".
        if (Nullable.GetUnderlyingType(type.Type) is not null && schema.ContainsKey("anyOf"))
        {
            Allow(schema, "null");
        }

        // An enum that is written by name may have none for its default, which is then written as 0.
        Type value = ValueTypeOf(type);
        if (value.IsEnum && !Enum.IsDefined(value, Enum.ToObject(value, 0)))
        {
            (schema["enum"] as JsonArray)?.Add((JsonNode)0);
            Allow(schema, "integer");
        }

        // It leaves out the derived types of a base class without properties.
        if (type is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: not null } && !schema.ContainsKey("properties"))
        {
            schema.Remove("additionalProperties");
        }
    }

    private void WidenProperty(JsonPropertyInfo property, JsonNode schema)
    {
        bool mayBeCut = property.CustomConverter is null && MayBeCut(property.PropertyType);
        if (JsonAbsence.MayBeLeftOut(property, property.IsGetNullable || mayBeCut)
            && schema.Parent?.Parent is JsonObject owner && owner["required"] is JsonArray required)
        {
            required.RemoveAll(name => (string?)name == property.Name);
            if (required.Count == 0)
            {
                owner.Remove("required");
            }
        }

        NullabilityInfo? declared = property.AttributeProvider switch
        {
            MemberInfo member when UsesTypeParameter(member) => null,
            PropertyInfo member => _nullability.Create(member),
            FieldInfo member => _nullability.Create(member),
            _ => null,
        };
        WidenItems(schema, property.PropertyType, declared, depth: 0);
        if (mayBeCut)
        {
            Allow(schema, "null");
        }
    }

    /// <summary>Type arguments lose their annotations, and reflection then reports those nested in them as not null.</summary>
    private static bool UsesTypeParameter(MemberInfo member) => member.DeclaringType is { IsGenericType: true } owner
        && owner.GetGenericTypeDefinition().GetMemberWithSameMetadataDefinitionAs(member)
            is PropertyInfo { PropertyType.ContainsGenericParameters: true } or FieldInfo { FieldType.ContainsGenericParameters: true };

    /// <summary>Whether a value of the type is written as null if it closes a cycle.</summary>
    private bool MayBeCut(Type type) =>
        CutsCycles && !type.IsValueType && _options.TryGetTypeInfo(type, out JsonTypeInfo? info) && info.Kind != JsonTypeInfoKind.None;

    /// <summary>The items of a list or a dictionary may be null unless their declaration says otherwise.</summary>
    private void WidenItems(JsonNode schema, Type collection, NullabilityInfo? declared, int depth)
    {
        // A collection type can be its own item.
        const int MaxDepth = 64;
        if (depth > MaxDepth || Follow(schema) is not { } target || (target["items"] ?? target["additionalProperties"]) is not JsonObject items
            || _options.GetTypeInfo(Nullable.GetUnderlyingType(collection) ?? collection).ElementType is not { } type)
        {
            return;
        }

        NullabilityInfo? item = declared?.ElementType ?? declared?.GenericTypeArguments.LastOrDefault(argument => argument.Type == type);
        WidenItems(items, type, item, depth + 1);
        if (!type.IsValueType && (item?.ReadState != NullabilityState.NotNull || MayBeCut(type)))
        {
            Allow(items, "null");
        }
    }

    /// <summary>Changes the target of a <c>$ref</c>, because moving a subschema would break the pointers into it.</summary>
    private void Allow(JsonNode node, string kind)
    {
        if (Follow(node) is not { } schema)
        {
            return;
        }

        switch (schema["type"])
        {
            case JsonValue single when (string?)single != kind:
                schema["type"] = new JsonArray(single.DeepClone(), kind);
                break;
            case JsonArray types when !types.Any(type => (string?)type == kind):
                types.Add((JsonNode)kind);
                break;
            case null when schema["anyOf"] is JsonArray { Count: > 0 } alternatives:
                Allow(alternatives[0]!, kind);
                break;
        }
    }

    /// <summary>The exporter describes a repeated type once, and points to that place.</summary>
    private JsonObject? Follow(JsonNode node)
    {
        if (node is not JsonObject schema || (string?)schema["$ref"] is not { } pointer)
        {
            return node as JsonObject;
        }

        JsonNode? target = _root;
        foreach (string step in pointer.Split('/').Skip(1))
        {
            string name = step.Replace("~1", "/", StringComparison.Ordinal).Replace("~0", "~", StringComparison.Ordinal);
            target = target is JsonArray list && int.TryParse(step, out int index) ? list[index] : target?[name];
        }

        return target as JsonObject;
    }
}
