using System.Text;

namespace Barnabas.Tools.MetadataShell;

/// <summary>Splits a typed line into words. Stateless.</summary>
internal static class ShellWords
{
    /// <summary>
    /// Splits at white space. A quote at the start of a word lasts until the same quote or the end of the line, and a backslash makes the next character
    /// an ordinary one.
    /// </summary>
    public static string[] Split(string line)
    {
        List<string> words = [];
        StringBuilder word = new();
        char? quote = null;
        for (int i = 0; i < line.Length; i++)
        {
            char letter = line[i];
            if (letter == '\\')
            {
                word.Append(++i < line.Length ? line[i] : letter);
            }
            else if (quote is null && word.Length == 0 && letter is '"' or '\'')
            {
                quote = letter;
            }
            else if (letter == quote)
            {
                quote = null;
            }
            else if (quote is not null || !char.IsWhiteSpace(letter))
            {
                word.Append(letter);
            }
            else if (word.Length > 0)
            {
                words.Add(word.ToString());
                word.Clear();
            }
        }

        return word.Length > 0 ? [.. words, word.ToString()] : [.. words];
    }
}
