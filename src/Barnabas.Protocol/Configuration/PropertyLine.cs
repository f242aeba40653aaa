namespace Barnabas.Protocol.Configuration;

/// <summary>One setting of a properties file, and the signs that its author meant something else. Immutable.</summary>
/// <param name="number">Of its first line.</param>
/// <param name="key">Without escapes.</param>
/// <param name="value">Without escapes.</param>
/// <param name="typed">The value with its escapes.</param>
/// <param name="parts">The lines that backslashes have joined, without those backslashes.</param>
internal sealed class PropertyLine(int number, string key, string value, string typed, string[] parts)
{
    private static readonly string[] PathEndings = [".location", ".dir", ".dirs", ".file", ".paths", "Location", "Dir", "File"];

    public string Key => key;

    public string Value => value;

    /// <summary>For messages. A key without a dot may be a line of a secret.</summary>
    public string Place => key.Contains('.') || IsPath(key) ? $"line {number} ({key})" : $"line {number}";

    /// <summary>How the format has changed what was typed; null if it has not. Quotes nothing, because the value may be a secret.</summary>
    public string? Misreading
    {
        get
        {
            if (typed.Any(static letter => letter is (>= '\u0080' and <= '\u009f' and not '\u0085') or '\ufffd'))
            {
                return "is in neither UTF-8 nor ISO-8859-1: type it again, and save the file as UTF-8";
            }

            if (Escaped(typed).Any(IsLost))
            {
                return $@"has a backslash that would vanish: write each backslash as \\{(IsPath(key) ? ", or use /" : "")}";
            }

            if (IsJaas && Escaped(value).Any(IsLostInJaas))
            {
                return @"has a backslash that would vanish: in JAAS text, write each backslash as \\\\";
            }

            if (parts.Zip(parts.Skip(1), Swallows).Contains(true))
            {
                return @"ends with a backslash, which makes the next line a part of the value: remove it, or write it as \\";
            }

            // Java itself writes a value of one space in this way.
            return typed is not @"\ " && typed is [.., ' ' or '\t'] && EndsWithEscape(typed.TrimEnd(' ', '\t'))
                ? "ends with a backslash and a space, so the value does not continue on the next line: remove the space"
                : null;
        }
    }

    /// <summary>What a shell or an INI file would leave out of the value, but this format does not; null if there is nothing.</summary>
    public string? Decoration => typed.Trim() switch
    {
        ['"' or '\'' or '“' or '„' or '‘', .., '"' or '\'' or '”' or '“' or '’'] =>
            "has quotes, which would be a part of the value: remove them, or put a backslash before the first one to keep them",
        var text when !IsJaas && (text.Contains(" # ", StringComparison.Ordinal) || text.Contains("\t#", StringComparison.Ordinal)) =>
            @"has a comment, which would be a part of the value: move it to a line of its own, or write \# to keep it",
        _ => null,
    };

    private bool IsJaas => key.EndsWith("jaas.config", StringComparison.Ordinal);

    /// <summary>Whether the value of a key names files or directories.</summary>
    public static bool IsPath(string key) => Array.Exists(PathEndings, ending => key.EndsWith(ending, StringComparison.Ordinal));

    /// <summary>Whether nobody writes this character after a backslash in JAAS text in order to escape it.</summary>
    public static bool IsLostInJaas(char escaped) => char.IsLetter(escaped) && escaped is not ('n' or 'r' or 't');

    public static bool EndsWithEscape(string text) => (text.Length - text.AsSpan().TrimEnd('\\').Length) % 2 == 1;

    private static IEnumerable<char> Escaped(string text)
    {
        for (int i = text.IndexOf('\\'); i >= 0 && i + 1 < text.Length; i = text.IndexOf('\\', i + 2))
        {
            yield return text[i + 1];
        }
    }

    /// <summary>People escape punctuation without need, but no letter. No path has a tab or a line break, so <c>C:\tmp</c> is a mistake too.</summary>
    private bool IsLost(char escaped) => IsPath(key)
        ? escaped is not 'u' && (char.IsLetterOrDigit(escaped) || escaped is '.' or '_')
        : char.IsLetterOrDigit(escaped) && escaped is not ('u' or 't' or 'n' or 'r' or 'f');

    /// <summary>Whether a backslash in the middle of a word has joined a line that is a setting of its own.</summary>
    private bool Swallows(string line, string next) => line is [.., not (' ' or '\t' or ',' or ';' or '=' or '"' or '\'')] && (IsPath(key)
        ? next.StartsWith('#') || next.Contains('=')
        : next.Split('=') is [var name, _, ..] && name.Contains('.')
            && name.TrimEnd().All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-'));
}
