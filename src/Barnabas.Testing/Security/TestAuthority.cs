using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Barnabas.Testing.Security;

/// <summary>A certificate authority that lives as long as a test. Its keys are ECDSA, because generating one takes only a millisecond. Thread-safe.</summary>
internal sealed class TestAuthority
{
    /// <param name="subject">The authority's name.</param>
    /// <param name="parent">The issuing CA; null for a root.</param>
    public TestAuthority(string subject = "CN=Barnabas test authority", TestAuthority? parent = null) => Certificate = Create(
        new(subject),
        parent?.Certificate,
        (-1, 30),
        [X509BasicConstraintsExtension.CreateForCertificateAuthority(), new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, critical: true)]);

    public X509Certificate2 Certificate { get; }

    /// <summary>The private key and the certificate, as in a PEM key store.</summary>
    public static string PemOf(X509Certificate2 certificate)
    {
        using ECDsa key = certificate.GetECDsaPrivateKey()!;
        return $"{key.ExportPkcs8PrivateKeyPem()}\n{certificate.ExportCertificatePem()}\n";
    }

    /// <summary>Creates a certificate with a new private key, and checks nothing, so that tests can make bad ones too.</summary>
    /// <param name="subject">The subject name.</param>
    /// <param name="issuer">The issuer; null for a self-signed certificate.</param>
    /// <param name="days">The validity period, relative to now. Certificates are checked against the machine's clock, not the cluster's.</param>
    /// <param name="extensions">All extensions except the key identifiers.</param>
    public static X509Certificate2 Create(X500DistinguishedName subject, X509Certificate2? issuer, (int From, int Until) days, params X509Extension[] extensions)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using ECDsa? issuerKey = issuer?.GetECDsaPrivateKey();
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        Array.ForEach(extensions, request.CertificateExtensions.Add);
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        if (issuer is not null)
        {
            request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(issuer, includeKeyIdentifier: true, includeIssuerAndSerial: false));
        }

        DateTimeOffset now = TimeProvider.System.GetUtcNow();
        using X509Certificate2 signed = request.Create(
            issuer?.SubjectName ?? subject, X509SignatureGenerator.CreateForECDsa(issuerKey ?? key), now.AddDays(days.From), now.AddDays(days.Until), RandomNumberGenerator.GetBytes(12));
        return signed.CopyWithPrivateKey(key);
    }

    /// <summary>Issues a certificate for a common name and, if it is for a server, its host names and addresses.</summary>
    public X509Certificate2 Issue(string commonName, params string[] hosts)
    {
        var subject = new X500DistinguishedNameBuilder();
        subject.AddCommonName(commonName);
        var names = new SubjectAlternativeNameBuilder();
        foreach (string host in hosts)
        {
            if (IPAddress.TryParse(host, out IPAddress? address))
            {
                names.AddIpAddress(address);
            }
            else
            {
                names.AddDnsName(host);
            }
        }

        return Create(subject.Build(), Certificate, (-1, 30), hosts.Length == 0 ? [] : [names.Build()]);
    }
}
