using System.Text.RegularExpressions;

namespace Barnabas.Schemas.Languages.Json;

/// <summary>A regular expression in a schema. It is compiled when it is first needed, and runs only through a <see cref="PatternMatcher"/>.</summary>
internal sealed class SchemaPattern(string text)
{
    private const int MaxLength = 10_000;

    /// <summary>Of one match, apart from backtracking. A step may keep a few bytes until the match ends.</summary>
    private const int MaxSteps = 5_000_000;

    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(500);

    private readonly Lazy<double> _cost = new(() => text.Length > MaxLength ? double.PositiveInfinity : PatternCost.Of(text));
    private Regex? _regex;
    private string? _prefix;

    public string Text => text;

    /// <summary>What every match begins with.</summary>
    private string Prefix => _prefix ??= FindPrefix();

    /// <summary>Null if the pattern is too large, also for the length of this input, or has syntax that we cannot run.</summary>
    /// <exception cref="RegexMatchTimeoutException">It backtracks for too long.</exception>
    public bool? IsMatch(string input)
    {
        try
        {
            return _cost.Value * (input.Length + 1) > MaxSteps ? null : (_regex ??= Compile()).IsMatch(input);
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
            _ = _cost.Value > MaxSteps ? null : Compile();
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

    private Regex Compile()
    {
        // In .NET, $ also matches before a final line break.
        bool isAnchored = text.EndsWith('$') && (text.Length - 1 - text.AsSpan(..^1).TrimEnd('\\').Length) % 2 == 0;
        return new Regex(isAnchored ? text[..^1] + @"\z" : text, RegexOptions.ECMAScript, Timeout);
    }
}
