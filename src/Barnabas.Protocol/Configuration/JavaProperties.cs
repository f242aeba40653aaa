using System.Globalization;
using System.Text;

namespace Barnabas.Protocol.Configuration;

/// <summary>
/// Reads Java's <c>.properties</c> format, in which Kafka's configuration files are written: <c>key=value</c>, <c>key:value</c> or <c>key value</c>, comments from
/// <c>#</c> or <c>!</c>, lines continued after a backslash, the escapes <c>\t \n \r \f \uXXXX</c>. The last value of a key wins. Stateless.
/// </summary>
public static class JavaProperties
{
    /// <summary>The properties of a whole file, for example <c>JavaProperties.Parse(File.ReadAllBytes("client.properties"))</c>.</summary>
    /// <param name="file">UTF-8, or ISO-8859-1 if it is not valid UTF-8; a byte-order mark may say otherwise.</param>
    /// <exception cref="FormatException">An escape is malformed.</exception>
    public static Dictionary<string, string> Parse(ReadOnlySpan<byte> file) => Parse(TextFile.Decode(file));

    /// <exception cref="FormatException">An escape is malformed.</exception>
    public static Dictionary<string, string> Parse(string text)
    {
        Dictionary<string, string> properties = new(StringComparer.Ordinal);
        foreach (var (number, line) in LogicalLines(text))
        {
            int end = KeyEnd(line);
            int value = SkipBlanks(line, end);
            if (value < line.Length && line[value] is '=' or ':')
            {
                value = SkipBlanks(line, value + 1);
            }

            properties[Unescape(line.AsSpan(0, end), number)] = Unescape(line.AsSpan(value), number);
        }

        return properties;
    }

    /// <summary>Returns the logical lines, with comments and blank lines removed and continuations joined, each with its starting line number.</summary>
    private static IEnumerable<(int Number, string Line)> LogicalLines(string text)
    {
        // Java recognizes only these three line endings. .NET's own readers also break at others, such as a form feed, which is white space here.
        string[] lines = text.Split(["\r\n", "\n", "\r"], StringSplitOptions.None);
        StringBuilder continued = new();
        int first = 0;
        for (int i = 0; i < lines.Length; i++)
        {
            string line = lines[i].TrimStart(' ', '\t', '\f');
            if (continued.Length == 0)
            {
                first = i + 1;
                if (line.Length == 0 || line[0] is '#' or '!')
                {
                    continue;
                }
            }

            int backslashes = line.Length - line.AsSpan().TrimEnd('\\').Length;
            bool goesOn = backslashes % 2 == 1;
            continued.Append(line, 0, goesOn ? line.Length - 1 : line.Length);
            if (continued.Length > 0 && (!goesOn || i == lines.Length - 1))
            {
                yield return (first, continued.ToString());
                continued.Clear();
            }
        }
    }

    private static int KeyEnd(string line)
    {
        int i = 0;
        while (i < line.Length && line[i] is not ('=' or ':' or ' ' or '\t' or '\f'))
        {
            i += line[i] == '\\' ? 2 : 1;
        }

        return Math.Min(i, line.Length);
    }

    private static int SkipBlanks(string line, int start)
    {
        while (start < line.Length && line[start] is ' ' or '\t' or '\f')
        {
            start++;
        }

        return start;
    }

    private static string Unescape(ReadOnlySpan<char> text, int line)
    {
        if (!text.Contains('\\'))
        {
            return text.ToString();
        }

        StringBuilder plain = new(text.Length);
        for (int i = 0; i < text.Length; i++)
        {
            if (text[i] != '\\')
            {
                plain.Append(text[i]);
            }
            else if (++i < text.Length)
            {
                plain.Append(text[i] switch { 't' => '\t', 'n' => '\n', 'r' => '\r', 'f' => '\f', 'u' => CodeUnit(text[(i + 1)..], line), _ => text[i] });
                i += text[i] == 'u' ? 4 : 0;
            }
        }

        return plain.ToString();
    }

    private static char CodeUnit(ReadOnlySpan<char> digits, int line)
    {
        ReadOnlySpan<char> four = digits[..Math.Min(4, digits.Length)];
        return four.Length == 4 && ushort.TryParse(four, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ushort unit)
            ? (char)unit
            : throw new FormatException($"line {line} has a \\u that is not followed by four hexadecimal digits; a backslash itself is written \\\\.");
    }
}
