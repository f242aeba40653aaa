using System.Text;
using System.Text.Unicode;

namespace Barnabas.Protocol.Configuration;

/// <summary>Turns the bytes of a text file into text, whichever encoding its author's editor saved it in. Stateless.</summary>
internal static class TextFile
{
    /// <summary>
    /// A byte-order mark names the encoding (UTF-8, UTF-16 or UTF-32). Without one the text is UTF-8, except for lines that are not valid UTF-8: those are
    /// ISO-8859-1. So one byte in another encoding, in a comment for example, does not change how the rest is read.
    /// </summary>
    public static string Decode(ReadOnlySpan<byte> file)
    {
        if (MarkedEncoding(file) is { } marked)
        {
            return marked.GetString(file[marked.Preamble.Length..]);
        }

        return Utf8.IsValid(file) ? Encoding.UTF8.GetString(file) : DecodeLines(file);
    }

    private static string DecodeLines(ReadOnlySpan<byte> file)
    {
        StringBuilder text = new(file.Length);
        while (!file.IsEmpty)
        {
            int end = file.IndexOf((byte)'\n') is var found and >= 0 ? found + 1 : file.Length;
            ReadOnlySpan<byte> line = file[..end];
            text.Append((Utf8.IsValid(line) ? Encoding.UTF8 : Encoding.Latin1).GetString(line));
            file = file[end..];
        }

        return text.ToString();
    }

    private static Encoding? MarkedEncoding(ReadOnlySpan<byte> file)
    {
        // The UTF-32 mark begins with the UTF-16 mark, so it is checked first.
        foreach (Encoding encoding in (ReadOnlySpan<Encoding>)[Encoding.UTF8, Encoding.UTF32, Encoding.Unicode, Encoding.BigEndianUnicode])
        {
            if (file.StartsWith(encoding.Preamble))
            {
                return encoding;
            }
        }

        return null;
    }
}
