using System.Diagnostics.CodeAnalysis;
using System.Text;
using Barnabas.Protocol.Records;

namespace Barnabas.Protocol.Wire;

/// <summary>
/// Apache Kafka reads no string above 32,767 bytes, even in flexible versions, whose length field could say more. One such string makes a whole response
/// unreadable for Java clients, and a whole log for its brokers. Stateless.
/// </summary>
internal static class StringLimit
{
    public const int MaxBytes = short.MaxValue;

    private const int MaxBytesPerChar = 3;
    private const int KeptChars = 200;

    public static bool IsExceededBy([NotNullWhen(true)] string? text) => text is { Length: > MaxBytes / MaxBytesPerChar } && Encoding.UTF8.GetByteCount(text) > MaxBytes;

    /// <summary>
    /// Replaces the middle of a string that exceeds the limit with its size and checksum. The result identifies the string, so an operator can use it to name
    /// what a request cannot hold. A string within the limit is returned unchanged.
    /// </summary>
    public static string Shorten(string text)
    {
        if (!IsExceededBy(text))
        {
            return text;
        }

        byte[] bytes = Encoding.UTF8.GetBytes(text);
        int headEnd = char.IsLowSurrogate(text[KeptChars]) ? KeptChars - 1 : KeptChars;
        int tailStart = text.Length - (char.IsLowSurrogate(text[^KeptChars]) ? KeptChars - 1 : KeptChars);
        return FormattableString.Invariant($"{text[..headEnd]}...{bytes.Length}-bytes-{Crc32C.Compute(bytes):x8}...{text[tailStart..]}");
    }

    /// <summary>Returns the stored name that <see cref="Shorten"/> turns into <paramref name="name"/>, or else the name itself.</summary>
    public static string Resolve(string name, IEnumerable<string> stored) =>
        name.Length > KeptChars ? stored.FirstOrDefault(candidate => IsExceededBy(candidate) && Shorten(candidate) == name) ?? name : name;
}
