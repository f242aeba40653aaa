using System.Text.RegularExpressions;

namespace Barnabas.Network.Security;

/// <summary>
/// Decides which unknown configuration keys may be shown. In a properties file, every line of a secret that lacks its backslashes becomes a key. Stateless.
/// </summary>
internal static partial class UnknownKeys
{
    private const int MaxLength = 200;
    private const int MaxTypos = 2;

    /// <summary>Whether a key has a value and consists of several words, or is a known key with a typo.</summary>
    public static bool MayShow(string key, string value, IEnumerable<string> known) => key.Length <= MaxLength
        && ((value.AsSpan().ContainsAnyExcept("= ") && SeveralWords().IsMatch(key)) || known.Any(name => Typos.AreWithin(key, name, name.Length > 5 ? MaxTypos : 1)));

    /// <summary>Lists the unknown keys for a message. Those that may not be shown are counted, and located by the key before them.</summary>
    /// <param name="settings">All settings, in the order of their file.</param>
    /// <param name="unknown">The keys to list.</param>
    /// <param name="known">The keys that could have been meant.</param>
    public static string List(IEnumerable<KeyValuePair<string, string>> settings, IEnumerable<string> unknown, IEnumerable<string> known)
    {
        HashSet<string> listed = new(unknown, StringComparer.Ordinal);
        SortedSet<string> shown = new(StringComparer.Ordinal);
        string? before = null;
        int hidden = 0;
        foreach ((string key, string value) in settings)
        {
            bool isListed = listed.Contains(key);
            if (!MayShow(key, value, known))
            {
                hidden += isListed ? 1 : 0;
                continue;
            }

            before = hidden == 0 ? key : before;
            if (isListed)
            {
                shown.Add(key);
            }
        }

        string note = $"{hidden} not shown because they may be parts of a secret ({(before is null ? "" : $"the first follows {before}; ")}"
            + "a value continues on the next line only after a backslash)";
        return string.Join(", ", hidden == 0 ? shown : shown.Append(note));
    }

    /// <summary>
    /// Returns the letters and digits of ASCII in lower case, which all spellings of a name share. The marks with which other formats
    /// begin a comment stay, so that such a line is not taken for a setting.
    /// </summary>
    public static string Plain(string name) => string.Concat(name
        .Select(static letter => letter is >= '！' and <= '～' ? (char)(letter - '！' + '!') : letter)
        .Where(static letter => char.IsAsciiLetterOrDigit(letter) || letter is ';' or '/' or '#')).ToLowerInvariant();

    /// <summary>The error for a key that is a known one in another spelling.</summary>
    public static string Misspelt(string key, string meant) =>
        $"The key {TypedSettings.Visible(key)} has no effect in this spelling: write {meant}, or remove the line.";

    /// <summary>Matches <c>my.own_key</c>, <c>MY_KEY</c> and <c>preAllocSize</c>, but practically never Base64.</summary>
    [GeneratedRegex(@"\A([A-Za-z][A-Za-z0-9_-]{0,39}(\.[A-Za-z0-9_-]{0,40})+|[A-Z]+(_[A-Z0-9]+)+|[a-z]+([_-][a-z0-9]+)+|[A-Z]?[a-z]{2,}([A-Z][a-z]+)+)\z",
        RegexOptions.ExplicitCapture)]
    private static partial Regex SeveralWords();
}
