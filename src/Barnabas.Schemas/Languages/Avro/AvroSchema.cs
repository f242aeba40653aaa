using System.Buffers;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Barnabas.Schemas.Languages.Avro;

internal sealed class AvroSchema : ParsedSchema
{
    private readonly AvroType _root;
    private readonly IReadOnlyList<AvroType> _definitions;
    private readonly AvroUnions _unions = new();

    private AvroSchema(AvroType root, IReadOnlyList<AvroType> definitions)
    {
        (_root, _definitions) = (root, definitions);
        Text = AvroPrinter.Print(root);
        NormalizedText = AvroPrinter.PrintNormalized(root);
    }

    public override SchemaType Type => SchemaType.Avro;

    public override JsonNode? Example(string? messageName) => new ExampleRecord().Of(_root);

    public override string Text { get; }

    public override string NormalizedText { get; }

    public override string? Name => _root.IsNamed ? _root.FullName : null;

    public static AvroSchema Parse(string text, IReadOnlyList<ResolvedReference> references)
    {
        AvroParser parser = new();
        foreach (ResolvedReference reference in references)
        {
            try
            {
                parser.Parse(reference.Text, isReference: true);
            }
            catch (InvalidSchemaException error)
            {
                throw new InvalidSchemaException($"The reference '{JsonText.Shorten(reference.Name)}' is invalid. {error.Message}", error);
            }
        }

        return new AvroSchema(parser.Parse(text, isReference: false), parser.Definitions);
    }

    /// <summary>The format <c>resolved</c> has the definitions from the references in it.</summary>
    public override string? Format(string format) => format.Equals("resolved", StringComparison.OrdinalIgnoreCase) ? AvroPrinter.PrintResolved(_root) : null;

    public override void ValidateAsNew()
    {
        AvroDefaults.Check(_definitions);
        ValidateLeniently();
    }

    /// <summary>A default that does not fit harms only a reader that needs it, and the compatibility check finds that.</summary>
    public override void ValidateLeniently()
    {
        // The printed text is what gets stored, and it can be longer or deeper than the original.
        if (Math.Max(Text.Length, NormalizedText.Length) > SchemaLimits.MaxSize)
        {
            throw new InvalidSchemaException($"With full names, the schema is longer than {SchemaLimits.MaxSize} characters. Split it with references.");
        }

        JsonText.ParseSchema(Text, JsonCommentHandling.Disallow);
    }

    public override IReadOnlyList<Incompatibility> CheckReading(ParsedSchema writer) => AvroCompatibility.Check(_root, ((AvroSchema)writer)._root);

    public override void Decode(ReadOnlySpan<byte> payload, Utf8JsonWriter json) => AvroDecoder.Decode(_root, _unions, payload, json);

    public override void Encode(JsonElement value, string? messageName, IBufferWriter<byte> payload) => AvroEncoder.Encode(_root, value, payload);
}
