using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.ConfigUpdateMode;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>TLS of listeners and of connections between nodes.</summary>
internal static class TlsConfigs
{
    public static readonly ThemeBuilder Theme = new("TLS");

    public static readonly ConfigKey<string> SslClientAuth =
        Theme.String("ssl.client.auth", Medium, PerBroker).Default("none").OneOf("required", "requested", "none")
            .ActedOn()
            .Doc("Whether clients must present a certificate, may present one, or are not asked for one.");

    public static readonly ConfigKey<IReadOnlyList<string>> SslEnabledProtocols =
        Theme.List("ssl.enabled.protocols", Medium, PerBroker).Default("TLSv1.2,TLSv1.3").Distinct().ActedOn()
            .Doc("TLS versions offered.");

    public static readonly ConfigKey<string> SslProtocol =
        Theme.String("ssl.protocol", Medium, PerBroker).Default("TLSv1.3").ActedOn()
            .Doc("Highest TLS version of connections to other nodes.");

    public static readonly ConfigKey<IReadOnlyList<string>> SslCipherSuites =
        Theme.List("ssl.cipher.suites", Medium, PerBroker).Default("").Distinct().ActedOn()
            .Doc("Cipher suites offered; empty uses the system's default.");

    public static readonly ConfigKey<string> SslEndpointIdentificationAlgorithm =
        Theme.String("ssl.endpoint.identification.algorithm", Low, PerBroker).Default("https").ActedOn()
            .Doc("How a server's name is checked against its certificate.");

    public static readonly ConfigKey<string> SslKeystoreType =
        Theme.String("ssl.keystore.type", Medium, PerBroker).Default("JKS").ActedOn()
            .Doc("Format of the key store: JKS, PKCS12 or PEM. The content decides.");

    public static readonly ConfigKey<string?> SslKeystoreLocation =
        Theme.String("ssl.keystore.location", Medium, PerBroker).ActedOn()
            .Doc("File with the node's key and certificates.");

    public static readonly ConfigKey<string?> SslKeystorePassword =
        Theme.Password("ssl.keystore.password", Medium, PerBroker).ActedOn()
            .Doc("Password of the key store.");

    public static readonly ConfigKey<string?> SslKeystoreKey =
        Theme.Password("ssl.keystore.key", Medium, PerBroker).ActedOn()
            .Doc("Private key as PEM text, instead of in a file.");

    public static readonly ConfigKey<string?> SslKeystoreCertificateChain =
        Theme.Password("ssl.keystore.certificate.chain", Medium, PerBroker).ActedOn()
            .Doc("Certificates as PEM text, instead of in a file.");

    public static readonly ConfigKey<string?> SslKeyLocation =
        Theme.String("ssl.key.location", Medium, PerBroker).Internal().ActedOn()
            .Doc("PEM file with the private key, for a listener without a key store. Barnabas only.");

    public static readonly ConfigKey<string?> SslCertificateLocation =
        Theme.String("ssl.certificate.location", Medium, PerBroker).Internal().ActedOn()
            .Doc("PEM file with the certificates, for a listener without a key store. Barnabas only.");

    public static readonly ConfigKey<int> SslReloadIntervalMs =
        Theme.Int("barnabas.ssl.reload.interval.ms", Medium).Default(0).AtLeast(0).Internal().ActedOn()
            .Doc("How often to look for changed key stores and trust stores; 0 reloads them only on request.");

    public static readonly ConfigKey<string?> SslKeyPassword =
        Theme.Password("ssl.key.password", Medium, PerBroker).ActedOn()
            .Doc("Password of the private key.");

    public static readonly ConfigKey<string> SslTruststoreType =
        Theme.String("ssl.truststore.type", Medium, PerBroker).Default("JKS").ActedOn()
            .Doc("Format of the trust store: JKS, PKCS12 or PEM. The content decides.");

    public static readonly ConfigKey<string?> SslTruststoreLocation =
        Theme.String("ssl.truststore.location", Medium, PerBroker).ActedOn()
            .Doc("File with the trusted certificates.");

    public static readonly ConfigKey<string?> SslTruststorePassword =
        Theme.Password("ssl.truststore.password", Medium, PerBroker).ActedOn()
            .Doc("Password of the trust store.");

    public static readonly ConfigKey<string?> SslTruststoreCertificates =
        Theme.Password("ssl.truststore.certificates", Medium, PerBroker).ActedOn()
            .Doc("Trusted certificates as PEM text, instead of in a file.");

    public static readonly ConfigKey<string> SslPrincipalMappingRules =
        Theme.String("ssl.principal.mapping.rules", Low).Default("DEFAULT").ActedOn()
            .Doc("Rules that map the distinguished name of a certificate to a short name.");

    public static readonly ConfigKey<bool> SslAllowDnChanges =
        Theme.Boolean("ssl.allow.dn.changes", Low).Default(false).ActedOn()
            .Doc("Accept a new key store with a different distinguished name.");

    public static readonly ConfigKey<bool> SslAllowSanChanges =
        Theme.Boolean("ssl.allow.san.changes", Low).Default(false).ActedOn()
            .Doc("Accept a new key store with different alternative names.");

    public static readonly ConfigKey<string?> SslEngineFactoryClass =
        Theme.Class("ssl.engine.factory.class", Low, PerBroker)
            .NotNeeded("the system provides TLS, which refuses all but Java's built-in values")
            .Doc("Class that creates TLS engines.");

    public static readonly ConfigKey<string?> SslProvider =
        Theme.String("ssl.provider", Medium, PerBroker)
            .NotNeeded("the system provides TLS, which refuses all but Java's built-in values")
            .Doc("Java security provider for TLS.");

    public static readonly ConfigKey<string> SslKeymanagerAlgorithm =
        Theme.String("ssl.keymanager.algorithm", Medium, PerBroker).Default("SunX509")
            .NotNeeded("the system provides TLS, which refuses all but Java's built-in values")
            .Doc("Java key manager algorithm.");

    public static readonly ConfigKey<string> SslTrustmanagerAlgorithm =
        Theme.String("ssl.trustmanager.algorithm", Medium, PerBroker).Default("PKIX")
            .NotNeeded("the system provides TLS, which refuses all but Java's built-in values")
            .Doc("Java trust manager algorithm.");

    public static readonly ConfigKey<string?> SslSecureRandomImplementation =
        Theme.String("ssl.secure.random.implementation", Low, PerBroker).NotNeeded("the system provides randomness")
            .Doc("Java source of randomness for TLS.");
}
