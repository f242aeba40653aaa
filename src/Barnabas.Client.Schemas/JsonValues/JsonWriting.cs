using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Barnabas.Client.Records.Serialization;
using Barnabas.Client.Schemas.Registry;
using Barnabas.Schemas.Languages;

namespace Barnabas.Client.Schemas.JsonValues;

/// <summary>Writes JSON, with the schema that System.Text.Json derives from the type. Thread-safe.</summary>
internal sealed class JsonWriting<T> : IWritingFormat<T>
{
    private readonly Lazy<LocalSchema<T>> _schema;

    public JsonWriting(JsonSerializerOptions? options)
    {
        options ??= JsonSerializerOptions.Default;
        options.MakeReadOnly(populateMissingResolver: true);
        var type = (JsonTypeInfo<T>)options.GetTypeInfo(typeof(T));

        // The schema allows only the declared properties, so not even an abstract class is written as its value's own type.
        var json = new JsonValueSerializer<T>(JsonLossGuard.Of(type));
        _schema = new(() =>
        {
            var derived = new DerivedSchema(type);
            return new LocalJson<T>(json, typeof(T).Name, derived.Text, derived.WithoutMembers, derived.Exported);
        });
    }

    public SchemaType Type => SchemaType.Json;

    public LocalSchema<T> SchemaOf(T value) => _schema.Value;

    public LocalSchema<T> Restore(string[] saved) => new LocalJson<T>(null, saved[0], saved[1], saved[2], saved[3]);
}
