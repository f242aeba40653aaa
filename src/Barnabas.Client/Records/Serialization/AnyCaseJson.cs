using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Barnabas.Client.Records.Serialization;

/// <summary>Reads what other frameworks write: names in any case, public fields, and numbers in quotes. Thread-safe.</summary>
internal static class AnyCaseJson
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> Copies = [];
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> Originals = [];

    [RequiresUnreferencedCode("Reflects over the type.")]
    [RequiresDynamicCode("Reflects over the type.")]
    public static JsonTypeInfo Of(Type type, JsonSerializerOptions? options)
    {
        options?.MakeReadOnly(populateMissingResolver: true);
        return InAnyCase((options ?? JsonSerializerOptions.Default).GetTypeInfo(type));
    }

    /// <summary>Changes only generated metadata, because other metadata may have been built by hand.</summary>
    public static JsonTypeInfo Of(JsonTypeInfo type) =>
        type is { IsReadOnly: true, Options.TypeInfoResolver: JsonSerializerContext } ? InAnyCase(type) : type;

    /// <summary>The metadata that a result of this class replaces; null for any other.</summary>
    public static JsonTypeInfo? ExactOf(JsonTypeInfo type) =>
        Originals.TryGetValue(type.Options, out JsonSerializerOptions? exact) ? exact.GetTypeInfo(type.Type) : null;

    private static JsonTypeInfo InAnyCase(JsonTypeInfo exact)
    {
        try
        {
            return exact.Type == typeof(JsonObject) || exact.Options.PropertyNameCaseInsensitive
                ? exact
                : Copies.GetValue(exact.Options, Copy).GetTypeInfo(exact.Type);
        }
        catch (InvalidOperationException)
        {
            // Two of its properties differ only in case.
            return exact;
        }
    }

    private static JsonSerializerOptions Copy(JsonSerializerOptions exact)
    {
        var copy = new JsonSerializerOptions(exact)
        {
            PropertyNameCaseInsensitive = true,
            IncludeFields = true,
            NumberHandling = exact.NumberHandling | JsonNumberHandling.AllowReadingFromString,

            // Otherwise the value of "T" would overwrite that of "t".
            AllowDuplicateProperties = false,
            TypeInfoResolver = exact.TypeInfoResolver?.WithAddedModifier(KeepKeysOfObjects).WithAddedModifier(UseHiddenSetters),
            Converters = { new ExactNodes<JsonNode>(), new ExactNodes<JsonArray>() },
        };
        copy.MakeReadOnly();
        Originals.Add(copy, exact);
        return copy;
    }

    /// <summary>Property by property, because extension data allows no converter.</summary>
    private static void KeepKeysOfObjects(JsonTypeInfo type)
    {
        foreach (JsonPropertyInfo property in type.Properties)
        {
            if (!property.IsExtensionData && property.PropertyType == typeof(JsonObject))
            {
                property.CustomConverter ??= new ExactNodes<JsonObject>();
            }
        }
    }

    /// <summary>Fills public properties whose setter is not public. System.Text.Json writes them, but would read them as empty.</summary>
    private static void UseHiddenSetters(JsonTypeInfo type)
    {
        foreach (JsonPropertyInfo property in type.Properties)
        {
            if (property is { Get: not null, Set: null, AttributeProvider: PropertyInfo { SetMethod.IsPublic: false } member }
                && !member.IsDefined(typeof(JsonIgnoreAttribute)))
            {
                property.Set = member.SetValue;
            }
        }
    }

    /// <summary>The keys of a node are data, so two that differ in case must stay two.</summary>
    private sealed class ExactNodes<TNode> : JsonConverter<TNode>
        where TNode : JsonNode
    {
        public override TNode Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonNode.Parse(ref reader) as TNode ?? throw new JsonException();

        public override void Write(Utf8JsonWriter writer, TNode value, JsonSerializerOptions options) => value.WriteTo(writer);
    }
}
