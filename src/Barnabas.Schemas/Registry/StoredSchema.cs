namespace Barnabas.Schemas.Registry;

/// <summary>A registered schema. Versions that have the same one share this object.</summary>
internal sealed class StoredSchema(SchemaContent content, Guid guid)
{
    public SchemaContent Content { get; } = content;

    public Guid Guid { get; } = guid;

    public UInt128 Identity { get; } = content.Identify();

    public UInt128 Outline { get; } = SchemaOutline.Of(content);

    public SchemaOutline.JsonSpelling Spelling => field ??= SchemaOutline.SpellingOf(Content);

    /// <summary>Remembered at the first parse, so that searching a subject does not parse all its versions again. Racing threads store equal values.</summary>
    public Summary? Parsed { get; set; }

    /// <summary>The same for an Avro schema with the definitions from its references in it.</summary>
    public Summary? Inlined { get; set; }

    /// <summary>The little that look-ups need of a parsed schema.</summary>
    public sealed record Summary(UInt128 Print, UInt128 NormalizedPrint, string? RecordName)
    {
        /// <summary>Equals no schema that can be parsed.</summary>
        public static Summary Unparsable { get; } = new(0, 0, null);
    }
}
