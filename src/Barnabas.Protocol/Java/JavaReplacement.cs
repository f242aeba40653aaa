using System.Text.RegularExpressions;

namespace Barnabas.Protocol.Java;

/// <summary>A Java replacement string: <c>$1</c> and <c>${name}</c> refer to groups, and a backslash escapes any character. Immutable.</summary>
internal sealed class JavaReplacement
{
    /// <summary>Each is a group's number, or a literal character if the number is null.</summary>
    private readonly List<(int? Group, char Literal)> _parts = [];

    /// <exception cref="FormatException">
    /// Java would fail on every match, or a group may have a different value in Java. The message starts with "it has".
    /// </exception>
    public JavaReplacement(string text, JavaPattern pattern)
    {
        for (int i = 0; i < text.Length;)
        {
            char next = text[i++];
            if (next is '\\' or '$' && i == text.Length)
            {
                throw PatternScanner.Invalid($"a replacement that ends with '{next}'");
            }

            _parts.Add(next == '$' ? (ReadGroup(text, ref i, pattern.Groups), default) : (null, next == '\\' ? text[i++] : next));
        }
    }

    public string Expand(Match match) => string.Concat(_parts.Select(part => part.Group is { } number ? match.Groups[number].Value : part.Literal.ToString()));

    private static int ReadGroup(string text, ref int i, IReadOnlyList<CaptureGroup> groups)
    {
        int start = i;
        int number = -1;
        if (text[i] == '{' && text.IndexOf('}', i) is var end and > 0)
        {
            string name = text[(i + 1)..end];
            number = groups.TakeWhile(group => group.Name != name).Count() + 1;
            i = end + 1;
        }
        else if (char.IsAsciiDigit(text[i]))
        {
            // A further digit belongs to the number only if there is such a group.
            number = text[i++] - '0';
            while (i < text.Length && char.IsAsciiDigit(text[i]) && (number * 10) + (text[i] - '0') <= groups.Count)
            {
                number = (number * 10) + (text[i++] - '0');
            }
        }

        if (number < 0 || number > groups.Count)
        {
            throw PatternScanner.Invalid($@"'${text[start..i]}' in its replacement, which names no group (a dollar sign is written \$)");
        }

        groups.ElementAtOrDefault(number - 1)?.RequireExactValue(number);
        return number;
    }
}
