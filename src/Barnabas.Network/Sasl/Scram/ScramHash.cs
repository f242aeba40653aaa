using System.Security.Cryptography;
using System.Text;

namespace Barnabas.Network.Sasl.Scram;

/// <summary>The cryptography of SCRAM (RFC 5802) for one hash function. Like Kafka, it takes passwords as UTF-8, without SASLprep. Immutable.</summary>
internal sealed class ScramHash
{
    public const int MinIterations = 4096;

    private static readonly ScramHash Sha256 = new(SaslMechanisms.ScramSha256, 1, HashAlgorithmName.SHA256, SHA256.HashSizeInBytes);
    private static readonly ScramHash Sha512 = new(SaslMechanisms.ScramSha512, 2, HashAlgorithmName.SHA512, SHA512.HashSizeInBytes);

    private readonly HashAlgorithmName _algorithm;

    private ScramHash(string mechanism, sbyte code, HashAlgorithmName algorithm, int length) => (Mechanism, Code, _algorithm, Length) = (mechanism, code, algorithm, length);

    public string Mechanism { get; }

    /// <summary>The mechanism's number in requests and metadata records.</summary>
    public sbyte Code { get; }

    /// <summary>The size of keys, proofs and signatures in bytes.</summary>
    public int Length { get; }

    public static ScramHash Of(string mechanism) => mechanism == SaslMechanisms.ScramSha256 ? Sha256 : Sha512;

    public static string NewNonce() => RandomNumberGenerator.GetHexString(32, lowercase: true);

    /// <summary>Takes milliseconds by design, so callers keep the result.</summary>
    public byte[] SaltedPassword(string password, ReadOnlySpan<byte> salt, int iterations) =>
        Rfc2898DeriveBytes.Pbkdf2(Encoding.UTF8.GetBytes(password), salt, iterations, _algorithm, Length);

    public byte[] StoredKey(byte[] saltedPassword) => CryptographicOperations.HashData(_algorithm, ClientKey(saltedPassword));

    public byte[] ServerKey(byte[] saltedPassword) => Sign(saltedPassword, "Server Key");

    public byte[] Sign(ReadOnlySpan<byte> key, string text) => CryptographicOperations.HmacData(_algorithm, key, Encoding.UTF8.GetBytes(text));

    /// <summary>Returns the client's proof that it knows the password.</summary>
    public byte[] Prove(byte[] saltedPassword, string transcript) => Xor(ClientKey(saltedPassword), Sign(StoredKey(saltedPassword), transcript));

    /// <summary>Checks a client's proof, in constant time.</summary>
    public bool Verify(byte[] proof, ReadOnlySpan<byte> storedKey, string transcript) =>
        proof.Length == Length && CryptographicOperations.FixedTimeEquals(CryptographicOperations.HashData(_algorithm, Xor(proof, Sign(storedKey, transcript))), storedKey);

    private static byte[] Xor(byte[] left, byte[] right) => [.. left.Zip(right, static (one, other) => (byte)(one ^ other))];

    private byte[] ClientKey(byte[] saltedPassword) => Sign(saltedPassword, "Client Key");
}
