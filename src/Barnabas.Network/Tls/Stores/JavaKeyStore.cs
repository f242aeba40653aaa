using System.Buffers.Binary;
using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Text;

namespace Barnabas.Network.Tls.Stores;

/// <summary>Reads Java's own store format, JKS, which .NET does not support. The format dictates SHA-1. Stateless.</summary>
internal static class JavaKeyStore
{
    private const int KeyTag = 1, CertificateTag = 2;
    private const int DigestSize = SHA1.HashSizeInBytes;

    public static ReadOnlySpan<byte> Magic => [0xFE, 0xED, 0xFE, 0xED];

    /// <summary>Returns each entry's protected key, which a trusted certificate does not have, and its certificates in DER.</summary>
    /// <exception cref="InvalidDataException">The store is damaged.</exception>
    public static List<(byte[]? Key, List<byte[]> Chain)> Entries(ReadOnlySpan<byte> store)
    {
        Take(ref store, Magic.Length);
        bool namesCertificateTypes = Int(ref store) > 1;
        List<(byte[]?, List<byte[]>)> entries = [];
        for (int left = Int(ref store); left > 0; left--)
        {
            int tag = Int(ref store);
            if (tag is not (KeyTag or CertificateTag))
            {
                throw new InvalidDataException($"entry of unknown kind {tag}");
            }

            // The alias and the time of creation.
            SkipText(ref store);
            Take(ref store, sizeof(long));
            byte[]? key = tag == KeyTag ? Bytes(ref store) : null;
            List<byte[]> chain = [];
            for (int certificates = key is null ? 1 : Int(ref store); certificates > 0; certificates--)
            {
                if (namesCertificateTypes)
                {
                    SkipText(ref store);
                }

                chain.Add(Bytes(ref store));
            }

            entries.Add((key, chain));
        }

        Take(ref store, DigestSize);
        return entries;
    }

    /// <summary>Whether the digest at the end of a complete store was made with this password.</summary>
    public static bool IsSealedWith(ReadOnlySpan<byte> store, string password) =>
        store.EndsWith(Digest(password, [.. "Mighty Aphrodite"u8, .. store[..^DigestSize]]));

    /// <summary>
    /// Returns a key as PKCS#8; null if the password is wrong. The entry holds a salt, the key XOR a chain of digests, and a digest of the key.
    /// </summary>
    /// <exception cref="AsnContentException">The entry is damaged.</exception>
    public static byte[]? Unprotect(byte[] protectedKey, string password)
    {
        AsnReader box = new AsnReader(protectedKey, AsnEncodingRules.BER).ReadSequence();
        box.ReadSequence();
        byte[] stored = box.ReadOctetString();
        if (stored.Length < 2 * DigestSize)
        {
            throw new AsnContentException("The key is too short.");
        }

        byte[] pad = stored[..DigestSize];
        byte[] key = stored[DigestSize..^DigestSize];
        for (int i = 0; i < key.Length; i++)
        {
            pad = i % DigestSize == 0 ? Digest(password, pad) : pad;
            key[i] ^= pad[i % DigestSize];
        }

        return stored.AsSpan().EndsWith(Digest(password, key)) ? key : null;
    }

    private static byte[] Digest(string password, ReadOnlySpan<byte> bytes) => SHA1.HashData([.. Encoding.BigEndianUnicode.GetBytes(password), .. bytes]);

    private static int Int(ref ReadOnlySpan<byte> rest) => BinaryPrimitives.ReadInt32BigEndian(Take(ref rest, sizeof(int)));

    private static byte[] Bytes(ref ReadOnlySpan<byte> rest) => Take(ref rest, Int(ref rest)).ToArray();

    private static void SkipText(ref ReadOnlySpan<byte> rest) => Take(ref rest, BinaryPrimitives.ReadUInt16BigEndian(Take(ref rest, sizeof(ushort))));

    private static ReadOnlySpan<byte> Take(ref ReadOnlySpan<byte> rest, int count)
    {
        ReadOnlySpan<byte> taken = (uint)count <= rest.Length ? rest[..count] : throw new InvalidDataException("it ends too early");
        rest = rest[count..];
        return taken;
    }
}
