using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Barnabas.Network.Tls;

/// <summary>
/// Java 17's requirements for the certificates of a chain, which the operating systems do not check or check differently: minimum algorithms and key sizes, and
/// the uses that a certificate was issued for. A fault is what follows "The certificate" in a sentence. Stateless.
/// </summary>
internal static class CertificatePolicy
{
    private const int MinRsaBits = 1024, FewestCurveBits = 224;
    private const string NetscapeType = "2.16.840.1.113730.1.1";
    private const string AnyUsage = "2.5.29.37.0", ServerAuth = "1.3.6.1.5.5.7.3.1", ClientAuth = "1.3.6.1.5.5.7.3.2";

    /// <summary>Server Gated Cryptography, Microsoft's and Netscape's, which Java still accepts as serverAuth.</summary>
    private static readonly string[] ServerUsages = [ServerAuth, AnyUsage, "1.3.6.1.4.1.311.10.3.3", "2.16.840.1.113730.4.1"];
    private static readonly string[] ClientUsages = [ClientAuth, AnyUsage];

    /// <summary>The start of the identifiers of MD2, MD4 and MD5, in DER.</summary>
    private static ReadOnlySpan<byte> MessageDigests => [0x06, 0x08, 0x2A, 0x86, 0x48, 0x86, 0xF7, 0x0D, 0x02];

    public static Oid UsageOf(TlsRole role) => new(role == TlsRole.Server ? ServerAuth : ClientAuth, null);

    /// <summary>Returns the first fault of a chain; null if it has none.</summary>
    /// <param name="chain">From the peer's certificate to the trusted one, which may be the same.</param>
    /// <param name="role">The peer's role.</param>
    /// <param name="isPublic">Whether the chain ends in one of the system's authorities.</param>
    public static string? FaultOf(IReadOnlyList<X509Certificate2> chain, TlsRole role, bool isPublic)
    {
        bool allowsSha1 = !isPublic || role == TlsRole.Client;
        return chain
            .Select((certificate, index) => FaultOf(certificate, index == 0 ? role : null, isTrusted: index == chain.Count - 1, allowsSha1) is not { } error ? null
                : index == 0 ? error
                : $"depends on {certificate.Label}, which {error}")
            .FirstOrDefault(static error => error is not null) ?? PolicyConstraints.FaultOf([.. chain.SkipLast(1)]);
    }

    /// <summary>Returns the first fault of a peer's own certificate, whatever its issuers are; null if it has none.</summary>
    public static string? FaultOf(X509Certificate2 certificate, TlsRole role) => FaultOf(certificate, role, isTrusted: false, allowsSha1: true);

    /// <summary>The role is null for an issuer.</summary>
    private static string? FaultOf(X509Certificate2 certificate, TlsRole? role, bool isTrusted, bool allowsSha1)
    {
        try
        {
            // A trusted certificate needs no signature, and one that the peer presents as its own was put into the trust store for this use.
            return certificate.FaultOfDates()
                ?? FaultOfKey(certificate.PublicKey)
                ?? (isTrusted ? null : FaultOfSignature(certificate, allowsSha1))
                ?? (role is null ? FaultOfIssuer(certificate, isTrusted) : isTrusted ? null : FaultOfUse(certificate, role.Value));
        }
        catch (Exception e) when (e is CryptographicException or AsnContentException)
        {
            return $"has a key or an extension that cannot be read ({e.Message.TrimEnd('.')}): have it reissued";
        }
    }

    private static string? FaultOfKey(PublicKey key)
    {
        string kind = key.Oid.Value ?? "";
        (long bits, int fewest) = kind switch
        {
            KeyKinds.Rsa or KeyKinds.RsaPss => (BitsOfFirstNumber(key.EncodedKeyValue), MinRsaBits),
            KeyKinds.Dsa => (BitsOfFirstNumber(key.EncodedParameters), MinRsaBits),
            // A byte for the form, then both coordinates of the point, or only one.
            KeyKinds.Ec => ((key.EncodedKeyValue.RawData.Length - 1) * (key.EncodedKeyValue.RawData is [2 or 3, ..] ? 8 : 4), FewestCurveBits),
            _ => (0, 0),
        };
        return bits >= fewest ? null : $"has a weak key ({KeyKinds.NameOf(kind)} with {bits} bits, the minimum is {fewest}): replace it with RSA 2048 or ECDSA P-256";
    }

