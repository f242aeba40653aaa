using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Barnabas.Client.Records.Serialization;

/// <summary>
/// Refuses to write an object, at any depth, of which System.Text.Json would leave out a part in silence: the properties that a
/// derived type adds to the declared type or to a collection, or public fields. Thread-safe.
/// </summary>
internal sealed class JsonLossGuard(JsonSerializerOptions given)
{
    private const string Trimmed = "A member that was trimmed holds no data, and a type whose properties were trimmed is refused.";
    private const BindingFlags PublicMembers = BindingFlags.Public | BindingFlags.Instance;

    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> Copies = [];

    private readonly ConcurrentDictionary<(Type Actual, Type Declared), bool> _loses = [];

    /// <summary>Returns the same metadata if the application built it by hand.</summary>
    public static JsonTypeInfo Of(JsonTypeInfo type) => IsResolved(type) ? Copies.GetValue(type.Options, Copy).GetTypeInfo(type.Type) : type;

    /// <summary>Whether a copy of the type's options would give equivalent metadata.</summary>
    public static bool IsResolved(JsonTypeInfo type) => type.Options.IsReadOnly && Find(type.Options, type.Type) == type;

    public static JsonTypeInfo? Find(JsonSerializerOptions options, Type type) =>
        options.TryGetTypeInfo(type, out JsonTypeInfo? found) ? found : null;

    public static IEnumerable<JsonPropertyInfo> WrittenBy(JsonTypeInfo type) =>
        type.Properties.Where(static property => property.Get is not null);

    public static HashSet<string> NamesOf(JsonTypeInfo type) => [.. WrittenBy(type).Select(static property => property.Name)];

    public static IEnumerable<string> HiddenBy(JsonTypeInfo type) =>
        type.Properties.Except(WrittenBy(type)).Select(static property => property.Name);

    /// <summary>Whether a value has more to write than its declared type. <paramref name="own"/> is null if none was generated.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimmed)]
    public static bool AddsProperties(Type actual, JsonTypeInfo? own, JsonTypeInfo asDeclared) => own is null
        ? actual.GetProperties(PublicMembers).Length != asDeclared.Properties.Count
        : NamesOf(own).Except(HiddenBy(asDeclared)).Count() > NamesOf(asDeclared).Count;

    public static NotSupportedException Refusal(Type actual, Type declared) => new(
        $"A {actual.Name} would lose properties if it were written as {declared.Name}. "
        + $"Add [JsonDerivedType(typeof({actual.Name}), \"{actual.Name}\")] to {declared.Name}, and check that {actual.Name} has the "
        + "same JSON attributes. To leave a property out, give it [JsonIgnore].");

    private static JsonSerializerOptions Copy(JsonSerializerOptions given)
    {
        var copy = new JsonSerializerOptions(given)
        {
            TypeInfoResolver = given.TypeInfoResolver?.WithAddedModifier(new JsonLossGuard(given).Guard)
                .WithAddedModifier(JsonAbsence.KeepMeaningfulDefaults),
        };
        copy.MakeReadOnly();
        return copy;
    }

    /// <summary>Whether the application has asked to write unknown derived types as one of their ancestors.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Without the interface, the value is refused.")]
    private static bool FallsBack(Type type) =>
        type.GetCustomAttribute<JsonPolymorphicAttribute>() is { UnknownDerivedTypeHandling: not JsonUnknownDerivedTypeHandling.FailSerialization }
        || type.GetInterfaces().Append(type.BaseType).OfType<Type>().Any(FallsBack);

    /// <summary>An automatic property that can be set, and that the application has added to a collection.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimmed)]
    private static PropertyInfo? AddedPropertyOf(Type collection) => Array.Find(
        collection.GetProperties(PublicMembers),
        static property => property.SetMethod?.IsDefined(typeof(CompilerGeneratedAttribute)) == true
            && property.DeclaringType!.Namespace?.Split('.')[0] != nameof(System) && !property.IsDefined(typeof(JsonIgnoreAttribute)));

    private void Guard(JsonTypeInfo type)
    {
        if (type.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary && AddedPropertyOf(type.Type) is { } added)
        {
            type.OnSerializing = _ => throw new NotSupportedException(
                $"A {type.Type.Name} would lose its property {added.Name}, because JSON has only the items of a collection. Make the "
                + "items a property of a class that is no collection. To leave the property out, give it [JsonIgnore].");
        }

        if (type.Kind != JsonTypeInfoKind.Object)
        {
            return;
        }

        Type declared = type.Type;
        if (declared == typeof(BigInteger) || declared == typeof(StringBuilder))
        {
            type.OnSerializing = _ => throw new NotSupportedException(
                $"System.Text.Json would write the properties of a {declared.Name}, but not its value. Use a string, or a converter.");
        }
        else if (DroppedFieldOf(type) is { } field)
        {
            type.OnSerializing = _ => throw new NotSupportedException(
                $"A {declared.Name} would lose its field {field.Name}, because JSON has only properties. Make the field a property, "
                + "or set IncludeFields in the serializer's options. To leave the field out, give it [JsonIgnore].");
        }
        else if (!declared.IsSealed && type.PolymorphismOptions is null)
        {
            type.OnSerializing += value => Check(value.GetType(), declared);
        }
    }

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Trimmed)]
    private FieldInfo? DroppedFieldOf(JsonTypeInfo type) => given.IncludeFields ? null : Array.Find(
        type.Type.GetFields(PublicMembers),
        field => !field.IsDefined(typeof(JsonIgnoreAttribute)) && !field.IsDefined(typeof(JsonIncludeAttribute))
            && !WrittenBy(type).Any(property => property.Name.Equals(field.Name, StringComparison.OrdinalIgnoreCase)));

    private void Check(Type actual, Type declared)
    {
        if (actual != declared && _loses.GetOrAdd((actual, declared), static (pair, guard) => guard.Loses(pair.Actual, pair.Declared), this))
        {
            throw Refusal(actual, declared);
        }
    }

    private bool Loses(Type actual, Type declared)
    {
        // A type that is emitted at run time is a proxy, whose further properties are not data.
        if (actual.Assembly.IsDynamic || FallsBack(declared))
        {
            return false;
        }

        try
        {
            JsonTypeInfo? own = Find(given, actual);
            return AddsProperties(actual, own, given.GetTypeInfo(declared)) || (own is not null && DroppedFieldOf(own) is not null);
        }
        catch (InvalidOperationException)
        {
            // The declared type hides members that System.Text.Json cannot write.
            return true;
        }
    }
}
