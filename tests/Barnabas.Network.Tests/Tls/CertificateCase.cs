using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Barnabas.Network.Tls;
using static System.Security.Cryptography.X509Certificates.X509KeyUsageFlags;

namespace Barnabas.Network.Tests.Tls;

/// <summary>A chain and a trust store, with the expected verdicts. Barnabas.Apache.Tests has Java judge the same table.</summary>
/// <param name="Chain">What the peer sends.</param>
/// <param name="Trusted">The only certificate of the trust store.</param>
/// <param name="AsClient">Words of the refusal; null if a client is accepted.</param>
/// <param name="AsServer">The same for a server.</param>
public sealed record CertificateCase(X509Certificate2[] Chain, X509Certificate2 Trusted, string? AsClient, string? AsServer)
{
    private const string ServerAuth = "1.3.6.1.5.5.7.3.1", ClientAuth = "1.3.6.1.5.5.7.3.2";

    private static readonly X509Extension Authority = X509BasicConstraintsExtension.CreateForCertificateAuthority();

    /// <summary>Whether Java accepts what we refuse. docs/reference/differences.md lists these cases.</summary>
    public bool IsStricter { get; private init; }

    public static IReadOnlyDictionary<string, CertificateCase> All { get; } = Create();

    public string? OurFault(bool asServer) =>
        new TlsTrust([Trusted], "the trust store").FaultOf(new TlsIdentity(Chain[0], Chain[1..], "the key store"), asServer ? TlsRole.Server : TlsRole.Client);

    private static Dictionary<string, CertificateCase> Create()
    {
        Party root = new("root", null, [Authority]), rsaRoot = new("root", null, [Authority], RSA.Create(1024));
        Party team = new("team", root, [Authority]), lastIssuer = new("team", root, [X509BasicConstraintsExtension.CreateForCertificateAuthority(0)]);
        Party pinned = new("bob", null, [Usage(DigitalSignature | KeyCertSign)]);
        Party demanding = new("team", root, [Authority, Policy(1), new("2.5.29.36", [0x30, 0x03, 0x80, 0x01, 0x00], critical: true)]);
        X509Extension unknown = new("1.3.6.1.4.1.32473.1", [0x05, 0x00], critical: true);
        return new()
        {
            ["no extensions"] = Leaf([], null, null),
            ["RSA 1024"] = Case(new("peer", root, [], RSA.Create(1024)), root, null),
            ["RSA 768"] = Case(new("peer", root, [], RSA.Create(768)), root, "weak key (RSA with 768 bits"),
            ["EC 192"] = Case(new("peer", root, [], ECDsa.Create(ECCurve.CreateFromValue("1.2.840.10045.3.1.1"))), root, "weak key (EC with 192 bits"),
            ["SHA-1"] = Case(new("peer", rsaRoot, [], hash: "SHA1"), rsaRoot, null),
            ["MD5"] = Case(new("peer", rsaRoot, [], hash: "MD5"), rsaRoot, "signed with MD5"),
            ["intermediate with MD5"] = Below(new("team", rsaRoot, [Authority], hash: "MD5"), rsaRoot, "'CN=team', which is signed with MD5"),
            ["root with MD5"] = Below(new("root", null, [Authority], rsaRoot.Key, "MD5"), null, null),
            ["intermediate with RSA 512"] = Below(new("team", root, [Authority], RSA.Create(512)), root, "'CN=team', which has a weak key"),
            ["root with RSA 512"] = Below(new("root", null, [Authority], RSA.Create(512)), null, "'CN=root', which has a weak key"),
            ["digitalSignature"] = Leaf([Usage(DigitalSignature)], null, null),
            ["keyEncipherment"] = Leaf([Usage(KeyEncipherment)], "digitalSignature", "digitalSignature"),
            ["nonRepudiation"] = Leaf([Usage(NonRepudiation)], "digitalSignature", "digitalSignature"),
            ["an authority's own"] = Leaf([Authority, Usage(KeyCertSign)], "digitalSignature", "digitalSignature"),
            ["nsCertType server"] = Leaf([NetscapeType(0x40, 6)], "nsCertType client", null),
            ["nsCertType client"] = Leaf([NetscapeType(0x80, 7)], null, "nsCertType server"),
            ["serverAuth"] = Leaf([Purpose(ServerAuth)], "clientAuth", null),
            ["clientAuth"] = Leaf([Purpose(ClientAuth)], null, "serverAuth"),
            ["anyExtendedKeyUsage"] = Leaf([Purpose("2.5.29.37.0")], null, null),
            ["Server Gated Cryptography"] = Leaf([Purpose("2.16.840.1.113730.4.1")], "clientAuth", null),
            ["unknown critical extension"] = Leaf([unknown], "CriticalExtension", "CriticalExtension"),
            ["expired"] = Case(new("peer", root, [], lastDay: -1), root, "expired at"),
            ["intermediate for servers"] = Below(new("team", root, [Authority, Purpose(ServerAuth)]), root, null),
            ["intermediate for clients"] = Below(new("team", root, [Authority, Purpose(ClientAuth)]), root, null),
            ["intermediate without basic constraints"] = Below(new("team", root, [Usage(KeyCertSign)]), root, "not a certificate authority"),
            ["intermediate without keyCertSign"] = Below(new("team", root, [Authority, Usage(DigitalSignature)]), root, "lacks keyCertSign"),
            ["expired intermediate"] = Below(new("team", root, [Authority], lastDay: -1), root, "'CN=team', which expired"),
            ["required policy"] = Case(new("peer", demanding, [Policy(1)]), root, null),
            ["other policy than the required one"] = Case(new("peer", demanding, [Policy(2)]), root, "shares no certificate policy"),
            ["no policy where one is required"] = Below(demanding, root, "shares no certificate policy"),
            ["path that is too long"] = Below(new("deeper", lastIssuer, [Authority]), root, "InvalidBasicConstraints"),
            ["missing intermediate"] = new([new Party("peer", team, []).Certificate], root.Certificate, "comes from 'CN=team'", "comes from 'CN=team'"),
            ["trusted intermediate"] = Below(team, team, null),
            ["other edition of the trusted intermediate"] = Below(team, new("team", root, [Authority], team.Key), null),
            ["namesake of the trusted intermediate"] = Below(new("team", root, [Authority]), team, "NotSignatureValid"),
            ["trusted itself"] = Pinned(pinned, null),
            ["trusted itself, for another use"] = Pinned(new("bob", root, [Usage(KeyEncipherment), Purpose("1.3.6.1.5.5.7.3.4"), unknown]), null),
            ["issued by a trusted client"] = Below(pinned, null, "'CN=bob', which is not a certificate authority"),
            ["root without keyCertSign"] = Below(new("root", null, [Authority, Usage(DigitalSignature)]), null, "lacks keyCertSign"),
            ["expired root"] = Below(new("root", null, [Authority], lastDay: -1), null, "'CN=root', which expired") with { IsStricter = true },
            ["trusted itself, and expired"] = Pinned(new("bob", null, [], lastDay: -1), "expired at") with { IsStricter = true },
            ["trusted itself, with RSA 512"] = Pinned(new("bob", null, [], RSA.Create(512)), "weak key") with { IsStricter = true },
            ["path that is too long for the trusted one"] = Below(new("deeper", lastIssuer, [Authority]), lastIssuer, "InvalidBasicConstraints") with { IsStricter = true },
        };

        CertificateCase Leaf(X509Extension[] extensions, string? asClient, string? asServer) => Case(new("peer", root, extensions), root, asClient) with { AsServer = asServer };
    }

