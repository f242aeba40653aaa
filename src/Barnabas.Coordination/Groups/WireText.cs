using System.Text;

namespace Barnabas.Coordination.Groups;

/// <summary>Keeps text that is built from a client's strings within the 32,767 bytes that Kafka allows in records and responses.</summary>
internal static class WireText
{
    /// <summary>Cuts off the end of a text if it would be too long together with <paramref name="reservedBytes"/> more.</summary>
    public static string Shorten(string text, int reservedBytes = 0)
    {
        int left = short.MaxValue - reservedBytes;
        int length = 0;
        foreach (Rune rune in text.EnumerateRunes())
        {
            left -= rune.Utf8SequenceLength;
            if (left < 0)
            {
                return text[..length];
            }

            length += rune.Utf16SequenceLength;
        }

        return text;
    }
}
