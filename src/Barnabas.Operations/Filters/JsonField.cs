using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Barnabas.Operations.Decoding;
using Barnabas.Schemas.Languages;

namespace Barnabas.Operations.Filters;

/// <summary>A path such as <c>.items[0].sku</c> into JSON. An array without an index stands for any of its elements. Immutable.</summary>
internal sealed partial class JsonField
{
    /// <summary>Room for whatever a schema decodes. It bounds the recursion.</summary>
    private static readonly JsonReaderOptions Options = new() { MaxDepth = 2 * SchemaLimits.MaxDepth };

    private readonly Step[] _steps;

    private JsonField(Step[] steps) => _steps = steps;

    public ReadOnlySpan<Step> Steps => _steps;

    /// <param name="path">Begins with a dot or a bracket.</param>
    /// <param name="refuse">Makes the exception for an index into the path, and a reason.</param>
    public static JsonField Parse(string path, Func<int, string, Exception> refuse)
    {
        List<Step> steps = [];
        for (int at = 0; at < path.Length;)
        {
            var step = NextStep().Match(path, at);
            if (!step.Success)
            {
                throw refuse(at, path[at] == '['
                    ? "Brackets hold an index from 0 on, * for any element, or a name in quotes."
                    : "A field's name must follow a single dot. Write an unusual name in quotes, as in .\"a.b\".");
            }

            steps.Add(step.Groups["name"] is { Success: true } name
                ? new(Encoding.UTF8.GetBytes(Unquote(name.Value)), null)
                : new(null, step.Groups["index"] is { Success: true } index ? int.Parse(index.ValueSpan, CultureInfo.InvariantCulture) : null));
            at += step.Length;
        }

        return new([.. steps]);
    }

    public static string Unquote(string name) => name is ['"', .., '"'] or ['\'', .., '\''] ? name[1..^1] : name;

    /// <summary>Whether the field passes a test, or without a test whether it exists and is not null. Unknown if the bytes are not JSON.</summary>
    /// <param name="json">The key or the value.</param>
    /// <param name="isDecoded">Whether a schema has produced the JSON, which may then be a single number or string.</param>
    /// <param name="test">What the field must satisfy.</param>
    public Verdict Search(ReadOnlySpan<byte> json, bool isDecoded, Comparison? test)
    {
        // Avoids the cost of an exception for most other formats.
        if (!isDecoded && !JsonEscapes.IsContainer(json))
        {
            return Verdict.Unknown;
        }

        try
        {
            var reader = new Utf8JsonReader(json, Options);
            return Condition.Of(reader.Read() && Search(ref reader, _steps, test));
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return Verdict.Unknown;
        }
    }

    /// <summary>Unless it returns true, it leaves the reader at the end of the value.</summary>
    private static bool Search(ref Utf8JsonReader reader, ReadOnlySpan<Step> steps, Comparison? test)
    {
        if (steps.IsEmpty && test is null)
        {
            return reader.TokenType != JsonTokenType.Null;
        }

        if (reader.TokenType == JsonTokenType.Null)
        {
            return steps.IsEmpty && test!.HoldsForJsonNull;
        }

        if (reader.TokenType is not (JsonTokenType.StartArray or JsonTokenType.StartObject))
        {
            bool isNumber = reader.TokenType == JsonTokenType.Number;
            return steps.IsEmpty && test!.Holds(reader.ValueIsEscaped ? Encoding.UTF8.GetBytes(reader.GetString()!) : reader.ValueSpan, isNumber);
        }

        for (int index = 0; reader.Read() && reader.TokenType is not (JsonTokenType.EndArray or JsonTokenType.EndObject); index++)
        {
            bool isElement = reader.TokenType != JsonTokenType.PropertyName, takesStep = !isElement || steps is [{ Name: null }, ..];
            bool isOnPath = isElement
                ? !takesStep || (steps[0].Index ?? index) == index
                : steps is [{ Name: { } name }, ..] && reader.ValueTextEquals(name);
            if (!isOnPath)
            {
                reader.Skip();
            }
            else if ((isElement || reader.Read()) && Search(ref reader, takesStep ? steps[1..] : steps, test))
            {
                return true;
            }
        }

        return false;
    }

    [GeneratedRegex("""\G(?:\.?\[(?:(?<index>[0-9]{1,9})|(?<name>"[^"]*"|'[^']*')|\*?)\]|\.(?<name>"[^"]*"|'[^']*'|(?!\*(?:[.\[]|$))[^.\[]+))""")]
    private static partial Regex NextStep();

    /// <summary>A property, an element, or with neither any element.</summary>
    internal readonly record struct Step(byte[]? Name, int? Index)
    {
        public static Step AnyElement => default;
    }
}