    private static CertificateCase Case(Party peer, Party trusted, string? fault) => new([.. peer.Chain], trusted.Certificate, fault, fault);

    private static CertificateCase Below(Party issuer, Party? trusted, string? fault) => Case(new("peer", issuer, []), trusted ?? issuer, fault);

    private static CertificateCase Pinned(Party peer, string? fault) => Case(peer, peer, fault);

    private static X509KeyUsageExtension Usage(X509KeyUsageFlags usage) => new(usage, critical: true);

    private static X509EnhancedKeyUsageExtension Purpose(string id) => new([new Oid(id)], critical: false);

    /// <summary>A certificate policy in the arc 2.999, which is reserved for examples.</summary>
    private static X509Extension Policy(byte number) => new("2.5.29.32", [0x30, 0x07, 0x30, 0x05, 0x06, 0x03, 0x88, 0x37, number], critical: false);

    private static X509Extension NetscapeType(byte bits, byte unused) => new("2.16.840.1.113730.1.1", [0x03, 0x02, unused, bits], critical: false);

    /// <summary>A key and its certificate, made without any check.</summary>
    private sealed class Party
    {
        public Party(string name, Party? issuer, X509Extension[] extensions, AsymmetricAlgorithm? key = null, string hash = "SHA256", int lastDay = 30)
        {
            Key = key ?? ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var request = new CertificateRequest(new($"CN={name}"), new PublicKey(Key), new(hash));
            Array.ForEach(extensions, request.CertificateExtensions.Add);
            AsymmetricAlgorithm signer = issuer?.Key ?? Key;
            DateTimeOffset now = TimeProvider.System.GetUtcNow();
            Certificate = request.Create(
                issuer?.Certificate.SubjectName ?? request.SubjectName,
                signer is RSA rsa ? new RsaSigner(rsa) : X509SignatureGenerator.CreateForECDsa((ECDsa)signer),
                now.AddDays(-2),
                now.AddDays(lastDay),
                RandomNumberGenerator.GetBytes(12));
            Chain = [Certificate, .. issuer?.Chain ?? []];
        }

        public AsymmetricAlgorithm Key { get; }

        public X509Certificate2 Certificate { get; }

        public X509Certificate2[] Chain { get; }
    }

    /// <summary>.NET's own refuses MD5 and SHA-1.</summary>
    private sealed class RsaSigner(RSA key) : X509SignatureGenerator
    {
        public override byte[] GetSignatureAlgorithmIdentifier(HashAlgorithmName hashAlgorithm)
        {
            var writer = new AsnWriter(AsnEncodingRules.DER);
            using (writer.PushSequence())
            {
                writer.WriteObjectIdentifier($"1.2.840.113549.1.1.{hashAlgorithm.Name switch { "MD5" => 4, "SHA1" => 5, _ => 11 }}");
                writer.WriteNull();
            }

            return writer.Encode();
        }

        public override byte[] SignData(byte[] data, HashAlgorithmName hashAlgorithm) => key.SignData(data, hashAlgorithm, RSASignaturePadding.Pkcs1);

        protected override PublicKey BuildPublicKey() => new(key);
    }
}
