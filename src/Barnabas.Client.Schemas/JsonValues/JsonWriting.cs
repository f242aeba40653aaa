using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Barnabas.Client.Records.Serialization;
using Barnabas.Client.Schemas.Registry;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Remote;

namespace Barnabas.Client.Schemas.JsonValues;

/// <summary>Writes JSON, with the schema that System.Text.Json derives from the type. Thread-safe.</summary>
internal sealed class JsonWriting<T> : LocalSchema<T>, IWritingFormat<T>
{
    private readonly JsonTypeInfo<T> _type;
    private readonly JsonValueSerializer<T> _json;

    public JsonWriting(JsonSerializerOptions? options)
    {
        options ??= JsonSerializerOptions.Default;
        options.MakeReadOnly(populateMissingResolver: true);
        _type = (JsonTypeInfo<T>)options.GetTypeInfo(typeof(T));

        // The schema allows only the declared properties, so not even an abstract class is written as its value's own type.
        _json = new JsonValueSerializer<T>(JsonLossGuard.Of(_type));
    }

    public SchemaType Type => SchemaType.Json;

    public override string RecordName => typeof(T).Name;

    public override SchemaSource? Earlier =>
        Derived.Exported == Derived.Text ? null : new SchemaSource(SchemaType.Json, Derived.Exported);

    private string EarlierNormalized => field ??= SchemaLanguages.Parse(SchemaType.Json, Derived.Exported, []).NormalizedText;

    private DerivedSchema Derived => field ??= new DerivedSchema(_type);

    public LocalSchema<T> SchemaOf(T value) => this;

    public override void Write(T value, IBufferWriter<byte> target) => _json.Serialize(value, target, "", null);

    public override Task<SchemaSource> DescribeAsync(RegistryConnection registry, CancellationToken cancellation) =>
        Task.FromResult(new SchemaSource(SchemaType.Json, Derived.Text));

    /// <summary>A producer that may not register the wider schema goes on as in the earlier release.</summary>
    public override bool StandsFor(RemoteSchema registered) => registered.Parsed.NormalizedText == EarlierNormalized;

    /// <summary>Somebody else wrote the latest version, so only validation can tell whether a value fits.</summary>
    public override (byte[] MessageIndexes, PayloadConversion? Convert) AdaptTo(RemoteSchema latest)
    {
        ParsedSchema schema = latest.Parsed;
        return ([], Validate);

        void Validate(ReadOnlyMemory<byte> payload, IBufferWriter<byte> target)
        {
            using var document = JsonDocument.Parse(payload, new() { MaxDepth = _type.Options.MaxDepth });
            schema.Encode(document.RootElement, null, target);
        }
    }
}
