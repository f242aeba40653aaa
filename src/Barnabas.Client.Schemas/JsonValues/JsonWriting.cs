using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Barnabas.Client.Records.Serialization;
using Barnabas.Client.Schemas.Registry;
using Barnabas.Schemas.Languages;

namespace Barnabas.Client.Schemas.JsonValues;

/// <summary>
/// Writes JSON, with the schema that System.Text.Json derives from the type. For <c>object</c>, that is each value's own type.
/// Thread-safe.
/// </summary>
internal sealed class JsonWriting<T> : IWritingFormat<T>
{
    private readonly JsonSerializerOptions _options;
    private readonly JsonTypeInfo _declared;
    private readonly ConcurrentDictionary<Type, LocalSchema<T>> _schemas = [];

    public JsonWriting(JsonSerializerOptions? options)
    {
        _options = options ?? JsonSerializerOptions.Default;
        _options.MakeReadOnly(populateMissingResolver: true);
        _declared = _options.GetTypeInfo(typeof(T));
    }

    public SchemaType Type => SchemaType.Json;

    public LocalSchema<T> SchemaOf(T value) => _schemas.GetOrAdd(
        _declared.Type == typeof(object) ? value!.GetType() : _declared.Type, static (type, writing) => writing.Derive(type), this);

    public LocalSchema<T> Restore(string[] saved) => new LocalJson<T>(null, saved[0], saved[1], saved[2], saved[3]);

    private LocalJson<T> Derive(Type type)
    {
        // The schema allows only the declared properties, so not even an abstract class is written as its value's own type.
        JsonTypeInfo contract = _options.GetTypeInfo(type);
        var json = new JsonValueSerializer<T>(JsonLossGuard.Of(contract));
        var derived = new DerivedSchema(contract);
        return new LocalJson<T>(json, type.Name, derived.Text, derived.WithoutMembers, derived.Exported);
    }
}
