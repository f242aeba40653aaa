using System.Text.Json;

namespace Barnabas.Schemas.Registry;

/// <summary>
/// Writes long strings in pieces. To escape a whole one, the writer rents twelve bytes for each character, and the shared
/// pool then keeps that array for every thread. Stateless.
/// </summary>
internal static class LongJsonStrings
{
    public const int PieceLength = 16 * 1024;

    public static void WriteValue(Utf8JsonWriter json, ReadOnlySpan<char> text)
    {
        if (text.Length <= PieceLength)
        {
            json.WriteStringValue(text);
            return;
        }

        for (; text.Length > PieceLength; text = text[PieceLength..])
        {
            json.WriteStringValueSegment(text[..PieceLength], isFinalSegment: false);
        }

        json.WriteStringValueSegment(text, isFinalSegment: true);
    }
}
