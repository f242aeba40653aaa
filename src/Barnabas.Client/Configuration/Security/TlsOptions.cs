using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Barnabas.Client.Security;

/// <summary>
/// Which certificates a client trusts, and which one it presents, if its <see cref="ClientOptions.SecurityProtocol"/> has TLS. A file that has changed is
/// reloaded for the next connection. Immutable.
/// </summary>
public sealed record TlsOptions
{
    /// <summary>Recognized by its reference, so that a client without TLS loads no cryptography to compare certificates.</summary>
    internal static TlsOptions Default { get; } = new();

    /// <summary>The certificates to trust, instead of a trust store.</summary>
    public IReadOnlyList<X509Certificate2>? TrustedCertificates { get; init; }

    /// <summary>The client's certificate with its private key, instead of a key store. The caller disposes it after the client.</summary>
    public X509Certificate2? ClientCertificate { get; init; }

    /// <summary>The intermediate authorities to send with <see cref="ClientCertificate"/>.</summary>
    public IReadOnlyList<X509Certificate2>? ClientCertificateIssuers { get; init; }

    /// <summary><c>ssl.truststore.location</c>: a PEM, PKCS12 or JKS file with the certificates to trust. Without any, those of the system are trusted.</summary>
    public string? TrustStoreLocation { get; init; }

    /// <summary><c>ssl.truststore.password</c>: the password of that file.</summary>
    public string? TrustStorePassword { get; init; }

    /// <summary><c>ssl.ca.location</c>: librdkafka's form of a trust store: a PEM file, or a directory of them.</summary>
    public string? CaLocation { get; init; }

    /// <summary><c>ssl.truststore.certificates</c>: the certificates to trust, as PEM text.</summary>
    public string? CaPem { get; init; }

    /// <summary><c>ssl.keystore.location</c>: a PEM, PKCS12 or JKS file with the client's private key and certificates.</summary>
    public string? KeyStoreLocation { get; init; }

    /// <summary><c>ssl.keystore.password</c>: the password of that file.</summary>
    public string? KeyStorePassword { get; init; }

    /// <summary><c>ssl.certificate.location</c>: a PEM file with the client's certificates, instead of a key store.</summary>
    public string? CertificateLocation { get; init; }

    /// <summary><c>ssl.key.location</c>: a PEM file with the client's private key.</summary>
    public string? KeyLocation { get; init; }

    /// <summary><c>ssl.keystore.certificate.chain</c>: the client's certificates, as PEM text.</summary>
    public string? CertificatePem { get; init; }

    /// <summary><c>ssl.keystore.key</c>: the client's private key, as PEM text.</summary>
    public string? KeyPem { get; init; }

    /// <summary><c>ssl.key.password</c>: the password of the private key, if it is not that of the key store.</summary>
    public string? KeyPassword { get; init; }

    /// <summary><c>ssl.endpoint.identification.algorithm</c>: whether a broker's certificate must be for the name that the client connects by.</summary>
    public bool VerifyHostName { get; init; } = true;

    /// <summary><c>enable.ssl.certificate.verification</c>: if false, anybody can pose as a broker. For experiments only.</summary>
    public bool VerifyCertificate { get; init; } = true;

    /// <summary>Makes the final decision on a broker's certificate. It receives the errors that validation with the other options has found.</summary>
    public RemoteCertificateValidationCallback? CertificateValidation { get; init; }

    /// <summary><c>ssl.enabled.protocols</c>: TLS 1.2, 1.3 or both.</summary>
    public SslProtocols EnabledProtocols { get; init; } = SslProtocols.Tls12 | SslProtocols.Tls13;

    /// <summary><c>ssl.cipher.suites</c>: names of <see cref="TlsCipherSuite"/>, separated by commas; empty leaves the choice to the system.</summary>
    public string CipherSuites { get; init; } = "";

    internal string HighestProtocol { get; init; } = "TLSv1.3";

    /// <summary>Only kept for <c>ToProperties</c>, because the format is detected from the content.</summary>
    internal string KeyStoreType { get; init; } = "JKS";

    /// <inheritdoc cref="KeyStoreType"/>
    internal string TrustStoreType { get; init; } = "JKS";

    /// <summary>Shows no values, because most of them are secrets.</summary>
    public override string ToString() => nameof(TlsOptions);
}
