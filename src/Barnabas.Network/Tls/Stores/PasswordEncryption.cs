using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Text;

namespace Barnabas.Network.Tls.Stores;

/// <summary>
/// The password-based encryption of PKCS#8 and PKCS#12 (RFC 8018, RFC 7292). .NET decrypts both, but exposes neither the attributes of a store's entries nor
/// why it could not read a key. The formats dictate the old algorithms. Stateless.
/// </summary>
internal static class PasswordEncryption
{
    /// <summary>Java's limit, which keeps a file from occupying a processor for hours.</summary>
    public const int MaxIterations = 5_000_000;

    public const string Pbes2 = "1.2.840.113549.1.5.13";

    private const string Pbkdf2 = "1.2.840.113549.1.5.12", Scrypt = "1.3.6.1.4.1.11591.4.11";

    /// <summary>Returns the plain text; null if the password is wrong. One wrong password in about 256 yields random bytes instead.</summary>
    /// <param name="algorithm">The content of the AlgorithmIdentifier.</param>
    /// <param name="encrypted">The cipher text.</param>
    /// <param name="password">Null differs from an empty one in the schemes of PKCS#12.</param>
    /// <exception cref="NotSupportedException">The message names the algorithm.</exception>
    /// <exception cref="AsnContentException">The parameters are damaged.</exception>
    public static byte[]? Decrypt(AsnReader algorithm, byte[] encrypted, string? password)
    {
        string scheme = algorithm.ReadObjectIdentifier();
        AsnReader parameters = algorithm.ReadSequence();
        (SymmetricAlgorithm cipher, byte[] key, byte[] iv) = scheme == Pbes2 ? OfPbes2(parameters, password ?? "") : OfPkcs12(scheme, parameters, password);
        using (cipher)
        {
            cipher.Key = key;
            try
            {
                return iv.Length * 8 == cipher.BlockSize ? cipher.DecryptCbc(encrypted, iv) : throw new AsnContentException("The initialization vector has the wrong length.");
            }
            catch (CryptographicException)
            {
                // Bad padding is the only sign of a wrong password.
                return null;
            }
        }
    }

    /// <summary>Reads an iteration count.</summary>
    /// <exception cref="NotSupportedException">It is above <see cref="MaxIterations"/>.</exception>
    public static int Iterations(AsnReader parameters) => parameters.ReadInteger() switch
    {
        { Sign: < 1 } => throw new AsnContentException("The iteration count is not positive."),
        var count when count > MaxIterations => throw new NotSupportedException($"more than {MaxIterations} iterations"),
        var count => (int)count,
    };

    private static (SymmetricAlgorithm, byte[], byte[]) OfPbes2(AsnReader parameters, string password)
    {
        (AsnReader derivation, AsnReader encryption) = (parameters.ReadSequence(), parameters.ReadSequence());
        if (derivation.ReadObjectIdentifier() is not Pbkdf2 and var function)
        {
            throw new NotSupportedException(function == Scrypt ? "scrypt" : $"the key derivation {function}");
        }

        AsnReader inputs = derivation.ReadSequence();
        (byte[] salt, int iterations) = (inputs.ReadOctetString(), Iterations(inputs));
        if (inputs.HasData && inputs.PeekTag() == Asn1Tag.Integer)
        {
            // The length of the key, which follows from the cipher.
            inputs.ReadInteger();
        }

        HashAlgorithmName hash = (inputs.HasData ? inputs.ReadSequence().ReadObjectIdentifier() : null) switch
        {
            null or "1.2.840.113549.2.7" => HashAlgorithmName.SHA1,
            "1.2.840.113549.2.9" => HashAlgorithmName.SHA256,
            "1.2.840.113549.2.10" => HashAlgorithmName.SHA384,
            "1.2.840.113549.2.11" => HashAlgorithmName.SHA512,
            var other => throw new NotSupportedException($"the hash function {other}"),
        };
        (Func<SymmetricAlgorithm> create, int length) = encryption.ReadObjectIdentifier() switch
        {
            "2.16.840.1.101.3.4.1.2" => (Aes.Create, 16),
            "2.16.840.1.101.3.4.1.22" => (Aes.Create, 24),
            "2.16.840.1.101.3.4.1.42" => (Aes.Create, 32),
            "1.2.840.113549.3.7" => ((Func<SymmetricAlgorithm>)TripleDES.Create, 24),
            var other => throw new NotSupportedException($"the cipher {other}"),
        };
        byte[] iv = encryption.ReadOctetString();
        return (create(), Rfc2898DeriveBytes.Pbkdf2(Encoding.UTF8.GetBytes(password), salt, iterations, hash, length), iv);
    }

    private static (SymmetricAlgorithm, byte[], byte[]) OfPkcs12(string scheme, AsnReader parameters, string? password)
    {
        const byte ForKey = 1, ForVector = 2;
        (byte[] salt, int iterations) = (parameters.ReadOctetString(), Iterations(parameters));
        (Func<SymmetricAlgorithm> create, int length) = scheme switch
        {
            "1.2.840.113549.1.12.1.3" => (TripleDES.Create, 24),
            "1.2.840.113549.1.12.1.5" => (RC2.Create, 16),
            "1.2.840.113549.1.12.1.6" => ((Func<SymmetricAlgorithm>)RC2.Create, 5),
            _ => throw new NotSupportedException($"the scheme {scheme}"),
        };
        byte[] secret = password is null ? [] : Encoding.BigEndianUnicode.GetBytes(password + '\0');
        return (create(), Derive(ForKey, secret, salt, iterations, length), Derive(ForVector, secret, salt, iterations, 8));
    }

    /// <summary>RFC 7292, appendix B.2, with SHA-1.</summary>
    private static byte[] Derive(byte purpose, byte[] password, byte[] salt, int iterations, int length)
    {
        const int Block = 64;
        byte[] input = [.. Fill([purpose]), .. Fill(salt), .. Fill(password)];
        List<byte> derived = [];
        while (derived.Count < length)
        {
            byte[] hash = input;
            for (int i = 0; i < iterations; i++)
            {
                hash = SHA1.HashData(hash);
            }

            derived.AddRange(hash);
            byte[] addend = Fill(hash);
            for (int start = Block; start < input.Length; start += Block)
            {
                for (int i = Block - 1, carry = 1; i >= 0; i--, carry >>= 8)
                {
                    carry += input[start + i] + addend[i];
                    input[start + i] = (byte)carry;
                }
            }
        }

        return [.. derived[..length]];

        static byte[] Fill(byte[] bytes) => [.. Enumerable.Range(0, (bytes.Length + Block - 1) / Block * Block).Select(i => bytes[i % bytes.Length])];
    }
}
