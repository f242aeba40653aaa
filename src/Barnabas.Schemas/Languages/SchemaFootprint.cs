namespace Barnabas.Schemas.Languages;

/// <summary>Estimates the memory that a schema and its references take. Stateless.</summary>
internal static class SchemaFootprint
{
    private const int BytesPerSchema = 2048;
    private const int BytesPerCharacter = 16;
    private const int BytesPerToken = 256;

    /// <summary>The parsers' limits on steps stop them at about this size.</summary>
    private const long MaxGraphBytes = 120 << 20;

    /// <summary>What to reserve before parsing. Every subschema, field and declaration has some punctuation.</summary>
    public static long OfParsing(string text, IReadOnlyList<ResolvedReference> references)
    {
        long tokens = Tokens(text) + references.Sum(reference => Tokens(reference.Text));
        return OfTexts(text, references) + Math.Min(BytesPerToken * tokens, MaxGraphBytes);
    }

    public static long OfParsed(ParsedSchema parsed, string text, IReadOnlyList<ResolvedReference> references) =>
        OfTexts(text, references) + parsed.GraphBytes;

    private static long OfTexts(string text, IReadOnlyList<ResolvedReference> references) =>
        BytesPerSchema + (BytesPerCharacter * (text.Length + references.Sum(reference => (long)reference.Text.Length)));

    /// <summary>A text without any is a Protobuf descriptor in base64.</summary>
    private static long Tokens(ReadOnlySpan<char> text) => text.CountAny(",{}[;=") is > 2 and int count ? count : text.Length / 4;
}
