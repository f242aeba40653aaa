using System.Globalization;
using System.Text;

namespace Barnabas.Operations.Decoding;

/// <summary>Undoes the escapes in JSON text, which many writers use for everything beyond ASCII. Reuses one buffer, so it is owned by one search.</summary>
internal sealed class JsonEscapes
{
    private const int UnitLength = 6;

    private byte[] _buffer = [];

    public static bool IsContainer(ReadOnlySpan<byte> text) => text.TrimStart(" \t\r\n"u8) is [(byte)'{' or (byte)'[', ..];

    /// <summary>False if the bytes do not begin like JSON, or have no escapes. The text is valid until the next call.</summary>
    public bool TryUndo(ReadOnlySpan<byte> json, out ReadOnlySpan<byte> text)
    {
        text = json;
        if (!(json is [(byte)'"', ..] || IsContainer(json)) || !json.Contains((byte)'\\'))
        {
            return false;
        }

        // No escape is shorter than what it stands for.
        if (_buffer.Length < json.Length)
        {
            _buffer = new byte[Math.Max(json.Length, 2 * _buffer.Length)];
        }

        int length = 0;
        for (int plain; (plain = json.IndexOf((byte)'\\')) >= 0;)
        {
            json[..plain].CopyTo(_buffer.AsSpan(length));
            var character = ReadEscape(json[plain..], out int used);
            length += plain + character.EncodeToUtf8(_buffer.AsSpan(length + plain));
            json = json[(plain + used)..];
        }

        json.CopyTo(_buffer.AsSpan(length));
        text = _buffer.AsSpan(0, length + json.Length);
        return true;
    }

    /// <summary>A backslash that begins no valid escape stands for itself.</summary>
    private static Rune ReadEscape(ReadOnlySpan<byte> escape, out int used)
    {
        if (TryReadUnit(escape, out char unit))
        {
            if (Rune.TryCreate(unit, out var rune) || (TryReadUnit(escape[UnitLength..], out char low) && Rune.TryCreate(unit, low, out rune)))
            {
                used = UnitLength * rune.Utf16SequenceLength;
                return rune;
            }
        }

        int simple = escape.Length > 1 ? "\"\\/bfnrt"u8.IndexOf(escape[1]) : -1;
        used = simple < 0 ? 1 : 2;
        return new(simple < 0 ? '\\' : "\"\\/\b\f\n\r\t"[simple]);
    }

    private static bool TryReadUnit(ReadOnlySpan<byte> escape, out char unit)
    {
        ushort number = 0;
        bool isValid = escape.Length >= UnitLength && escape.StartsWith("\\u"u8)
            && ushort.TryParse(escape[2..UnitLength], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out number);
        unit = (char)number;
        return isValid;
    }
}
