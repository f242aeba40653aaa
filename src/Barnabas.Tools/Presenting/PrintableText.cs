using System.Text.RegularExpressions;

namespace Barnabas.Tools.Presenting;

/// <summary>Writes control characters as <c>\u001b</c>, so that text which others chose cannot control the terminal or forge lines. Stateless.</summary>
internal static partial class PrintableText
{
    public static string Line(string text) => Control().Replace(text, Escape);

    /// <summary>Keeps tabs and line breaks, which values such as certificates have.</summary>
    public static string Lines(string text) => ControlExceptLayout().Replace(text, Escape);

    private static string Escape(Match letter) => $@"\u{(int)letter.ValueSpan[0]:x4}";

    [GeneratedRegex(@"\p{Cc}")]
    private static partial Regex Control();

    [GeneratedRegex(@"(?!\t|\r?\n)\p{Cc}")]
    private static partial Regex ControlExceptLayout();
}
