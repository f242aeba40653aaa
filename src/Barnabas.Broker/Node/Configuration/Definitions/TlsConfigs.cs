using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.ConfigUpdateMode;
using static Barnabas.Broker.Configuration.Definitions.Declare;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>TLS of listeners and of connections between nodes.</summary>
internal static class TlsConfigs
{
    public static IReadOnlyList<ConfigDefinition> All { get; } =
    [
        String("ssl.client.auth", Medium, PerBroker).Default("none").OneOf("required", "requested", "none").ActedOn()
            .Doc("Whether clients must present a certificate, may present one, or are not asked for one."),
        List("ssl.enabled.protocols", Medium, PerBroker).Default("TLSv1.2,TLSv1.3").Distinct().ActedOn()
            .Doc("TLS versions offered."),
        String("ssl.protocol", Medium, PerBroker).Default("TLSv1.3").ActedOn()
            .Doc("Highest TLS version of connections to other nodes."),
        List("ssl.cipher.suites", Medium, PerBroker).Default("").Distinct().ActedOn()
            .Doc("Cipher suites offered; empty uses the system's default."),
        String("ssl.endpoint.identification.algorithm", Low, PerBroker).Default("https").ActedOn()
            .Doc("How a server's name is checked against its certificate."),
        String("ssl.keystore.type", Medium, PerBroker).Default("JKS").ActedOn()
            .Doc("Format of the key store: JKS, PKCS12 or PEM. The content decides."),
        String("ssl.keystore.location", Medium, PerBroker).ActedOn()
            .Doc("File with the node's key and certificates."),
        Password("ssl.keystore.password", Medium, PerBroker).ActedOn()
            .Doc("Password of the key store."),
        Password("ssl.keystore.key", Medium, PerBroker).ActedOn()
            .Doc("Private key as PEM text, instead of in a file."),
        Password("ssl.keystore.certificate.chain", Medium, PerBroker).ActedOn()
            .Doc("Certificates as PEM text, instead of in a file."),
        Password("ssl.key.password", Medium, PerBroker).ActedOn()
            .Doc("Password of the private key."),
        String("ssl.truststore.type", Medium, PerBroker).Default("JKS").ActedOn()
            .Doc("Format of the trust store: JKS, PKCS12 or PEM. The content decides."),
        String("ssl.truststore.location", Medium, PerBroker).ActedOn()
            .Doc("File with the trusted certificates."),
        Password("ssl.truststore.password", Medium, PerBroker).ActedOn()
            .Doc("Password of the trust store."),
        Password("ssl.truststore.certificates", Medium, PerBroker).ActedOn()
            .Doc("Trusted certificates as PEM text, instead of in a file."),
        String("ssl.principal.mapping.rules", Low).Default("DEFAULT").ActedOn()
            .Doc("Rules that map the distinguished name of a certificate to a short name."),
        Boolean("ssl.allow.dn.changes", Low).Default(false).ActedOn()
            .Doc("Accept a new key store with a different distinguished name."),
        Boolean("ssl.allow.san.changes", Low).Default(false).ActedOn()
            .Doc("Accept a new key store with different alternative names."),
        Class("ssl.engine.factory.class", Low, PerBroker).NotNeeded("the system provides TLS, which refuses all but Java's built-in values")
            .Doc("Class that creates TLS engines."),
        String("ssl.provider", Medium, PerBroker).NotNeeded("the system provides TLS, which refuses all but Java's built-in values")
            .Doc("Java security provider for TLS."),
        String("ssl.keymanager.algorithm", Medium, PerBroker).Default("SunX509")
            .NotNeeded("the system provides TLS, which refuses all but Java's built-in values")
            .Doc("Java key manager algorithm."),
        String("ssl.trustmanager.algorithm", Medium, PerBroker).Default("PKIX")
            .NotNeeded("the system provides TLS, which refuses all but Java's built-in values")
            .Doc("Java trust manager algorithm."),
        String("ssl.secure.random.implementation", Low, PerBroker).NotNeeded("the system provides randomness")
            .Doc("Java source of randomness for TLS."),
    ];
}
