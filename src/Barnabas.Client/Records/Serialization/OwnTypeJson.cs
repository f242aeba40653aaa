using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Barnabas.Client.Records.Serialization;

/// <summary>
/// Writes a value that is declared as an abstract class or an empty interface with the properties of its own type.
/// System.Text.Json would write only those of the declared type. An interface with properties is a view that may hide
/// secrets, so its values are written as declared, with a warning. Thread-safe.
/// </summary>
internal sealed class OwnTypeJson(JsonSerializerOptions given, Type declared, bool mayAddProperties, DerivedValueWatch? watch)
    : JsonConverter<object>
{
    private static readonly ConditionalWeakTable<JsonTypeInfo, JsonTypeInfo> Replacements = [];

    private readonly ConcurrentDictionary<Type, JsonTypeInfo> _chosen = [];

    /// <summary>Returns the same metadata unless a value could lose properties, or if the application built it by hand.</summary>
    public static JsonTypeInfo<T> Of<T>(JsonTypeInfo<T> type) => (JsonTypeInfo<T>)Replacements.GetValue(
        type, static type => NeedsReplacement(type) ? Replace(type, mayAddProperties: true) : type);

    /// <summary>Also tells <paramref name="watch"/> of values whose interface leaves properties out.</summary>
    public static JsonTypeInfo<T> Of<T>(JsonTypeInfo<T> type, DerivedValueWatch watch) =>
        NeedsReplacement(type) ? (JsonTypeInfo<T>)Replace(type, mayAddProperties: true, watch) : type;

    /// <summary>Refuses a value with further properties instead, for a schema that allows only the declared properties.</summary>
    public static JsonTypeInfo<T> Refusing<T>(JsonTypeInfo<T> type) =>
        NeedsReplacement(type) ? (JsonTypeInfo<T>)Replace(type, mayAddProperties: false) : type;

    public override bool CanConvert(Type typeToConvert) => typeToConvert == declared;

    public override object Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        throw new NotSupportedException("These options are only for writing.");

    public override void Write(Utf8JsonWriter writer, object value, JsonSerializerOptions options) =>
        JsonSerializer.Serialize(writer, value, _chosen.GetOrAdd(value.GetType(), Choose, options));

    private static bool NeedsReplacement(JsonTypeInfo type) =>
        type.Options.IsReadOnly && Find(type.Options, type.Type) == type && MayLoseProperties(type, seen: []);

    private static JsonTypeInfo Replace(JsonTypeInfo type, bool mayAddProperties, DerivedValueWatch? watch = null, Type? except = null)
    {
        var copy = new JsonSerializerOptions(type.Options) { Converters = { new Factory(type, mayAddProperties, watch, except) } };
        copy.MakeReadOnly();
        return copy.GetTypeInfo(type.Type);
    }

    private static JsonTypeInfo? Find(JsonSerializerOptions options, Type type) =>
        options.TryGetTypeInfo(type, out JsonTypeInfo? found) ? found : null;

    private static bool IsBareBase(JsonTypeInfo? type) =>
        type is { Type.IsAbstract: true, Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null };

    private static bool MayLoseProperties(JsonTypeInfo type, HashSet<Type> seen)
    {
        IEnumerable<Type> parts = WrittenBy(type).Where(static property => property.CustomConverter is null)
            .Select(static property => property.PropertyType)
            .Concat(type.PolymorphismOptions?.DerivedTypes.Select(static known => known.DerivedType) ?? [])
            .Concat(type.ElementType is { } element ? [element] : []);
        return type.Type == typeof(object) || IsBareBase(type)
            || parts.Any(part => seen.Add(part) && Find(type.Options, part) is { } inner && MayLoseProperties(inner, seen));
    }

    private static IEnumerable<JsonPropertyInfo> WrittenBy(JsonTypeInfo type) =>
        type.Properties.Where(static property => property.Get is not null);

    private static HashSet<string> NamesOf(JsonTypeInfo type) => [.. WrittenBy(type).Select(static property => property.Name)];

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "A type whose properties were trimmed is refused.")]
    public static int CountProperties(Type type) => type.GetProperties(BindingFlags.Public | BindingFlags.Instance).Length;

    private static IEnumerable<string> HiddenBy(JsonTypeInfo type) =>
        type.Properties.Except(WrittenBy(type)).Select(static property => property.Name);

    private static bool AddsProperties(Type actual, JsonTypeInfo? own, JsonTypeInfo asDeclared) => own is null
        ? CountProperties(actual) != asDeclared.Properties.Count
        : NamesOf(own).Except(HiddenBy(asDeclared)).Count() > NamesOf(asDeclared).Count;

    private JsonTypeInfo Choose(Type actual, JsonSerializerOptions options)
    {
        JsonTypeInfo asDeclared = given.GetTypeInfo(declared);
        if (declared.IsInterface && asDeclared.Properties.Count > 0)
        {
            return ViewOf(actual, asDeclared);
        }

        JsonTypeInfo? own = Find(given.ReferenceHandler is null ? options : given, actual);
        if (!AddsProperties(actual, own, asDeclared))
        {
            return asDeclared;
        }

        // A base class's attributes may rename or hide a property, and an override does not inherit them.
        return mayAddProperties && own is not null && NamesOf(own).IsSupersetOf(NamesOf(asDeclared)) && !NamesOf(own).Overlaps(HiddenBy(asDeclared))
            ? own
            : throw new NotSupportedException(
                $"A {actual.Name} would lose properties if it were written as {declared.Name}. Add [JsonDerivedType(typeof({actual.Name}))] "
                + $"to {declared.Name}, and check that {actual.Name} has the same JSON attributes.");
    }

    private JsonTypeInfo ViewOf(Type actual, JsonTypeInfo asDeclared)
    {
        try
        {
            if (!AddsProperties(actual, Find(given, actual), asDeclared))
            {
                return asDeclared;
            }
        }
        catch (InvalidOperationException)
        {
            // The interface hides members that System.Text.Json cannot write, which the warning below covers.
        }

        watch?.OnHiddenProperties(actual, declared);
        return Replace(asDeclared, mayAddProperties, watch, except: declared);
    }

    private sealed class Factory(JsonTypeInfo root, bool mayAddProperties, DerivedValueWatch? watch, Type? except) : JsonConverterFactory
    {
        /// <summary>A converter starts a new scope of references, so with a reference handler it may take only the root.</summary>
        public override bool CanConvert(Type typeToConvert) => typeToConvert.IsAbstract && typeToConvert != except
            && (root.Options.ReferenceHandler is null || typeToConvert == root.Type)
            && IsBareBase(Find(root.Options, typeToConvert));

        public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
            new OwnTypeJson(root.Options, typeToConvert, mayAddProperties, watch);
    }
}
