namespace Barnabas.Client.Tables.Content;

/// <summary>Prints a key for a message, short and on one line. Stateless.</summary>
internal static class KeyText
{
    private const int MaxLength = 100;

    public static string Of(object key)
    {
        string text = key switch
        {
            byte[] bytes => $"0x{Convert.ToHexString(bytes)}",
            ReadOnlyMemory<byte> bytes => $"0x{Convert.ToHexString(bytes.Span)}",
            _ => $"{key}".ReplaceLineEndings(" "),
        };
        return text.Length > MaxLength ? $"{text[..MaxLength]}..." : text;
    }
}
