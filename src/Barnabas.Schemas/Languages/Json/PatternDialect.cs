using System.Text.RegularExpressions;

namespace Barnabas.Schemas.Languages.Json;

/// <summary>Rewrites the parts of a JavaScript pattern that .NET lacks or reads differently. Stateless.</summary>
internal static partial class PatternDialect
{
    private const string Any = @"[\u0000-\uFFFF]";
    private const string SurrogatePair = @"[\uD800-\uDBFF][\uDC00-\uDFFF]";

    private static readonly Dictionary<string, string> Ranges = new()
    {
        [@"\d"] = "0-9",
        [@"\D"] = @"\u0000-/:-\uFFFF",
        [@"\w"] = "0-9A-Z_a-z",
        [@"\W"] = @"\u0000-/:-@\u005B-\u005E`\u007B-\uFFFF",
        [@"\s"] = @"\t-\r \u00A0\u1680\u2000-\u200A\u2028\u2029\u202F\u205F\u3000\uFEFF",
        [@"\S"] = @"\u0000-\u0008\u000E-\u001F!-\u009F\u00A1-\u167F\u1681-\u1FFF\u200B-\u2027\u202A-\u202E"
            + @"\u2030-\u205E\u2060-\u2FFF\u3001-\uFEFE\uFF00-\uFFFF",
        [@"\p{Letter}"] = @"\p{L}",
        [@"\p{Number}"] = @"\p{N}",
        [@"\p{digit}"] = @"\p{Nd}",
    };

    /// <param name="pattern">As the schema has it.</param>
    /// <param name="forPairs">Whether the input has surrogate pairs. Matching each as one character is slower.</param>
    public static string Translate(string pattern, bool forPairs)
    {
        // Java's inline options change what the dot and the dollar mean, and .NET agrees with it.
        bool hasOptions = InlineOptions().IsMatch(pattern);
        return Token().Replace(pattern, token => token.Value switch
        {
            "$" when !hasOptions || token.Index == pattern.Length - 1 => @"\z",
            "." => OrPair(hasOptions ? "." : @"[^\n\r\u2028\u2029]"),
            "[^]" or @"[\s\S]" or @"[\S\s]" => OrPair(Any),
            @"\D" or @"\W" or @"\S" => OrPair($"[{Ranges[token.Value]}]"),
            ['[', '^', ..] set when !set.Any(char.IsSurrogate) && !set.Contains(@"\uD", StringComparison.OrdinalIgnoreCase) =>
                OrPair(TranslateSet(set)),
            ['[', ..] set => TranslateSet(set),
            ['\\', ..] escape => RangesOf(escape) is { } ranges ? $"[{ranges}]" : escape,
            [_, _] pair => $"(?:{pair})",
            var other => other,
        });

        string OrPair(string set) => forPairs ? $"(?>{SurrogatePair}|{set})" : set;
    }

    private static string? RangesOf(string escape) =>
        escape is ['\\', 'c', char letter] ? $@"\u{letter % 32:X4}" : Ranges.GetValueOrDefault(escape);

    /// <summary>A dash beside a class such as <c>\w</c> stands for itself, and must not form a range with the replacement.</summary>
    private static string TranslateSet(string set) => SetEscape().Replace(set, static match =>
    {
        string escape = match.Groups["class"].Success ? match.Groups["class"].Value : match.Value;
        return (RangesOf(escape) ?? escape) + (escape.Length < match.Length ? @"\u002D" : "");
    });

    [GeneratedRegex(@"\[(?>\\.|[^\]\\])*\]?|\\c[A-Za-z]|\\p\{\w+\}|\\.|[\uD800-\uDBFF].|[.$]", RegexOptions.Singleline)]
    private static partial Regex Token();

    [GeneratedRegex(@"-?(?<class>\\[dDwWsS])-?|\\c[A-Za-z]|\\p\{\w+\}|\\.", RegexOptions.Singleline)]
    private static partial Regex SetEscape();

    [GeneratedRegex(@"\(\?i?[ms]")]
    private static partial Regex InlineOptions();
}
