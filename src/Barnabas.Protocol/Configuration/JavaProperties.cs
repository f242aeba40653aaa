using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace Barnabas.Protocol.Configuration;

/// <summary>
/// Reads Java's <c>.properties</c> format, in which Kafka's configuration files are written: <c>key=value</c>, <c>key:value</c> or <c>key value</c>, comments from
/// <c>#</c> or <c>!</c>, lines continued after a backslash, the escapes <c>\t \n \r \f \uXXXX</c>. The last value of a key wins. Stateless.
/// </summary>
public static class JavaProperties
{
    /// <summary>Java recognizes only these. .NET also breaks at others, such as a form feed, which is white space here.</summary>
    private static readonly string[] LineEnds = ["\r\n", "\n", "\r"];

    /// <summary>The properties of a whole file, for example <c>JavaProperties.Parse(File.ReadAllBytes("client.properties"))</c>.</summary>
    /// <param name="file">UTF-8, or ISO-8859-1 in the lines that are not valid UTF-8; a byte-order mark may say otherwise.</param>
    /// <exception cref="FormatException">The file mixes encodings, or a backslash that was meant as a character would vanish.</exception>
    public static Dictionary<string, string> Parse(ReadOnlySpan<byte> file) => Parse(Decode(file));

    /// <exception cref="FormatException">A backslash that was meant as a character would vanish.</exception>
    public static Dictionary<string, string> Parse(string text) => Parse(text, static line => line.Misreading);

    /// <param name="text">The whole file.</param>
    /// <param name="errorOf">Returns why a line must not be used, or null. Lines that a later one replaces are not asked about.</param>
    internal static Dictionary<string, string> Parse(string text, Func<PropertyLine, string?> errorOf)
    {
        Dictionary<string, string> properties = new(StringComparer.Ordinal);
        foreach (PropertyLine line in Lines(text).Reverse().DistinctBy(static line => line.Key).Reverse())
        {
            properties[line.Key] = errorOf(line) is { } error ? throw new FormatException($"{line.Place} {error}.") : line.Value;
        }

        return properties;
    }

    /// <summary>Decides line by line, so that one byte in a comment does not change how the rest is read.</summary>
    internal static string Decode(ReadOnlySpan<byte> file)
    {
        using var reader = new StreamReader(new MemoryStream(file.ToArray()), Encoding.Latin1);
        string[] lines = reader.ReadToEnd().Split(LineEnds, StringSplitOptions.None);
        for (int i = 0; i < lines.Length; i++)
        {
            // UTF-16 read as bytes has a NUL in each letter of ASCII. Bytes read as UTF-16 have no such letter.
            if (lines[i].Contains('\0')
                || (reader.CurrentEncoding is UnicodeEncoding && lines[i].Trim() is [_, ..] line && !line.Any(char.IsAscii)))
            {
                throw new FormatException($"line {i + 1} has another encoding than the file begins with, such as the UTF-16 "
                    + "that >> appends in Windows PowerShell. Type the line again, and save the file as UTF-8.");
            }

            if (reader.CurrentEncoding.IsSingleByte && Encoding.Latin1.GetBytes(lines[i]) is var bytes && Utf8.IsValid(bytes))
            {
                lines[i] = Encoding.UTF8.GetString(bytes);
            }
        }

        return string.Join('\n', lines);
    }

    /// <summary>Returns the logical lines, with comments and blank lines removed and continuations joined.</summary>
    private static IEnumerable<PropertyLine> Lines(string text)
    {
        string[] lines = text.Split(LineEnds, StringSplitOptions.None);
        List<string> parts = [];
        for (int i = 0; i < lines.Length; i++)
        {
            string line = lines[i].TrimStart(' ', '\t', '\f');
            if (parts.Count == 0 && line is "" or "\\" or ['#' or '!', ..])
            {
                continue;
            }

            bool goesOn = PropertyLine.EndsWithEscape(line);
            parts.Add(goesOn ? line[..^1] : line);
            if (!goesOn || i == lines.Length - 1)
            {
                yield return Split([.. parts], i + 2 - parts.Count);
                parts.Clear();
            }
        }
    }

    private static PropertyLine Split(string[] parts, int number)
    {
        string line = string.Concat(parts);
        int end = KeyEnd(line);
        int start = SkipBlanks(line, end);
        if (start < line.Length && line[start] is '=' or ':')
        {
            start = SkipBlanks(line, start + 1);
        }

        string key = Unescape(line.AsSpan(0, end), number, kept: "");

        // Java drops these backslashes too, and the pattern then matches more than its author meant.
        bool isPattern = key.Contains(".rule", StringComparison.Ordinal) || key.EndsWith(".pattern", StringComparison.Ordinal);
        return new PropertyLine(number, key, Unescape(line.AsSpan(start), number, isPattern ? ".*+?|^()[]{}" : ""), line[start..], parts);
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

    private static string Unescape(ReadOnlySpan<char> text, int line, string kept)
    {
        if (!text.Contains('\\'))
        {
            return text.ToString();
        }

        StringBuilder plain = new(text.Length);
        for (int i = 0; i < text.Length; i++)
        {
            if (text[i] != '\\' || (i + 1 < text.Length && kept.Contains(text[i + 1])))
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
