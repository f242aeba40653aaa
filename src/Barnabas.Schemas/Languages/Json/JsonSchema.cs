using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.Protocol.Configuration;

namespace Barnabas.Schemas.Languages.Json;

/// <summary>A JSON Schema of draft 4, 6, 7, 2019-09 or 2020-12.</summary>
internal sealed class JsonSchema : ParsedSchema
{
    /// <summary>Compiling a pattern has no timeout, so only the first of very many are checked for their syntax.</summary>
    private const int MaxCheckedPatternLength = 100_000;

    private readonly SchemaNode _root;
    private readonly string? _flaw;
    private readonly IReadOnlyList<SchemaPattern> _patterns;

    private JsonSchema(JsonElement document, IReadOnlyList<ResolvedReference> references)
    {
        JsonSchemaParser parser = new();
        _root = parser.Parse(document, references);
        (_flaw, _patterns) = (parser.Flaw, parser.Patterns);
        Text = JsonPrinter.TextOf(document, sorted: false);
        NormalizedText = JsonPrinter.TextOf(document, sorted: true);
        GraphBytes = parser.Bytes;
        Name = JsonText.TextOf(document, "title");
    }

    public override SchemaType Type => SchemaType.Json;

    public override JsonNode? Example(string? messageName) => new ExampleRecord().Of(_root);

    public override string Text { get; }

    public override string NormalizedText { get; }

    public override string? Name { get; }

    public override long GraphBytes { get; }

    public static JsonSchema Parse(string text, IReadOnlyList<ResolvedReference> references) =>
        new(JsonText.ParseSchema(text, JsonCommentHandling.Disallow), references);

    public override void ValidateAsNew()
    {
        if (_flaw is not null)
        {
            throw new InvalidSchemaException(_flaw);
        }

        int length = 0;
        foreach (SchemaPattern pattern in _patterns.DistinctBy(static pattern => pattern.Text).TakeWhile(_ => length < MaxCheckedPatternLength))
        {
            length += pattern.Text.Length;
            if (pattern.FindError() is { } error)
            {
                throw new InvalidSchemaException($"The pattern {pattern} {error}.");
            }
        }
    }

    public override IReadOnlyList<Incompatibility> CheckReading(ParsedSchema writer) => JsonCompatibility.Check(_root, ((JsonSchema)writer)._root);

    public override IReadOnlyList<Incompatibility> CheckReading(ParsedSchema writer, Action<long> reserve) =>
        JsonCompatibility.Check(_root, ((JsonSchema)writer)._root, reserve);

    /// <summary>Does not validate: serializers need not, and a record that breaks its schema is one that people want to see.</summary>
    public override void Decode(ReadOnlySpan<byte> payload, Utf8JsonWriter json)
    {
        payload = TextFile.WithoutMark(payload);
        CheckSize(payload.Length);
        JsonText.ParseValue(payload).WriteTo(json);
    }

    public override void Encode(JsonElement value, string? messageName, IBufferWriter<byte> payload)
    {
        CheckSize(JsonText.SizeOf(value));
        JsonText.CheckParsed(JsonMarshal.GetRawUtf8Value(value));
        WorkBudget budget = WorkBudget.ForValue(JsonText.SizeOf(value));
        JsonValidator validator = new(budget, new PatternMatcher(budget, static message => new InvalidPayloadException(message)));
        try
        {
            if (validator.Validate(_root, value) is { } violation)
            {
                throw new InvalidPayloadException(violation.ToString());
            }
        }
        catch (InsufficientExecutionStackException)
        {
            throw new InvalidPayloadException("The schema's references nest too deeply to check the value.");
        }

        new JsonPrinter(payload).Write(value);
    }

    private static void CheckSize(int size)
    {
        if (size > SchemaLimits.MaxDecodedSize)
        {
            throw new InvalidPayloadException($"The value has {size} bytes, and the limit is {SchemaLimits.MaxDecodedSize}.");
        }
    }
}
