using Barnabas.Schemas.Languages;

namespace Barnabas.Schemas.Remote;

/// <summary>A schema that a registry has returned, with the text of everything that it refers to. Thread-safe.</summary>
internal sealed class RemoteSchema(SchemaSource source, IReadOnlyList<ResolvedReference> resolved)
{
    private readonly Lazy<ParsedSchema> _parsed = new(() => SchemaLanguages.Parse(source.Type, source.Text, resolved));

    public SchemaSource Source { get; } = source;

    /// <summary>Includes indirect references. In Avro and Protobuf, dependencies come first.</summary>
    public IReadOnlyList<ResolvedReference> Resolved { get; } = resolved;

    /// <summary>Parsed on first use.</summary>
    /// <exception cref="InvalidSchemaException">The registry holds a schema that we cannot parse.</exception>
    public ParsedSchema Parsed => _parsed.Value;

    /// <summary>The characters of all its texts.</summary>
    public long Size => Source.Text.Length + Resolved.Sum(reference => (long)reference.Text.Length);
}
