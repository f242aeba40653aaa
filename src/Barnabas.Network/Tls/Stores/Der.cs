using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;

namespace Barnabas.Network.Tls.Stores;

/// <summary>Tells certificates, chains and keys in binary form apart by their first fields. Stateless.</summary>
internal static class Der
{
    private static readonly Asn1Tag First = new(TagClass.ContextSpecific, 0, isConstructed: true);

    /// <summary>One certificate, or all of a PKCS #7 chain (<c>.p7b</c>), which Windows also labels as a certificate.</summary>
    public static List<X509Certificate2> Certificates(byte[] bytes)
    {
        AsnReader fields = new AsnReader(bytes, AsnEncodingRules.BER).ReadSequence();
        if (fields.PeekTag() != Asn1Tag.ObjectIdentifier)
        {
            return [X509CertificateLoader.LoadCertificate(bytes)];
        }

        // RFC 2315: the certificates follow the version, the digests and the content.
        fields.ReadObjectIdentifier();
        AsnReader signed = fields.ReadSequence(First).ReadSequence();
        signed.ReadInteger();
        signed.ReadSetOf();
        signed.ReadSequence();
        List<X509Certificate2> certificates = [];
        for (AsnReader all = signed.ReadSetOf(First); all.HasData;)
        {
            certificates.Add(X509CertificateLoader.LoadCertificate(all.ReadEncodedValue().Span));
        }

        return certificates;
    }

    /// <summary>The label that a private key would have in PEM; null for anything else.</summary>
    public static string? LabelOfKey(byte[] bytes)
    {
        AsnReader? fields = bytes is [0x30, ..] ? new AsnReader(bytes, AsnEncodingRules.BER).ReadSequence() : null;
        if (fields?.PeekTag() == Asn1Tag.Sequence)
        {
            return fields.ReadSequence().PeekTag() == Asn1Tag.ObjectIdentifier ? "ENCRYPTED PRIVATE KEY" : null;
        }

        // PKCS12 has version 3.
        return fields?.PeekTag() != Asn1Tag.Integer || fields.ReadInteger() > 1 ? null : (UniversalTagNumber)fields.PeekTag().TagValue switch
        {
            UniversalTagNumber.Integer => "RSA PRIVATE KEY",
            UniversalTagNumber.OctetString => "EC PRIVATE KEY",
            _ => "PRIVATE KEY",
        };
    }
}
