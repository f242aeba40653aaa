using System.Buffers;
using System.Text.Json;
using Barnabas.Client.Records.Serialization;
using Barnabas.Client.Schemas.Registry;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Languages.Json;
using Barnabas.Schemas.Remote;

namespace Barnabas.Client.Schemas.JsonValues;

/// <summary>The texts of a <see cref="DerivedSchema"/>. A restored one has no serializer, and writes no values. Thread-safe.</summary>
internal sealed class LocalJson<T>(JsonValueSerializer<T>? json, string name, string text, string withoutMembers, string exported) : LocalSchema<T>
{
    private readonly Lazy<LocalSchema<T>> _forKeys = new(() => new LocalJson<T>(json, name, withoutMembers, withoutMembers, exported));

    public override string RecordName => name;

    public override SchemaSource? Earlier => exported == text ? null : new SchemaSource(SchemaType.Json, exported);

    /// <summary>With the members, each new member would change the id, and so the partition of every key.</summary>
    public override LocalSchema<T> ForKeys => text == withoutMembers ? this : _forKeys.Value;

    public override string[] Saved => [name, text, withoutMembers, exported];

    private ParsedSchema Own => field ??= Parse(text);

    private string[] EarlierNormalized =>
        field ??= [.. new[] { withoutMembers, exported }.Except([text]).Select(static earlier => Parse(earlier).NormalizedText)];

    public override void Write(T value, IBufferWriter<byte> target) => json!.Serialize(value, target, "", null);

    public override Task<SchemaSource> DescribeAsync(RegistryConnection registry, CancellationToken cancellation) =>
        Task.FromResult(new SchemaSource(SchemaType.Json, text));

    /// <summary>A producer that may not register the present schema goes on as in the earlier release.</summary>
    public override bool StandsFor(RemoteSchema registered) => EarlierNormalized.Contains(registered.Parsed.NormalizedText);

    public override bool Contradicts(RemoteSchema registered) => text != withoutMembers
        && Own.CheckReading(registered.Parsed).Any(IsOfEnum) && registered.Parsed.CheckReading(Own).Any(IsOfEnum);

    /// <summary>Somebody else wrote the latest version, so only validation can tell whether a value fits.</summary>
    public override (byte[] MessageIndexes, PayloadConversion? Convert) AdaptTo(RemoteSchema latest)
    {
        ParsedSchema schema = latest.Parsed;
        return Contradicts(latest) ? throw new InvalidSchemaException($"It numbers the members of an enum differently than {name} does.") : ([], Validate);

        void Validate(ReadOnlyMemory<byte> payload, IBufferWriter<byte> target)
        {
            // The serializer has limited the depth.
            using var document = JsonDocument.Parse(payload, new() { MaxDepth = int.MaxValue });
            schema.Encode(document.RootElement, null, target);
        }
    }

    private static ParsedSchema Parse(string schema) => SchemaLanguages.Parse(SchemaType.Json, schema, []);

    private static bool IsOfEnum(Incompatibility reason) => reason.Rule == EnumMembers.Rule;
}
