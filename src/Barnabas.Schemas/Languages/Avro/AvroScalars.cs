using System.Buffers.Binary;
using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Barnabas.Schemas.Languages.Avro;

/// <summary>Encodes the values that hold no others. A logical type takes its readable form, and that of its underlying type.</summary>
internal static partial class AvroScalars
{
    private const int MaxLongDigits = 19;
    private const int MaxPaddedSize = 256;

    /// <summary>Null if the value does not fit.</summary>
    public static byte[]? Encode(AvroType type, JsonElement value) => (type.Kind, value.ValueKind) switch
    {
        (AvroKind.Null, JsonValueKind.Null) => [],
        (AvroKind.Boolean, JsonValueKind.False) => [0],
        (AvroKind.Boolean, JsonValueKind.True) => [1],
        (AvroKind.Int or AvroKind.Long, _) =>
            ToLong(type, value) is { } integer && (type.Kind == AvroKind.Long || integer == (int)integer) ? Long(integer) : null,
        (AvroKind.Float or AvroKind.Double, JsonValueKind.Number) => Real(type, value.GetRawText(), mayBeInfinite: false),
        (AvroKind.Float or AvroKind.Double, JsonValueKind.String) =>
            value.GetString() is ("NaN" or "Infinity" or "-Infinity") and var special ? Real(type, special, mayBeInfinite: true) : null,
        (AvroKind.String, JsonValueKind.String) => String(value.GetString()!),
        (AvroKind.Enum, JsonValueKind.String) => type.Symbols.IndexOf(value.GetString()!) is int index and >= 0 ? Long(index) : null,
        (AvroKind.Bytes or AvroKind.Fixed, _) => Frame(type, ToBytes(type, value)),
        _ => null,
    };

    /// <summary>Like <see cref="Encode"/>, for a default in a schema: its bytes are never in a readable form, and Java takes a string for a float.</summary>
    public static byte[]? EncodeDefault(AvroType type, JsonElement value) => (type.Kind, value.ValueKind) switch
    {
        // Java pads or cuts the default of a fixed.
        (AvroKind.Fixed, JsonValueKind.String) when type.Size <= MaxPaddedSize => Latin1(value.GetString()!.PadRight(type.Size, '\0')[..type.Size]),
        (AvroKind.Bytes or AvroKind.Fixed, JsonValueKind.String) => Frame(type, Latin1(value.GetString()!)),
        (AvroKind.Float or AvroKind.Double, JsonValueKind.String) => Real(type, value.GetString()!, mayBeInfinite: true),
        _ => Encode(type, value),
    };

    /// <summary>The content of a bytes or fixed, or null if the value does not fit.</summary>
    public static byte[]? ToBytes(AvroType type, JsonElement value)
    {
        if (value.ValueKind != JsonValueKind.String)
        {
            return value.ValueKind == JsonValueKind.Number && type.Logical?.Meaning == AvroMeaning.Decimal ? Decimal(type, JsonNumber.Of(value)) : null;
        }

        string text = value.GetString()!;
        return type.Logical?.Meaning switch
        {
            AvroMeaning.Decimal when QuotedNumber(value) is { } number => Decimal(type, number),

            // "12" could be twelve, or the bytes 0x31 and 0x32 in Avro's JSON encoding. A guess would silently store a wrong amount.
            AvroMeaning.Decimal when double.TryParse(text, CultureInfo.InvariantCulture, out _) => null,
            AvroMeaning.Uuid when Guid.TryParseExact(text, "D", out Guid uuid) => uuid.ToByteArray(bigEndian: true),
            AvroMeaning.Duration when AvroTimes.ParseDuration(text) is { } duration => duration,
            _ => Latin1(text),
        };
    }

    /// <summary>Whether text such as "n/a" would become an amount. Bytes in Avro's JSON encoding need a control character to differ from text.</summary>
    public static bool IsTextForDecimal(AvroType type, JsonElement value) =>
        type.Logical?.Meaning == AvroMeaning.Decimal && value.ValueKind == JsonValueKind.String && QuotedNumber(value) is null
        && !value.GetString()!.Any(static character => char.IsControl(character) && !char.IsWhiteSpace(character));

    /// <summary>The number in a string, if it needs the quotes because a double cannot hold it.</summary>
    public static JsonNumber? QuotedNumber(JsonElement value) =>
        value.ValueKind == JsonValueKind.String && value.GetString() is { } text && PlainNumber().IsMatch(text)
        && JsonNumber.Parse(text) is { FitsDouble: false } number
            ? number
            : null;

