using System.Security.Cryptography;

namespace Barnabas.Network.Sasl.Scram;

/// <summary>
/// Makes every SCRAM salt, as letters and digits like those of Kafka's tools. Some clients treat a salt as text, and a
/// second form would tell real users from unknown names. Stateless.
/// </summary>
internal static class ScramSalt
{
    private const int Length = 25;

    private static ReadOnlySpan<byte> Alphabet => "0123456789abcdefghijklmnopqrstuvwxyz"u8;

    public static byte[] New() => From(RandomNumberGenerator.GetBytes(Length));

    /// <summary>The salt for at least 25 unpredictable bytes.</summary>
    public static byte[] From(byte[] entropy) =>
        Array.ConvertAll(entropy[..Length], static value => Alphabet[value % Alphabet.Length]);
}
