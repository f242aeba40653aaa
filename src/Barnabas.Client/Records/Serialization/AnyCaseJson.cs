using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Barnabas.Client.Records.Serialization;

/// <summary>
/// The metadata for reading. It accepts what other frameworks write: names in any case, public fields, and numbers in quotes. It also
/// has the rules of <see cref="JsonAbsence"/> and <see cref="JsonSetters"/>. Thread-safe.
/// </summary>
internal static class AnyCaseJson
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> ExactCopies = [];
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> Copies = [];
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> Originals = [];

    [RequiresUnreferencedCode("Reflects over the type.")]
    [RequiresDynamicCode("Reflects over the type.")]
    public static JsonTypeInfo Of(Type type, JsonSerializerOptions? options)
    {
        options?.MakeReadOnly(populateMissingResolver: true);
        return InAnyCase((options ?? JsonSerializerOptions.Default).GetTypeInfo(type));
    }

    /// <summary>Returns the same metadata if the application built it by hand.</summary>
    public static JsonTypeInfo Of(JsonTypeInfo type) => JsonLossGuard.IsResolved(type) ? InAnyCase(type) : type;

    /// <summary>The counterpart with the application's own rules for names; null if the metadata has those already.</summary>
    public static JsonTypeInfo? ExactOf(JsonTypeInfo type) =>
        Originals.TryGetValue(type.Options, out JsonSerializerOptions? exact) ? exact.GetTypeInfo(type.Type) : null;

    private static JsonTypeInfo InAnyCase(JsonTypeInfo given)
    {
        JsonSerializerOptions exact = ExactCopies.GetValue(given.Options, CopyExactly);
        try
        {
            return (given.Type == typeof(JsonObject) ? exact : Copies.GetValue(exact, Copy)).GetTypeInfo(given.Type);
        }
        catch (InvalidOperationException)
        {
            // Two of its members differ only in case.
            return exact.GetTypeInfo(given.Type);
        }
    }

    private static JsonSerializerOptions CopyExactly(JsonSerializerOptions given)
    {
        var copy = new JsonSerializerOptions(given)
        {
            TypeInfoResolver = given.TypeInfoResolver?.WithAddedModifier(JsonAbsence.RequireParameters)
                .WithAddedModifier(type => JsonSetters.Complete(type, new JsonFixedMembers(given))),
        };
        copy.MakeReadOnly();
        return copy;
    }

    private static JsonSerializerOptions Copy(JsonSerializerOptions exact)
    {
        var copy = new JsonSerializerOptions(exact)
        {
            PropertyNameCaseInsensitive = true,
            IncludeFields = true,
            NumberHandling = exact.NumberHandling | JsonNumberHandling.AllowReadingFromString,

            // Otherwise the value of "T" would overwrite that of "t". An application that ignores case has chosen that itself.
            AllowDuplicateProperties = exact is { PropertyNameCaseInsensitive: true, AllowDuplicateProperties: true },
            TypeInfoResolver = exact.TypeInfoResolver?.WithAddedModifier(KeepKeysOfObjects),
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

    /// <summary>The keys of a node are data, so two that differ in case must stay two.</summary>
    private sealed class ExactNodes<TNode> : JsonConverter<TNode>
        where TNode : JsonNode
    {
        public override TNode Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonNode.Parse(ref reader) as TNode ?? throw new JsonException();

        public override void Write(Utf8JsonWriter writer, TNode value, JsonSerializerOptions options) => value.WriteTo(writer);
    }
}
