using System.Buffers;
using System.Text.Json;
using System.Text.Json.Nodes;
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

    public override bool AllowsAnything => IsOpen(text);

    private ParsedSchema Own => field ??= Parse(text);

    private string[] EarlierNormalized =>
        field ??= [.. new[] { withoutMembers, exported }.Except([text]).Select(static earlier => Parse(earlier).NormalizedText)];

    public override void Write(T value, IBufferWriter<byte> target) => json!.Serialize(value, target, "", null);

    public override Task<SchemaSource> DescribeAsync(RegistryConnection registry, CancellationToken cancellation) =>
        Task.FromResult(new SchemaSource(SchemaType.Json, text));

    /// <summary>A producer that may not register the present schema goes on as in the earlier release.</summary>
    public override bool StandsFor(RemoteSchema registered) => EarlierNormalized.Contains(registered.Parsed.NormalizedText);

    /// <summary>With <c>object</c>, the application has not chosen such a schema, and it would shut out the topic's classes.</summary>
    public override bool MayFollow(SchemaSource? latest) =>
        typeof(T) != typeof(object) && (latest is null || (latest.Type == SchemaType.Json && IsOpen(latest.Text)));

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

    /// <summary>Whether every JSON object fits.</summary>
    private static bool IsOpen(string schema) => JsonNode.Parse(schema, documentOptions: new() { MaxDepth = int.MaxValue }) switch
    {
        JsonObject keywords => keywords.All(static keyword => keyword.Key is "$schema" or "title" or "description"
            || (keyword.Key == "type" && keyword.Value!.ToJsonString().Contains("\"object\"", StringComparison.Ordinal))),
        var other => other?.GetValueKind() == JsonValueKind.True,
    };

    private static bool IsOfEnum(Incompatibility reason) => reason.Rule == EnumMembers.Rule;
}