    private static long BitsOfFirstNumber(AsnEncodedData? numbers) => new AsnReader(numbers?.RawData, AsnEncodingRules.BER).ReadSequence().ReadInteger().GetBitLength();

    private static string? FaultOfSignature(X509Certificate2 certificate, bool allowsSha1)
    {
        string? weak = certificate.SignatureAlgorithm.Value switch
        {
            "1.2.840.113549.1.1.2" => "MD2",
            "1.2.840.113549.1.1.3" or "1.3.14.3.2.2" or "1.3.14.3.2.4" => "MD4",
            "1.2.840.113549.1.1.4" or "1.3.14.3.2.3" => "MD5",
            "1.2.840.113549.1.1.5" or "1.3.14.3.2.29" or "1.2.840.10045.4.1" or "1.2.840.10040.4.3" => allowsSha1 ? null : "SHA-1",
            KeyKinds.RsaPss => SignatureParameters(certificate).IndexOf(MessageDigests) >= 0 ? "RSA-PSS and MD5 or older" : null,
            // RSA and ECDSA with SHA-2, EdDSA, and the newer algorithms that NIST registers.
            "1.2.840.113549.1.1.11" or "1.2.840.113549.1.1.12" or "1.2.840.113549.1.1.13" or "1.2.840.113549.1.1.14" or "1.2.840.113549.1.1.15" => null,
            "1.2.840.113549.1.1.16" or KeyKinds.Ed25519 or KeyKinds.Ed448 => null,
            { } id when id.StartsWith("1.2.840.10045.4.3.", StringComparison.Ordinal) || id.StartsWith("2.16.840.1.101.3.4.3.", StringComparison.Ordinal) => null,
            var other => $"the algorithm {other}",
        };
        return weak is null ? null : $"is signed with {weak}, which is not accepted: have it issued with SHA-256";
    }

    private static ReadOnlySpan<byte> SignatureParameters(X509Certificate2 certificate)
    {
        AsnReader parts = new AsnReader(certificate.RawDataMemory, AsnEncodingRules.BER).ReadSequence();
        parts.ReadEncodedValue();
        return parts.ReadEncodedValue().Span;
    }

    private static string? FaultOfIssuer(X509Certificate2 issuer, bool isTrusted)
    {
        // Certificates before version 3 have no extensions, and some old roots are that old.
        bool isAuthority = (isTrusted && issuer.Version < 3) || Find<X509BasicConstraintsExtension>(issuer) is { CertificateAuthority: true };
        return !isAuthority ? "is not a certificate authority: only a certificate with the basic constraint CA:TRUE may issue others"
            : !Allows(issuer, X509KeyUsageFlags.KeyCertSign) ? "may not issue certificates: its key usage lacks keyCertSign"
            : null;
    }

    private static string? FaultOfUse(X509Certificate2 certificate, TlsRole role)
    {
        (string[] usages, string usage, byte typeBit, string type) =
            role == TlsRole.Server ? (ServerUsages, "serverAuth", (byte)0x40, "server") : (ClientUsages, "clientAuth", (byte)0x80, "client");
        string? missing = !Allows(certificate, X509KeyUsageFlags.DigitalSignature) ? "the key usage digitalSignature"
            : Find<X509EnhancedKeyUsageExtension>(certificate)?.EnhancedKeyUsages.Cast<Oid>().Any(id => usages.Contains(id.Value)) == false ? $"the extended key usage {usage}"
            : certificate.Extensions[NetscapeType] is { } types && (FirstBits(types) & typeBit) == 0 ? $"the nsCertType {type}, or without an nsCertType"
            : null;
        return missing is null ? null : $"is not meant for this use: have it issued with {missing}";
    }

    private static byte FirstBits(X509Extension extension) => AsnDecoder.ReadBitString(extension.RawData, AsnEncodingRules.BER, out _, out _).FirstOrDefault();

    private static bool Allows(X509Certificate2 certificate, X509KeyUsageFlags usage) => Find<X509KeyUsageExtension>(certificate)?.KeyUsages.HasFlag(usage) != false;

    private static T? Find<T>(X509Certificate2 certificate)
        where T : X509Extension => certificate.Extensions.OfType<T>().FirstOrDefault();
}
