using static Barnabas.Client.Configuration.Definitions.KeyForm;

namespace Barnabas.Client.Configuration.Definitions;

/// <summary>The TLS keys, which all clients share. Immutable.</summary>
internal static class TlsKeys
{
    public static ClientKey[] All { get; } =
    [
        Text("security.providers", null, "Providers of security algorithms.").Refused(),
        List("ssl.cipher.suites", "", "The cipher suites to allow; by default those of the operating system.").ActedOn(),
        List("ssl.enabled.protocols", "TLSv1.2,TLSv1.3", "The TLS versions to allow.").ActedOn(),
        Text("ssl.endpoint.identification.algorithm", "https", "How the broker's host name is verified; empty turns that off.").ActedOn(),
        Class("ssl.engine.factory.class", null, "Creates TLS engines.").Refused(),
        Secret("ssl.key.password", "The password of the private key.").ActedOn(),
        Text("ssl.keymanager.algorithm", "SunX509", "The key manager's algorithm."),
        Secret("ssl.keystore.certificate.chain", "The client's certificate chain, as PEM.").ActedOn(),
        Secret("ssl.keystore.key", "The client's private key, as PEM.").ActedOn(),
        Text("ssl.keystore.location", null, "The key store, with the client's key and certificates.").ActedOn(),
        Secret("ssl.keystore.password", "The password of the key store.").ActedOn(),
        Text("ssl.keystore.type", "JKS", "JKS, PKCS12 or PEM; the content decides.").ActedOn(),
        Text("ssl.protocol", "TLSv1.3", "The highest TLS version.").ActedOn(),
        Text("ssl.provider", null, "The TLS provider."),
        Text("ssl.secure.random.implementation", null, "The source of random numbers."),
        Text("ssl.trustmanager.algorithm", "PKIX", "The trust manager's algorithm."),
        Secret("ssl.truststore.certificates", "Trusted certificates, as PEM.").ActedOn(),
        Text("ssl.truststore.location", null, "The trust store, with trusted certificates.").ActedOn(),
        Secret("ssl.truststore.password", "The password of the trust store.").ActedOn(),
        Text("ssl.truststore.type", "JKS", "JKS, PKCS12 or PEM; the content decides.").ActedOn(),
    ];

    /// <summary>The librdkafka keys that have no equivalent in Kafka's clients.</summary>
    public static ClientKey[] OfLibrdkafka { get; } =
    [
        Flag("enable.ssl.certificate.verification", true, "Whether the certificates of brokers are checked (librdkafka).").ActedOn(),
        Text("ssl.ca.location", null, "A PEM file with trusted certificates, or a directory of them (librdkafka).").ActedOn(),
        Text("ssl.certificate.location", null, "A PEM file with the client's certificate chain (librdkafka).").ActedOn(),
        Text("ssl.key.location", null, "A PEM file with the client's private key (librdkafka).").ActedOn(),
    ];
}