    /// <summary>Whether the number is the shortest text of a float, so that it loses nothing as one.</summary>
    public static bool IsExactFloat(JsonElement number) =>
        number.TryGetSingle(out float single) && float.IsFinite(single)
        && JsonNumber.Parse(single.ToString(CultureInfo.InvariantCulture)) == JsonNumber.Of(number);

    /// <summary>What a value of the type looks like, for a message.</summary>
    public static string Expectation(AvroType type) => (type.Logical?.Meaning, type.Kind) switch
    {
        (AvroMeaning.Decimal, _) =>
            $"a number without quotes, with at most {type.Logical!.Precision - type.Logical.Scale} digits before the point and {type.Logical.Scale} after it",
        (AvroMeaning.Uuid, _) => "a UUID",
        (AvroMeaning.Duration, _) => "a duration such as \"P1M2DT3.000S\"",
        (not null, _) => $"a {type.Logical} such as \"{AvroTimes.Format(type.Logical!, 0)}\", or its number",
        (_, AvroKind.Enum) => $"one of {JsonText.Show(type.Symbols)}",
        (_, AvroKind.Bytes) => "a string with one character up to \\u00FF for each byte",
        (_, AvroKind.Fixed) => $"a string of {type.Size} characters up to \\u00FF",
        _ => $"of the type {type}",
    };

    public static byte[] Long(long value)
    {
        Span<byte> bytes = stackalloc byte[10];
        int length = 0;
        ulong zigzag = (ulong)((value << 1) ^ (value >> 63));
        for (; zigzag >= 0x80; zigzag >>= 7)
        {
            bytes[length++] = (byte)(zigzag | 0x80);
        }

        bytes[length++] = (byte)zigzag;
        return bytes[..length].ToArray();
    }

    public static byte[] String(string text) => WithLength(Encoding.UTF8.GetBytes(text));

    private static byte[] WithLength(byte[] bytes) => [.. Long(bytes.Length), .. bytes];

    private static byte[]? Frame(AvroType type, byte[]? bytes) =>
        bytes is null ? null : type.Kind == AvroKind.Bytes ? WithLength(bytes) : bytes.Length == type.Size ? bytes : null;

    private static byte[]? Latin1(string text) => text.AsSpan().ContainsAnyExceptInRange('\0', '\u00FF') ? null : Encoding.Latin1.GetBytes(text);

    private static long? ToLong(AvroType type, JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Number when value.TryGetInt64(out long integer) => integer,
        JsonValueKind.Number when JsonNumber.Of(value).ToInteger(0, MaxLongDigits) is { } integer && integer.GetBitLength() < 64 => (long)integer,
        JsonValueKind.String when QuotedNumber(value)?.ToInteger(0, MaxLongDigits) is { } integer && integer.GetBitLength() < 64 => (long)integer,
        JsonValueKind.String when type.Logical is { } logical => AvroTimes.Parse(logical, value.GetString()!),
        _ => null,
    };

    private static byte[]? Real(AvroType type, string text, bool mayBeInfinite)
    {
        // .NET's NaN has the sign bit set, unlike that of Java and JavaScript.
        byte[] bytes = new byte[type.Kind == AvroKind.Float ? 4 : 8];
        if (type.Kind == AvroKind.Float && float.TryParse(text, CultureInfo.InvariantCulture, out float single) && (mayBeInfinite || float.IsFinite(single)))
        {
            BinaryPrimitives.WriteSingleLittleEndian(bytes, float.IsNaN(single) ? float.CopySign(single, 1) : single);
            return bytes;
        }

        if (type.Kind == AvroKind.Double && double.TryParse(text, CultureInfo.InvariantCulture, out double real) && (mayBeInfinite || double.IsFinite(real)))
        {
            BinaryPrimitives.WriteDoubleLittleEndian(bytes, double.IsNaN(real) ? double.CopySign(real, 1) : real);
            return bytes;
        }

        return null;
    }

    private static byte[]? Decimal(AvroType type, JsonNumber number)
    {
        if (number.ToInteger(type.Logical!.Scale, type.Logical.Precision) is not BigInteger unscaled || type.Size > SchemaLimits.MaxDecodedSize)
        {
            return null;
        }

        byte[] shortest = unscaled.ToByteArray(isBigEndian: true);
        byte[] bytes = new byte[Math.Max(shortest.Length, type.Size)];
        bytes.AsSpan().Fill(unscaled.Sign < 0 ? byte.MaxValue : default);
        shortest.CopyTo(bytes, bytes.Length - shortest.Length);
        return bytes;
    }

    [GeneratedRegex(@"^-?[0-9]+(?:\.[0-9]+)?\z")]
    private static partial Regex PlainNumber();
}
