using System.Text;
using System.Text.Unicode;

namespace Barnabas.Storage.Tiering.Layout;

/// <summary>
/// Where Aiven's plug-in has put a segment, if it was told to record that in the segment's custom metadata. The bytes are
/// Kafka's tagged fields.
/// </summary>
/// <param name="Prefix">Tag 1: the key prefix at the time of the upload.</param>
/// <param name="Stem">Tag 2: the key between prefix and suffix.</param>
internal readonly record struct RecordedKey(string? Prefix, string? Stem)
{
    private const int PrefixTag = 1;
    private const int StemTag = 2;

    /// <exception cref="InvalidDataException">The bytes are in another format.</exception>
    public static RecordedKey Parse(ReadOnlySpan<byte> bytes)
    {
        RecordedKey key = default;
        if (bytes.IsEmpty)
        {
            return key;
        }

        for (int fields = TakeNumber(ref bytes); fields > 0; fields--)
        {
            int tag = TakeNumber(ref bytes);
            int size = TakeNumber(ref bytes);
            if (size > bytes.Length)
            {
                throw Malformed();
            }

            key = tag switch
            {
                PrefixTag => key with { Prefix = CompactString(bytes[..size]) },
                StemTag => key with { Stem = CompactString(bytes[..size]) },
                _ => key,
            };
            bytes = bytes[size..];
        }

        return bytes.IsEmpty ? key : throw Malformed();
    }

    private static string CompactString(ReadOnlySpan<byte> field)
    {
        int length = TakeNumber(ref field) - 1;
        return length == field.Length && Utf8.IsValid(field) ? Encoding.UTF8.GetString(field) : throw Malformed();
    }

    /// <summary>An unsigned varint of up to four bytes, which is more than any of these numbers needs.</summary>
    private static int TakeNumber(ref ReadOnlySpan<byte> bytes)
    {
        int value = 0;
        for (int i = 0; i < Math.Min(bytes.Length, 4); i++)
        {
            value |= (bytes[i] & 0x7f) << (7 * i);
            if (bytes[i] < 0x80)
            {
                bytes = bytes[(i + 1)..];
                return value;
            }
        }

        throw Malformed();
    }

    private static InvalidDataException Malformed() => new("its custom metadata is not in the format of Aiven's plug-in");
}
