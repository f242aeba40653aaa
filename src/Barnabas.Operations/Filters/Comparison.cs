using System.Buffers.Binary;
using System.Globalization;
using System.Text;

namespace Barnabas.Operations.Filters;

/// <summary>Compares UTF-8 text with an operand: as numbers if the operand is one, and byte by byte otherwise. A colon means "contains". Immutable.</summary>
internal sealed class Comparison(string sign, string operand)
{
    private readonly byte[] _bytes = Encoding.UTF8.GetBytes(operand);
    private readonly long? _integer = IntegerOf(operand);

    /// <summary>JSON's null is not a word that contains letters, or that sorts after every date.</summary>
    public bool HoldsForJsonNull => sign is "=" or "==" or "!=" && Holds("null"u8);

    /// <summary>Only a JSON number equals other spellings of itself: the keys 7 and 007 differ.</summary>
    public bool Holds(ReadOnlySpan<byte> text, bool isJsonNumber = false)
    {
        if (sign == ":")
        {
            return text.IndexOf(_bytes) >= 0;
        }

        int? order = (isJsonNumber || sign[0] is '<' or '>') && NumberText.TryParse(_bytes, out var number)
            ? NumberText.TryParse(text, out var found) ? found.CompareTo(number) : null
            : text.SequenceCompareTo(_bytes);
        return sign switch
        {
            "!=" => order != 0,
            "<" => order < 0,
            "<=" => order <= 0,
            ">" => order > 0,
            ">=" => order >= 0,
            _ => order == 0,
        };
    }

    /// <summary>
    /// Whether the bytes are the operand as a big-endian int or long that is too large to be recognized by its first byte.
    /// Digits are left out, because they spell another number.
    /// </summary>
    public bool EqualsLargeInteger(ReadOnlySpan<byte> bytes)
    {
        if (_integer is not { } wanted || sign is not ("=" or "==") || bytes is [0 or 0xff, ..])
        {
            return false;
        }

        bool isEqual = bytes.Length switch
        {
            sizeof(int) => BinaryPrimitives.ReadInt32BigEndian(bytes) == wanted,
            sizeof(long) => BinaryPrimitives.ReadInt64BigEndian(bytes) == wanted,
            _ => false,
        };
        return isEqual && bytes.ContainsAnyExceptInRange((byte)'0', (byte)'9');
    }

    private static long? IntegerOf(string text) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long integer) ? integer : null;
}
