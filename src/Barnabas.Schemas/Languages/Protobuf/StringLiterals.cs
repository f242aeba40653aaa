using System.Text;
using System.Text.Unicode;

namespace Barnabas.Schemas.Languages.Protobuf;

/// <summary>Protobuf's strings, which are bytes with the escape sequences of C.</summary>
internal static class StringLiterals
{
    public static string Quote(string text) => Quote(Encoding.UTF8.GetBytes(text));

    /// <summary>Keeps the characters beyond ASCII readable if the bytes are UTF-8.</summary>
    public static string Quote(byte[] bytes) => $"\"{Escape(Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : null, bytes)}\"";

    /// <summary>As a descriptor holds the default of a <c>bytes</c> field.</summary>
    public static string EscapeToAscii(byte[] bytes) => Escape(null, bytes);

    /// <summary>The value of a hexadecimal digit, or 16 for another character.</summary>
    public static uint DigitValue(char c) => char.IsAsciiDigit(c) ? (uint)(c - '0') : char.IsAsciiHexDigit(c) ? (uint)((c | 0x20) - 'a' + 10) : 16;

    /// <summary>Returns null if an escape sequence is invalid.</summary>
    public static byte[]? Unescape(ReadOnlySpan<byte> text)
    {
        var bytes = new List<byte>(text.Length);
        for (int i = 0; i < text.Length;)
        {
            byte next = text[i++];
            if (next != '\\')
            {
                bytes.Add(next);
                continue;
            }

            char kind = i < text.Length ? (char)text[i++] : '\0';
            if ("abfnrtv\\'\"?".IndexOf(kind) is >= 0 and int simple)
            {
                bytes.Add("\a\b\f\n\r\t\v\\'\"?"u8[simple]);
            }
            else if (kind is >= '0' and <= '7')
            {
                i--;
                bytes.Add((byte)Digits(text, ref i, 8, 1, 3));
            }
            else if (kind is 'x' or 'X' && Digits(text, ref i, 16, 1, 2) is >= 0 and long value)
            {
                bytes.Add((byte)value);
            }
            else if (kind is 'u' or 'U' && CodePoint(text, ref i, kind == 'u' ? 4 : 8) is { } rune)
            {
                bytes.AddRange(Encoding.UTF8.GetBytes(rune.ToString()));
            }
            else
            {
                return null;
            }
        }

        return [.. bytes];
    }

    private static Rune? CodePoint(ReadOnlySpan<byte> text, ref int position, int length)
    {
        long code = Digits(text, ref position, 16, length, length);
        if (code is >= 0xD800 and < 0xDC00 && text[position..].StartsWith("\\u"u8))
        {
            position += 2;
            return Rune.TryCreate((char)code, (char)Digits(text, ref position, 16, 4, 4), out var pair) ? pair : null;
        }

        return Rune.TryCreate((uint)code, out var rune) ? rune : null;
    }

    /// <summary>Returns -1 if there are too few digits.</summary>
    private static long Digits(ReadOnlySpan<byte> text, ref int position, uint radix, int least, int max)
    {
        long value = 0;
        int start = position;
        while (position < text.Length && position - start < max && DigitValue((char)text[position]) < radix)
        {
            value = (value * radix) + DigitValue((char)text[position++]);
        }

        return position - start >= least ? value : -1;
    }

    private static string Escape(string? unicode, byte[] bytes)
    {
        var result = new StringBuilder(bytes.Length);
        foreach (char c in unicode ?? Encoding.Latin1.GetString(bytes))
        {
            if ("\n\r\t\\\"".IndexOf(c) is >= 0 and int simple)
            {
                result.Append('\\').Append("nrt\\\""[simple]);
            }
            else if (c < ' ' || c == 127 || (c > 127 && unicode is null))
            {
                result.Append('\\').Append(Convert.ToString(c, 8).PadLeft(3, '0'));
            }
            else
            {
                result.Append(c);
            }
        }

        return result.ToString();
    }
}
