using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Barnabas.Client.Records.Serialization;

/// <summary>
/// Checks the members that a reader cannot set: the object must have the value that was written, or the record is refused.
/// Thread-safe.
/// </summary>
/// <param name="given">The application's options, without the reader's rules.</param>
internal sealed class JsonFixedMembers(JsonSerializerOptions given)
{
    /// <summary>Whether System.Text.Json writes such a value but cannot create one, as for an interface or a read-only collection.</summary>
    public bool CannotCreate(JsonPropertyInfo property) => property.CustomConverter is null && CannotCreate(property.PropertyType);

    /// <summary>The comparison waits for the end of the object, because the getter may depend on members that follow.</summary>
    public void CompareAfterReading(JsonTypeInfo type, JsonPropertyInfo property)
    {
        JsonPropertyInfo? raw = CannotCreate(property) ? TryReadAsElement(type, property) : null;
        ConditionalWeakTable<object, object?> written = [];
        (raw ?? property).Set = written.AddOrUpdate;
        type.OnDeserialized += owner =>
        {
            if (written.Remove(owner, out object? value) && !AreSame(value, property.Get!(owner)))
            {
                throw new NotSupportedException($"A {type.Type.Name} would lose the value of {property.Name}, which cannot be set. Give the "
                    + "property a concrete type, and a setter or a constructor parameter. To leave it out, give it [JsonIgnore].");
            }
        };

        bool AreSame(object? value, object? actual) => raw is null
            ? Equals(value, actual) || JsonElement.DeepEquals(Print(value, property.Options), Print(actual, property.Options))
            : JsonElement.DeepEquals((JsonElement)value!, Print(actual, given));

        JsonElement Print(object? value, JsonSerializerOptions options) =>
            JsonSerializer.SerializeToElement(value, options.GetTypeInfo(property.PropertyType));
    }

    private static bool RefusesEmpty(JsonTypeInfo collection)
    {
        try
        {
            JsonSerializer.Deserialize(collection.Kind == JsonTypeInfoKind.Dictionary ? "{}" : "[]", collection);
            return false;
        }
        catch (NotSupportedException)
        {
            return true;
        }
    }

    private bool CannotCreate(Type type) => JsonLossGuard.Find(given, type) switch
    {
        { PolymorphismOptions: not null } => false,
        { Kind: JsonTypeInfoKind.Object } value => value is { CreateObject: null, ConstructorAttributeProvider: null, Type.IsValueType: false },
        { ElementType: { } item } collection when item != type => RefusesEmpty(collection) || CannotCreate(item),
        _ => false,
    };

    /// <summary>Replaces the member by one that takes any JSON. Without the metadata for that, System.Text.Json refuses the member.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "The options have the metadata of JsonElement.")]
    private JsonPropertyInfo? TryReadAsElement(JsonTypeInfo type, JsonPropertyInfo property)
    {
        if (!RuntimeFeature.IsDynamicCodeSupported || JsonLossGuard.Find(given, typeof(JsonElement)) is null)
        {
            return null;
        }

        JsonPropertyInfo raw = type.CreateJsonPropertyInfo(typeof(JsonElement), property.Name);
        type.Properties[type.Properties.IndexOf(property)] = raw;
        return raw;
    }
}
