using Barnabas.Schemas.Languages;

namespace Barnabas.Schemas.Registry;

/// <summary>Parses schemas together with their references, and keeps the recently used ones within a bound on memory. Thread-safe.</summary>
internal sealed class SchemaParser(long maxBytes = SchemaParser.DefaultMaxBytes)
{
    public const long DefaultMaxBytes = 64 << 20;

    // An estimate of the trees and prints that a parsed schema holds.
    private const int BytesPerCharacter = 24;
    private const int BytesPerSchema = 2048;

    private readonly Lock _lock = new();
    private readonly Dictionary<UInt128, LinkedListNode<Cached>> _cached = [];
    private readonly LinkedList<Cached> _newestFirst = [];

    public long CachedBytes { get; private set; }

    /// <summary>What look-ups need of a stored schema. It is parsed only the first time.</summary>
    /// <param name="catalog">Has its references.</param>
    /// <param name="schema">Remembers the result.</param>
    /// <param name="parser">Null to parse without a cache.</param>
    public static StoredSchema.Summary Summarize(Catalog catalog, StoredSchema schema, SchemaParser? parser)
    {
        if (schema.Parsed is { } known)
        {
            return known;
        }

        IReadOnlyList<ResolvedReference>? references = null;
        try
        {
            references = ReferencesOf(catalog, schema.Content).Resolve();
            var parsed = parser?.Parse(schema.Content, references) ?? ParseNow(schema.Content, references);
            return schema.Parsed =
                new(schema.Content.IdentifyPrint(parsed, normalize: false), schema.Content.IdentifyPrint(parsed, normalize: true), parsed.Name);
        }
        catch (InvalidSchemaException)
        {
            // A missing reference may still arrive, but a text that we cannot parse stays so.
            schema.Parsed = references is null ? null : StoredSchema.Summary.Unparsable;
            return StoredSchema.Summary.Unparsable;
        }
    }

    /// <summary>The same for an Avro schema with the definitions from its references in it.</summary>
    public StoredSchema.Summary SummarizeInlined(Catalog catalog, StoredSchema schema)
    {
        if (schema.Inlined is { } known)
        {
            return known;
        }

        try
        {
            var inlined = schema.Content with { Text = Parse(catalog, schema.Content).Format("resolved")!, References = [] };
            return schema.Inlined = Summarize(catalog, new StoredSchema(inlined, schema.Guid), parser: null);
        }
        catch (InvalidSchemaException)
        {
            // Not remembered, because a missing reference may still arrive.
            return StoredSchema.Summary.Unparsable;
        }
    }

    /// <exception cref="InvalidSchemaException">The schema or one of its references is invalid or missing.</exception>
    public ParsedSchema Parse(Catalog catalog, SchemaContent schema) => Parse(schema, ReferencesOf(catalog, schema).Resolve());

    /// <exception cref="InvalidSchemaException">A reference is missing, or there are too many.</exception>
    public static ReferenceResolver ReferencesOf(Catalog catalog, SchemaContent schema)
    {
        var resolver = new ReferenceResolver(schema.Type, new SubjectName(schema.Context, "").ToString(), schema.References);
        while (resolver.Missing is { } reference)
        {
            var target = catalog[SubjectName.Parse(reference.Subject)].Find(reference.Version, includeDeleted: true)
                ?? throw new InvalidSchemaException(
                    $"Reference '{reference.Name}' needs version {reference.Version} of subject '{reference.Subject}', which does not exist.");
            resolver.Supply(target.Content.Text, target.Content.References);
        }

        return resolver;
    }

    private ParsedSchema Parse(SchemaContent schema, IReadOnlyList<ResolvedReference> references)
    {
        // The key is the content and not the id, because a deletion or an import can change what a version stands for.
        var parts = references.SelectMany(to => new[] { to.Name, to.Text, $"{to.IsIndirect} {string.Join(',', to.References)}" });
        var key = Fingerprint.Of([schema.TypeName, schema.Text, .. parts]);
        lock (_lock)
        {
            if (_cached.TryGetValue(key, out var node))
            {
                _newestFirst.Remove(node);
                _newestFirst.AddFirst(node);
                return node.Value.Schema;
            }
        }

        var parsed = ParseNow(schema, references);
        long characters = schema.Text.Length + references.Sum(to => (long)to.Text.Length);
        Keep(new Cached(key, parsed, BytesPerSchema + (BytesPerCharacter * characters) + parsed.GraphBytes));
        return parsed;
    }

    private void Keep(Cached entry)
    {
        lock (_lock)
        {
            if (entry.Bytes > maxBytes || _cached.ContainsKey(entry.Key))
            {
                return;
            }

            _cached.Add(entry.Key, _newestFirst.AddFirst(entry));
            CachedBytes += entry.Bytes;
            while (CachedBytes > maxBytes)
            {
                var oldest = _newestFirst.Last!.Value;
                _newestFirst.RemoveLast();
                _cached.Remove(oldest.Key);
                CachedBytes -= oldest.Bytes;
            }
        }
    }

    private static ParsedSchema ParseNow(SchemaContent schema, IReadOnlyList<ResolvedReference> references) => SchemaLanguages.Parse(
        schema.Type ?? throw new InvalidSchemaException("The schemaType must be AVRO, JSON or PROTOBUF."),
        schema.Text,
        references);

    private sealed record Cached(UInt128 Key, ParsedSchema Schema, long Bytes);
}
