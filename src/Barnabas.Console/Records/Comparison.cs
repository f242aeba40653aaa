using System.Globalization;
using System.Text;

namespace Barnabas.WebConsole.Records;

/// <summary>Compares UTF-8 text with an operand: as numbers if both are numbers, and byte by byte otherwise. A colon means "contains". Immutable.</summary>
internal sealed class Comparison(string sign, string operand)
{
    /// <summary>A decimal would round longer numbers, which are usually identifiers.</summary>
    private const int LongestNumber = 28;

    private readonly byte[] _bytes = Encoding.UTF8.GetBytes(operand);
    private readonly decimal? _number = NumberOf(Encoding.UTF8.GetBytes(operand));

    public bool Holds(ReadOnlySpan<byte> text)
    {
        if (sign == ":")
        {
            return text.IndexOf(_bytes) >= 0;
        }

        int? order = _number is { } number ? NumberOf(text)?.CompareTo(number) : text.SequenceCompareTo(_bytes);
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

    private static decimal? NumberOf(ReadOnlySpan<byte> text) =>
        text.Length <= LongestNumber && decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out decimal number) ? number : null;
}
