using System.Globalization;
using System.Text;

namespace Barnabas.Protocol.Diagnostics;

/// <summary>
/// Writes control characters as <c>\u001b</c>, so that text which others chose cannot control a terminal or forge lines.
/// Escaping twice changes nothing more, and JSON keeps its meaning. Stateless.
/// </summary>
internal static class PrintableText
{
    public static string Line(string text) => Escape(text, kept: "");

    /// <summary>Keeps tabs and line breaks.</summary>
    public static string Lines(string text) => Escape(text, kept: "\t\r\n");

    /// <summary>A carriage return is kept only before a line feed, because it would otherwise overwrite its line.</summary>
    public static string Escape(string text, string kept)
    {
        StringBuilder? escaped = null;
        for (int i = 0; i < text.Length; i++)
        {
            char letter = text[i];
            if (!IsControl(letter) || (kept.Contains(letter) && (letter != '\r' || text.AsSpan(i) is [_, '\n', ..])))
            {
                escaped?.Append(letter);
                continue;
            }

            escaped ??= new StringBuilder().Append(text, 0, i);
            escaped.Append(CultureInfo.InvariantCulture, $@"\u{(int)letter:x4}");
        }

        return escaped?.ToString() ?? text;
    }

    /// <summary>Returns at most the first <paramref name="length"/> characters, without splitting a surrogate pair.</summary>
    public static string Truncate(string text, int length) =>
        text.Length <= length ? text : text[..(char.IsHighSurrogate(text[length - 1]) ? length - 1 : length)];

    /// <summary>Includes Unicode's line separators, and the codes that reverse the direction of the text after them.</summary>
    private static bool IsControl(char letter) =>
        char.IsControl(letter) || letter is (>= '\u2028' and <= '\u202e') or (>= '\u2066' and <= '\u2069');
}
