using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization;
using Barnabas.Client.Serialization;
using Barnabas.Schemas.Languages;

namespace Barnabas.Client.Schemas.Registry;

/// <summary>What an outbox stores beside a payload that still lacks its schema's id. The names of the properties must not change.</summary>
/// <param name="Type">The schema's language.</param>
/// <param name="Schema">See <see cref="LocalSchema{T}.Saved"/>.</param>
/// <param name="Settings">The serializer's keys that say how to write.</param>
/// <param name="Registry">The address of the serializer's own registry; null if it uses the application's.</param>
internal sealed record DeferredNote(
    [property: JsonConverter(typeof(JsonStringEnumConverter<SchemaType>))] SchemaType Type,
    string[] Schema,
    Dictionary<string, string> Settings,
    string? Registry)
{
    /// <summary>The options of the serializers that have their own, by address. They have secrets, so a note cannot hold them.</summary>
    public static ConcurrentDictionary<string, SchemaRegistryOptions> OwnRegistries { get; } = [];

    public static DeferredNote Parse(string text) => JsonSerializer.Deserialize<DeferredNote>(text)!;

    public string Print() => JsonSerializer.Serialize(this);
}
