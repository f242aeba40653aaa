using System.Formats.Asn1;

namespace Barnabas.Network.Tls.Stores;

/// <summary>Distinguishes the entries of a PKCS12 store, as Java sees them, from the certificates that only complete a key's chain. Stateless.</summary>
internal static class Pkcs12Entries
{
    private const string EncryptedData = "1.2.840.113549.1.7.6";
    private const string KeyBag = "1.2.840.113549.1.12.10.1.1", EncryptedKeyBag = "1.2.840.113549.1.12.10.1.2", CertificateBag = "1.2.840.113549.1.12.10.1.3";

    /// <summary>The attribute that ties a certificate to its key.</summary>
    private const string LocalKeyId = "1.2.840.113549.1.9.21";

    /// <summary>The attribute with which keytool marks a trusted certificate.</summary>
    private const string TrustedKeyUsage = "2.16.840.1.113894.746875.1.1";

    private static readonly Asn1Tag Content = new(TagClass.ContextSpecific, 0);

    /// <summary>
    /// Returns the certificates of keys and those marked as trusted, in DER. A store without keys can only be meant as a trust store, so all its certificates
    /// count. The caller has checked the password.
    /// </summary>
    /// <exception cref="AsnContentException">The store is damaged.</exception>
    /// <exception cref="NotSupportedException">The message names the store's encryption.</exception>
    public static List<byte[]> Trusted(byte[] store, string? password)
    {
        List<(byte[] Bytes, List<string> Attributes)> certificates = [];
        bool hasKey = false;
        foreach (AsnReader bag in Bags(store, password))
        {
            (string kind, AsnReader value) = (bag.ReadObjectIdentifier(), bag.ReadSequence(Content));
            hasKey |= kind is KeyBag or EncryptedKeyBag;
            if (kind == CertificateBag)
            {
                AsnReader certificate = value.ReadSequence();
                certificate.ReadObjectIdentifier();
                List<string> attributes = bag.HasData ? [.. Items(bag.ReadSetOf()).Select(static attribute => attribute.ReadObjectIdentifier())] : [];
                certificates.Add((certificate.ReadSequence(Content).ReadOctetString(), attributes));
            }
        }

        // If no certificate names a key, the first one belongs to it.
        int own = certificates.Exists(static certificate => certificate.Attributes.Contains(LocalKeyId)) ? -1 : 0;
        return
        [
            .. certificates
                .Where((certificate, index) => !hasKey || index == own || certificate.Attributes.Exists(static name => name is LocalKeyId or TrustedKeyUsage))
                .Select(static certificate => certificate.Bytes),
        ];
    }

    private static IEnumerable<AsnReader> Bags(byte[] store, string? password)
    {
        AsnReader file = Open(store);
        file.ReadInteger();
        AsnReader safes = file.ReadSequence();
        safes.ReadObjectIdentifier();
        return Items(Open(safes.ReadSequence(Content).ReadOctetString())).SelectMany(safe => Items(Open(safe.ReadObjectIdentifier() == EncryptedData
            ? Decrypt(safe.ReadSequence(Content).ReadSequence(), password)
            : safe.ReadSequence(Content).ReadOctetString())));
    }

    private static byte[] Decrypt(AsnReader data, string? password)
    {
        data.ReadInteger();
        AsnReader content = data.ReadSequence();
        content.ReadObjectIdentifier();
        (AsnReader algorithm, byte[] encrypted) = (content.ReadSequence(), content.ReadOctetString(Content));
        // Programs disagree on whether a store without a password has an empty one or none.
        return PasswordEncryption.Decrypt(algorithm.Clone(), encrypted, password ?? "") is [0x30, ..] plain
            ? plain
            : PasswordEncryption.Decrypt(algorithm, encrypted, null) ?? throw new AsnContentException("Its certificates cannot be decrypted.");
    }

    private static AsnReader Open(byte[] sequence) => new AsnReader(sequence, AsnEncodingRules.BER).ReadSequence();

    private static IEnumerable<AsnReader> Items(AsnReader list)
    {
        while (list.HasData)
        {
            yield return list.ReadSequence();
        }
    }
}
