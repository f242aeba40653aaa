using System.Globalization;
using System.Numerics;
using System.Text.Json;

namespace Barnabas.Schemas.Languages;

/// <summary>A JSON number without rounding: <see cref="Digits"/> × 10^<see cref="Exponent"/>. Equal numbers are equal however they were written.</summary>
/// <param name="IsNegative">Zero is not negative.</param>
/// <param name="Digits">Without leading or trailing zeros, so empty for zero.</param>
/// <param name="Exponent">The power of ten.</param>
internal readonly record struct JsonNumber(bool IsNegative, string Digits, long Exponent) : IComparable<JsonNumber>
{
    /// <summary>A double holds every integer up to this one.</summary>
    public const long MaxExactInteger = 1L << 53;

    private const long MaxExponent = 1_000_000_000_000;
    private const int DoubleDigits = 15, DoubleExponent = 300;

    public bool IsInteger => Exponent >= 0;

    public int Sign => Digits.Length == 0 ? 0 : IsNegative ? -1 : 1;

    /// <summary>The number of digits before the decimal point.</summary>
    public long Magnitude => Digits.Length + Exponent;

    /// <summary>Whether the number survives a tool that holds numbers as doubles, such as jq 1.6 or JavaScript.</summary>
    public bool FitsDouble => IsInteger
        ? ToInteger(0, DoubleDigits + 1) is { } integer && BigInteger.Abs(integer) <= MaxExactInteger
        : Digits.Length <= DoubleDigits && Magnitude > -DoubleExponent;

    public static JsonNumber Of(JsonElement number) => Parse(number.GetRawText());

    /// <summary>Parses text that follows JSON's grammar of numbers.</summary>
    public static JsonNumber Parse(ReadOnlySpan<char> text)
    {
        long exponent = 0;
        if (text.IndexOfAny('e', 'E') is int mark and >= 0)
        {
            exponent = (long)Math.Clamp(double.Parse(text[(mark + 1)..], CultureInfo.InvariantCulture), -MaxExponent, MaxExponent);
            text = text[..mark];
        }

        int point = text.IndexOf('.');
        string digits = (point < 0 ? text.ToString() : string.Concat(text[..point], text[(point + 1)..])).TrimStart('-', '0');
        string significant = digits.TrimEnd('0');
        exponent += digits.Length - significant.Length - (point < 0 ? 0 : text.Length - point - 1);
        return significant.Length == 0 ? new JsonNumber(false, "", 0) : new JsonNumber(text[0] == '-', significant, exponent);
    }

    /// <summary>The number × 10^<paramref name="scale"/>, if that is an integer of at most <paramref name="maxDigits"/> digits.</summary>
    public BigInteger? ToInteger(int scale, int maxDigits) =>
        Sign == 0 ? BigInteger.Zero
        : Exponent + scale < 0 || Magnitude + scale > maxDigits ? null
        : Sign * BigInteger.Parse(Digits, CultureInfo.InvariantCulture) * BigInteger.Pow(10, (int)(Exponent + scale));

    /// <summary>Takes time in proportion to the product of both lengths. The divisor is not zero.</summary>
    public bool IsMultipleOf(JsonNumber divisor)
    {
        if (Sign == 0 || Exponent < divisor.Exponent)
        {
            return Sign == 0;
        }

        BigInteger modulus = BigInteger.Parse(divisor.Digits, CultureInfo.InvariantCulture);
        BigInteger remainder = BigInteger.Zero;
        foreach (char digit in Digits)
        {
            remainder = ((remainder * 10) + (digit - '0')) % modulus;
        }

        return (remainder * BigInteger.ModPow(10, Exponent - divisor.Exponent, modulus) % modulus).IsZero;
    }

    public int CompareTo(JsonNumber other) =>
        Sign != other.Sign ? Sign.CompareTo(other.Sign)
        : Sign * (Magnitude != other.Magnitude ? Magnitude.CompareTo(other.Magnitude) : Math.Sign(string.CompareOrdinal(Digits, other.Digits)));

    public override string ToString() => (IsNegative ? "-" : "") + Exponent switch
    {
        _ when Sign == 0 => "0",
        >= 0 and <= 20 => Digits + new string('0', (int)Exponent),
        < 0 when Magnitude > 0 => Digits.Insert((int)Magnitude, "."),
        < 0 when Magnitude > -20 => "0." + new string('0', (int)-Magnitude) + Digits,
        _ => string.Create(CultureInfo.InvariantCulture, $"{Digits}e{Exponent}"),
    };
}
