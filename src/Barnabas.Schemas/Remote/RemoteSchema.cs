using Barnabas.Memory;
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

    /// <summary>Reserves the memory of <see cref="Parsed"/>, parses, and returns how many bytes stay reserved.</summary>
    /// <exception cref="MemoryLimitException">There is no room.</exception>
    /// <exception cref="InvalidSchemaException">The registry holds a schema that we cannot parse.</exception>
    public long ParseWithin(MemoryLease lease)
    {
        long estimate = SchemaFootprint.OfParsing(Source.Text, Resolved);
        lease.Grow(estimate);
        long kept = 0;
        try
        {
            kept = SchemaFootprint.OfParsed(Parsed, Source.Text, Resolved);
            return kept;
        }
        finally
        {
            lease.ForceGrow(kept - estimate);
        }
    }
}
