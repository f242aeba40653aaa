using static Barnabas.Client.Configuration.Definitions.KeyForm;

namespace Barnabas.Client.Configuration.Definitions;

/// <summary>The TLS keys, which all clients share. Immutable.</summary>
internal static class TlsKeys
{
    public static ClientKey[] All { get; } =
    [
        .. new[]
        {
            Text("security.providers", null, "Providers of security algorithms."),
            List("ssl.cipher.suites", "", "The cipher suites to allow; by default those of the operating system."),
            List("ssl.enabled.protocols", "TLSv1.2,TLSv1.3", "The TLS versions to allow."),
            Text("ssl.endpoint.identification.algorithm", "https", "How the broker's host name is verified; empty turns that off."),
            Class("ssl.engine.factory.class", null, "Creates TLS engines."),
            Secret("ssl.key.password", "The password of the private key."),
            Text("ssl.keymanager.algorithm", "SunX509", "The key manager's algorithm."),
            Secret("ssl.keystore.certificate.chain", "The client's certificate chain, as PEM."),
            Secret("ssl.keystore.key", "The client's private key, as PEM."),
            Text("ssl.keystore.location", null, "The key store, with the client's key and certificates."),
            Secret("ssl.keystore.password", "The password of the key store."),
            Text("ssl.keystore.type", "JKS", "The format of the key store."),
            Text("ssl.protocol", "TLSv1.3", "The preferred TLS version."),
            Text("ssl.provider", null, "The TLS provider."),
            Text("ssl.secure.random.implementation", null, "The source of random numbers."),
            Text("ssl.trustmanager.algorithm", "PKIX", "The trust manager's algorithm."),
            Secret("ssl.truststore.certificates", "Trusted certificates, as PEM."),
            Text("ssl.truststore.location", null, "The trust store, with trusted certificates."),
            Secret("ssl.truststore.password", "The password of the trust store."),
            Text("ssl.truststore.type", "JKS", "The format of the trust store."),
        }.Select(static key => key.Refused()),
    ];
}
