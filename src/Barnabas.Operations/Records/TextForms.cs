using System.Buffers.Binary;
using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;
using Barnabas.Protocol.Configuration;
using Barnabas.Schemas.Wire;

namespace Barnabas.Operations.Records;

/// <summary>The ways in which an export shows bytes without a schema. Stateless.</summary>
internal static class TextForms
{
    public static byte[] Hex(byte[] bytes) => Encoding.ASCII.GetBytes(Convert.ToHexStringLower(bytes));

    /// <summary>Null if the bytes do not fit the format. Numbers are big-endian, as Kafka's serializers write them.</summary>
    public static string? Show(byte[] bytes, string? format, string? encoding = null) => (format, bytes.Length) switch
    {
        ("Hex", _) => Convert.ToHexStringLower(bytes),
        ("Integer" or "Long", 2 or 4 or 8) => new BigInteger(bytes, isBigEndian: true).ToString(CultureInfo.InvariantCulture),
        ("Float", 4) => BinaryPrimitives.ReadSingleBigEndian(bytes).ToString(CultureInfo.InvariantCulture),
        ("Float", 8) => BinaryPrimitives.ReadDoubleBigEndian(bytes).ToString(CultureInfo.InvariantCulture),
        ("Text", _) when encoding is not (null or "utf-8") =>
            (CodePagesEncodingProvider.Instance.GetEncoding(encoding) ?? Encoding.GetEncoding(encoding)).GetString(bytes),
        _ => null,
    };

    /// <summary>Whether the text still stands for the bytes, in a part without a checksum.</summary>
    public static bool Agree(byte[] shown, byte[] bytes, string? format)
    {
        string text = Encoding.UTF8.GetString(shown);
        int prefix = SchemaId.TryRead(bytes, out SchemaId id) ? id.Length : 0;
        return shown.AsSpan().SequenceEqual(bytes)
            || string.Concat(text.Split()) == Show(bytes, "Hex")
            || format switch
            {
                "Integer" or "Long" => text == Show(bytes, format),
                "Float" => Number(text) is { } number && number.Equals(Number(Show(bytes, format))),

                // The downloads of 0.5.0 do not say which encoding the user had chosen.
                "Text" => Encoding.GetEncodings().Concat(CodePagesEncodingProvider.Instance.GetEncodings())
                    .Any(known => TextFile.WithoutMark(known.GetEncoding().GetString(bytes)) == TextFile.WithoutMark(text)),
                _ => AreSameJson(shown, bytes.AsSpan(prefix)),
            };
    }

    public static bool AreSameJson(ReadOnlySpan<byte> shown, ReadOnlySpan<byte> stored)
    {
        stored = TextFile.WithoutMark(stored);
        try
        {
            return JsonElement.DeepEquals(
                JsonElement.Parse(shown, SchemaCodec.Parsing), JsonElement.Parse(stored, SchemaCodec.Parsing));
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or ArgumentException)
        {
            return false;
        }
    }

    private static double? Number(string? text) =>
        double.TryParse(text, CultureInfo.InvariantCulture, out double number) ? number : null;
}
