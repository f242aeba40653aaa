using System.Globalization;

namespace Barnabas.Operations.Filters;

/// <summary>A number in decimal notation, compared digit by digit: a double would round long identifiers, and a decimal would take 1e-30 for 0.</summary>
internal readonly ref struct NumberText
{
    /// <summary>From the first digit that is not 0. They may include the point.</summary>
    private readonly ReadOnlySpan<byte> _digits;

    /// <summary>The number is 0.digits times 10 to this power.</summary>
    private readonly long _exponent;
    private readonly int _sign;

    private NumberText(ReadOnlySpan<byte> digits, long exponent, int sign)
    {
        _digits = digits;
        (_exponent, _sign) = (exponent, sign);
    }

    public static bool TryParse(ReadOnlySpan<byte> text, out NumberText number)
    {
        number = default;
        text = text.Trim(" \t\r\n"u8);
        int sign = text is [(byte)'-', ..] ? -1 : 1, exponent = 0;
        text = text is [(byte)'-' or (byte)'+', ..] ? text[1..] : text;
        int mark = text.IndexOfAny("eE"u8);
        if (mark >= 0 && !int.TryParse(text[(mark + 1)..], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out exponent))
        {
            return false;
        }

        text = mark < 0 ? text : text[..mark];
        int point = text.IndexOf((byte)'.');
        if (text.ContainsAnyExcept("0123456789."u8) || text.LastIndexOf((byte)'.') != point || text is [] or [(byte)'.'])
        {
            return false;
        }

        if (text.IndexOfAnyExcept("0."u8) is >= 0 and var first)
        {
            int whole = point < 0 ? text.Length : point;
            number = new(text[first..], (long)exponent + whole - first + (first > whole ? 1 : 0), sign);
        }

        return true;
    }

    public int CompareTo(NumberText other)
    {
        if (_sign != other._sign)
        {
            return _sign - other._sign;
        }

        int order = _exponent.CompareTo(other._exponent);
        for (int mine = 0, theirs = 0; order == 0 && (mine < _digits.Length || theirs < other._digits.Length);)
        {
            order = NextDigit(ref mine) - other.NextDigit(ref theirs);
        }

        return _sign * order;
    }

    private int NextDigit(ref int at)
    {
        at += at < _digits.Length && _digits[at] == '.' ? 1 : 0;
        return at < _digits.Length ? _digits[at++] : '0';
    }
}
