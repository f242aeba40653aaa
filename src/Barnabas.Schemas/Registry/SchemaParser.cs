using Barnabas.Schemas.Languages;

namespace Barnabas.Schemas.Registry;

/// <summary>Parses schemas together with their references, and compares them, for one call.</summary>
/// <param name="cache">Shared by all calls.</param>
/// <param name="memory">Null if there is no budget.</param>
internal sealed class SchemaParser(SchemaCache cache, CallMemory? memory = null)
{
    public IReadOnlyList<Incompatibility> CheckReading(ParsedSchema reader, ParsedSchema writer) =>
        reader.CheckReading(writer, bytes => memory?.Borrow(reader.GraphBytes + writer.GraphBytes + bytes));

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
        catch (RegistryException refusal) when (refusal.Code == RegistryErrorCode.TooLarge)
        {
            // One version that is too large for this node must not keep the others from being found.
            return StoredSchema.Summary.Unparsable;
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
            return schema.Inlined = Summarize(catalog, new StoredSchema(inlined, schema.Guid), this);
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
        if (cache.Find(key) is { } known)
        {
            return known;
        }

        memory?.Borrow(SchemaFootprint.OfParsing(schema.Text, references));
        var parsed = ParseNow(schema, references);
        cache.Add(key, parsed, SchemaFootprint.OfParsed(parsed, schema.Text, references));
        return parsed;
    }

    private static ParsedSchema ParseNow(SchemaContent schema, IReadOnlyList<ResolvedReference> references) => SchemaLanguages.Parse(
        schema.Type ?? throw new InvalidSchemaException("The schemaType must be AVRO, JSON or PROTOBUF."),
        schema.Text,
        references);
}
