using Barnabas.Protocol.Configuration;
using Barnabas.Schemas.Languages.Avro;
using Barnabas.Schemas.Languages.Json;
using Barnabas.Schemas.Languages.Protobuf;

namespace Barnabas.Schemas.Languages;

internal static class SchemaLanguages
{
    /// <summary>Parses a schema. It never reads a URL or a file: whatever the schema refers to must be among <paramref name="references"/>.</summary>
    /// <param name="type">The language of the schema and of its references.</param>
    /// <param name="text">The schema.</param>
    /// <param name="references">The schemas that it refers to, directly or not. Each comes after those that it needs.</param>
    /// <exception cref="InvalidSchemaException">The schema is invalid, or exceeds one of <see cref="SchemaLimits"/>.</exception>
    public static ParsedSchema Parse(SchemaType type, string text, IReadOnlyList<ResolvedReference> references)
    {
        CheckSize(text, references);
        text = TextFile.WithoutMark(text);
        references = [.. references.Select(static reference => reference with { Text = TextFile.WithoutMark(reference.Text) })];
        return type switch
        {
            SchemaType.Avro => AvroSchema.Parse(text, references),
            SchemaType.Protobuf => ProtobufSchema.Parse(text, references),
            SchemaType.Json => JsonSchema.Parse(text, references),
            _ => throw new InvalidSchemaException($"The schema type {type} is not supported."),
        };
    }

    private static void CheckSize(string text, IReadOnlyList<ResolvedReference> references)
    {
        if (text.Length > SchemaLimits.MaxSize)
        {
            throw new InvalidSchemaException($"The schema has {text.Length} characters, and the limit is {SchemaLimits.MaxSize}. Split it with references.");
        }

        if (references.Count > SchemaLimits.MaxReferences)
        {
            throw new InvalidSchemaException($"The schema refers to {references.Count} others, and the limit is {SchemaLimits.MaxReferences}.");
        }

        long total = text.Length + references.Sum(static reference => (long)reference.Text.Length);
        if (total > SchemaLimits.MaxTotalSize)
        {
            throw new InvalidSchemaException($"The schema and its references have {total} characters, and the limit is {SchemaLimits.MaxTotalSize}.");
        }
    }
}
