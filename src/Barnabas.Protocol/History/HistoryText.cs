using System.Globalization;
using System.Text;

namespace Barnabas.Protocol.History;

/// <summary>Prepares the texts of events. Stateless.</summary>
internal static class HistoryText
{
    private const int MaxText = 500;

    /// <summary>Clients choose member ids and reasons, which must not reach a terminal as control codes.</summary>
    public static string Printable(string text)
    {
        if (text.Length <= MaxText && !text.AsSpan().ContainsAnyExceptInRange(' ', '~'))
        {
            return text;
        }

        var printable = new StringBuilder();
        foreach (var rune in text.EnumerateRunes())
        {
            if (printable.Length >= MaxText)
            {
                return printable.Append('…').ToString();
            }

            bool isCode = Rune.GetUnicodeCategory(rune)
                is UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator;
            printable.Append(isCode ? $"\\u{rune.Value:x4}" : rune.ToString());
        }

        return printable.ToString();
    }
}
