using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using static Barnabas.Client.Records.Serialization.JsonLossGuard;

namespace Barnabas.Client.Records.Serialization;

/// <summary>
/// Writes a value that is declared as an abstract class or an empty interface with the properties of its own type.
/// System.Text.Json would write only those of the declared type. An interface with properties is a view that may hide
/// secrets, so it is left to <see cref="JsonLossGuard"/>. Thread-safe.
/// </summary>
internal sealed class OwnTypeJson(JsonSerializerOptions given, Type declared) : JsonConverter<object>
{
    private static readonly ConditionalWeakTable<JsonTypeInfo, JsonTypeInfo> Replacements = [];

    private readonly ConcurrentDictionary<Type, JsonTypeInfo> _chosen = [];

    /// <summary>Returns the same metadata unless a value could lose properties, or if the application built it by hand.</summary>
    public static JsonTypeInfo Of(JsonTypeInfo type) => Replacements.GetValue(
        type, static type => IsResolved(type) && MayLoseProperties(type, seen: []) ? Replace(type) : type);

    public override bool CanConvert(Type typeToConvert) => typeToConvert == declared;

    public override object Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        throw new NotSupportedException("These options are only for writing.");

    public override void Write(Utf8JsonWriter writer, object value, JsonSerializerOptions options) =>
        JsonSerializer.Serialize(writer, value, _chosen.GetOrAdd(value.GetType(), Choose, options));

    private static JsonTypeInfo Replace(JsonTypeInfo type, Type? except = null)
    {
        var copy = new JsonSerializerOptions(type.Options) { Converters = { new Factory(type, except) } };
        copy.MakeReadOnly();
        return copy.GetTypeInfo(type.Type);
    }

    private static bool IsBareBase(JsonTypeInfo? type) =>
        type is { Type.IsAbstract: true, Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null }
        && !(type.Type.IsInterface && type.Properties.Count > 0);

    private static bool MayLoseProperties(JsonTypeInfo type, HashSet<Type> seen)
    {
        IEnumerable<Type> parts = WrittenBy(type).Where(static property => property.CustomConverter is null)
            .Select(static property => property.PropertyType)
            .Concat(type.PolymorphismOptions?.DerivedTypes.Select(static known => known.DerivedType) ?? [])
            .Concat(type.ElementType is { } element ? [element] : []);
        return type.Type == typeof(object) || IsBareBase(type)
            || parts.Any(part => seen.Add(part) && Find(type.Options, part) is { } inner && MayLoseProperties(inner, seen));
    }

    private JsonTypeInfo Choose(Type actual, JsonSerializerOptions options)
    {
        JsonTypeInfo asDeclared = given.GetTypeInfo(declared);
        JsonTypeInfo? own = Find(given.ReferenceHandler is null ? options : given, actual);
        if (!AddsProperties(actual, own, asDeclared))
        {
            return Replace(asDeclared, except: declared);
        }

        // A base class's attributes may rename or hide a property, and an override does not inherit them.
        return own is not null && NamesOf(own).IsSupersetOf(NamesOf(asDeclared)) && !NamesOf(own).Overlaps(HiddenBy(asDeclared))
            ? own
            : throw Refusal(actual, declared);
    }

    private sealed class Factory(JsonTypeInfo root, Type? except) : JsonConverterFactory
    {
        /// <summary>A converter starts a new scope of references, so with a reference handler it may take only the root.</summary>
        public override bool CanConvert(Type typeToConvert) => typeToConvert.IsAbstract && typeToConvert != except
            && (root.Options.ReferenceHandler is null || typeToConvert == root.Type)
            && IsBareBase(Find(root.Options, typeToConvert));

        public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
            new OwnTypeJson(root.Options, typeToConvert);
    }
}
