using System.Text.RegularExpressions;

namespace Barnabas.Schemas.Languages.Json;

/// <summary>A regular expression in a schema. It is compiled when it is first needed, and runs only through a <see cref="PatternMatcher"/>.</summary>
internal sealed class SchemaPattern(string text)
{
    private const int MaxLength = 10_000;

    /// <summary>Of one match, apart from backtracking. A step may keep a few bytes until the match ends.</summary>
    private const int MaxSteps = 5_000_000;

    /// <summary>The same, including the steps that keep nothing.</summary>
    private const int MaxScanSteps = 100_000_000;

    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(500);

    private PatternCost? _cost;
    private Regex? _plain;
    private Regex? _forPairs;
    private string? _prefix;

    public string Text => text;

    /// <summary>An estimate of its memory once it has been used.</summary>
    public long CompiledBytes => 2048 + (64L * Math.Min(text.Length, MaxLength));

    /// <summary>What every match begins with.</summary>
    private string Prefix => _prefix ??= FindPrefix();

    /// <summary>Null if the pattern is too large, also for the length of this input, or has syntax that we cannot run.</summary>
    /// <exception cref="RegexMatchTimeoutException">It backtracks for too long.</exception>
    public bool? IsMatch(string input)
    {
        if (text.Length > MaxLength)
        {
            return null;
        }

        _cost ??= PatternCost.Of(PatternDialect.Translate(text, forPairs: false));
        bool hasPairs = input.AsSpan().ContainsAnyInRange('\uD800', '\uDFFF');
        if ((_cost.InLoops + (hasPairs ? 1 : 0)) * (input.Length + 1) > MaxSteps || _cost.Total * (input.Length + 1) > MaxScanSteps)
        {
            return null;
        }

        try
        {
            ref Regex? regex = ref hasPairs ? ref _forPairs : ref _plain;
            regex ??= Compile(PatternDialect.Translate(text, hasPairs));
            return regex.IsMatch(input);
        }
        catch (RegexParseException)
        {
            return null;
        }
    }

    /// <summary>Why no dialect would take the pattern, or null. Clients may know syntax that .NET does not, such as Java's <c>\p{Alpha}</c>.</summary>
    public string? FindError()
    {
        try
        {
            _ = text.Length > MaxLength || PatternCost.Of(text).Total > MaxSteps ? null : Compile(text);
            return null;
        }
        catch (RegexParseException error)
        {
            return error.Error is RegexParseError.InsufficientClosingParentheses or RegexParseError.InsufficientOpeningParentheses
                or RegexParseError.QuantifierAfterNothing or RegexParseError.ReversedQuantifierRange or RegexParseError.UnescapedEndingBackslash
                ? $"is not a regular expression: {error.Error} at offset {error.Offset}"
                : null;
        }
    }

    /// <summary>Whether no text matches both, as far as their beginnings show.</summary>
    public bool Excludes(SchemaPattern other) =>
        !Prefix.StartsWith(other.Prefix, StringComparison.Ordinal) && !other.Prefix.StartsWith(Prefix, StringComparison.Ordinal);

    public override string ToString() => JsonText.Shorten(text);

    private string FindPrefix()
    {
        if (!text.StartsWith('^') || text.Contains('|'))
        {
            return "";
        }

        int length = text.Skip(1).TakeWhile(static character => char.IsAsciiLetterOrDigit(character) || character is '_' or '-').Count();
        bool isLastOptional = length > 0 && length + 1 < text.Length && text[length + 1] is '?' or '*' or '{';
        return text.Substring(1, isLastOptional ? length - 1 : length);
    }

    private static Regex Compile(string pattern) => new(pattern, RegexOptions.ECMAScript, Timeout);
}
