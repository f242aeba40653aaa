using System.Text.RegularExpressions;

namespace Barnabas.Protocol.Java;

/// <summary>
/// A regular expression with the meaning that it has in Java 17. It gives Java's result or throws; it never gives a different result. Unicode's categories come
/// from .NET's tables, which include more recent characters. Thread-safe.
/// </summary>
internal sealed class JavaPattern
{
    private readonly Regex _part;
    private readonly bool _looksBack;

    /// <exception cref="FormatException">The pattern is invalid, or has no exact equivalent. The message is a clause that starts with "it has".</exception>
    public JavaPattern(string pattern)
        : this(pattern, timeoutSeconds: 1)
    {
    }

    /// <inheritdoc cref="JavaPattern(string)"/>
    public JavaPattern(string pattern, int timeoutSeconds)
    {
        var timeout = TimeSpan.FromSeconds(timeoutSeconds);
        PatternTranslator translation = new(pattern);
        (Groups, _looksBack) = (translation.Groups, translation.LooksBack);
        // After a failure, .NET skips all that a leading loop has consumed, even where a lazy loop in an atomic group would match from a later start.
        _part = new($"{PatternTranslator.Barrier}(?:{translation.Result})", RegexOptions.CultureInvariant, timeout);
        Whole = new($@"\A(?:{translation.Result})\z", RegexOptions.CultureInvariant, timeout);
    }

    /// <summary>Group 1 comes first.</summary>
    public IReadOnlyList<CaptureGroup> Groups { get; }

    /// <summary>
    /// The translation that matches a whole text, for APIs that take a <see cref="Regex"/>. It is exact for text without surrogates, such as topic names.
    /// </summary>
    public Regex Whole { get; }

    /// <summary><c>Matcher.matches</c>: whether the whole text matches.</summary>
    /// <exception cref="JavaMatchException">Java's result cannot be determined.</exception>
    public bool Matches(string text) => Evaluate(text, () => Whole.IsMatch(text));

    /// <summary><c>Matcher.replaceAll</c> or <c>replaceFirst</c>.</summary>
    /// <exception cref="JavaMatchException">Java's result cannot be determined.</exception>
    public string Replace(string text, JavaReplacement replacement, bool all) => Evaluate(text, () =>
    {
        int end = 0;
        string result = _part.Replace(text, match => Expand(match), all ? -1 : 1);
        RequireNoPairs(all || end == 0 ? text.AsSpan(end) : []);
        return result;

        string Expand(Match match)
        {
            RequireNoPairs(text.AsSpan(end..match.Index));
            end = match.Index + match.Length;
            return replacement.Expand(match);
        }
    });

    private T Evaluate<T>(string text, Func<T> match)
    {
        RequireNoPairs(_looksBack ? text : []);
        for (int i = 0; i < text.Length; i++)
        {
            if (char.IsSurrogate(text[i]) && !char.IsSurrogatePair(text, i++))
            {
                throw new JavaMatchException("the name is not valid Unicode");
            }
        }

        try
        {
            return match();
        }
        catch (RegexMatchTimeoutException)
        {
            throw new JavaMatchException($"matching took more than {Whole.MatchTimeout.TotalSeconds} s, so simplify the pattern");
        }
    }

    /// <summary>When Java searches or looks back, it may stop between the halves of a surrogate pair, depending on how it has compiled the pattern.</summary>
    private static void RequireNoPairs(ReadOnlySpan<char> text)
    {
        if (text.ContainsAnyInRange('\uD800', '\uDFFF'))
        {
            throw new JavaMatchException(
                @"the name has a character above U+FFFF, which needs a pattern that matches the whole name without \b or a lookbehind");
        }
    }
}
