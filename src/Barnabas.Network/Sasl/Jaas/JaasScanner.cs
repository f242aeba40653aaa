using System.Text;
using Barnabas.Network.Security;
using Barnabas.Protocol.Configuration;

namespace Barnabas.Network.Sasl.Jaas;

/// <summary>Splits JAAS text into words, quoted strings and punctuation, by the rules of Java's <c>StreamTokenizer</c>. Used once.</summary>
/// <remarks>Only a file is checked for lost backslashes. Other text may be stored in the metadata, where it must not stop a node.</remarks>
internal sealed class JaasScanner(string text, string source, bool isFile = false)
{
    private int _position;

    public bool IsAtEnd => Peek() is null;

    /// <summary>Consumes a punctuation mark if it comes next.</summary>
    public bool Take(char mark)
    {
        bool isNext = Peek() == mark;
        _position += isNext ? 1 : 0;
        return isNext;
    }

    /// <summary>Consumes a word or a quoted string; null if neither comes next.</summary>
    public string? TakeText() => Peek() switch
    {
        '"' or '\'' => TakeQuoted(),
        '\u201C' or '\u201D' or '\u201E' or '\u2018' or '\u2019' => throw Error("there is a typographic quote: replace it with a straight one"),
        { } first when StartsWord(first) => TakeWord(),
        _ => null,
    };

    /// <summary>
    /// Like <see cref="TakeText"/>, for the name or value of an option. Java would make a no-break space after a word a part of that name or secret.
    /// </summary>
    public string? TakeOptionText()
    {
        bool isWord = Peek() is { } first && StartsWord(first);
        string? taken = TakeText();
        return isWord && text.AsSpan(_position) is [> ' ' and var next, ..] && char.IsWhiteSpace(next)
            ? throw Error($"a word is followed by the space character U+{(int)next:X4}: replace it with a space, or put the word in double quotes")
            : taken;
    }

    /// <summary>Reports a mistake by its position. It quotes nothing, because any part of malformed text may be a password.</summary>
    public SettingException Error(string problem)
    {
        ReadOnlySpan<char> before = text.AsSpan(0, _position);
        string place = text.Contains('\n') ? $"line {before.Count('\n') + 1}, column {_position - before.LastIndexOf('\n')}" : $"character {_position + 1}";
        return new($"In {source}, at {place}, {problem}.");
    }

    /// <summary>Skips white space and comments, and returns the next character.</summary>
    public char? Peek()
    {
        while (_position < text.Length)
        {
            ReadOnlySpan<char> rest = text.AsSpan(_position);
            if (rest.StartsWith("/*"))
            {
                _position += rest[2..].IndexOf("*/") is >= 0 and int length ? length + 4 : rest.Length;
            }
            else if (rest[0] == '/' || (rest[0] == '#' && text.AsSpan(0, _position).TrimEnd(" \t") is [] or [.., '\n' or '\r']))
            {
                // In Java a single slash starts a comment too. Java refuses a line that begins with #, but its meaning is clear.
                _position += rest.IndexOfAny('\r', '\n') is >= 0 and int length ? length : rest.Length;
            }
            else if (rest[0] <= ' ' || char.IsWhiteSpace(rest[0]))
            {
                _position++;
            }
            else
            {
                return rest[0];
            }
        }

        return null;
    }

    private static bool StartsWord(char character) => char.IsAsciiLetter(character) || character is '_' or '$' or '*' || (character > '\u00A0' && !char.IsWhiteSpace(character));

    private string TakeWord()
    {
        int start = _position;
        while (_position < text.Length && (StartsWord(text[_position]) || text[_position] is (>= '0' and <= '9') or '.' or '-'))
        {
            _position++;
        }

        // Java would drop the rest of the line silently, truncating a password or a path.
        return text.AsSpan(_position) is ['/', not ('/' or '*'), ..] ? throw Error("a value contains a slash: put it in double quotes") : text[start.._position];
    }

    private string TakeQuoted()
    {
        int start = _position++;
        StringBuilder value = new();
        while (_position < text.Length && text[_position] is not ('\r' or '\n'))
        {
            char next = text[_position++];
            if (next == text[start])
            {
                return value.ToString();
            }

            value.Append(next == '\\' && _position < text.Length ? TakeEscaped() : next);
        }

        _position = start;
        throw Error("a quoted value does not end on its line: add the closing quote");
    }

    private char TakeEscaped()
    {
        if (isFile && PropertyLine.IsLostInJaas(text[_position]))
        {
            throw Error(@"a backslash would vanish: write each backslash as \\");
        }

        char first = text[_position++];
        if (first is < '0' or > '7')
        {
            return "abfnrtv".IndexOf(first) is >= 0 and int index ? "\a\b\f\n\r\t\v"[index] : first;
        }

        int code = first - '0';
        for (int left = first <= '3' ? 2 : 1; left > 0 && text.AsSpan(_position) is [>= '0' and <= '7', ..]; left--)
        {
            code = (code * 8) + (text[_position++] - '0');
        }

        return (char)code;
    }
}
