using static Barnabas.Broker.Configuration.ConfigImportance;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>Connection to ZooKeeper, for clusters up to Kafka 3.9.</summary>
internal static class ZooKeeperConfigs
{
    public static readonly ThemeBuilder Theme = new("ZooKeeper");

    public static readonly ConfigKey<string?> ZooKeeperConnect =
        Theme.String("zookeeper.connect", High).WithZooKeeper()
            .Doc("ZooKeeper servers and root path. Without process.roles, it puts the broker in ZooKeeper mode.");

    public static readonly ConfigKey<int?> ZooKeeperConnectionTimeoutMs =
        Theme.Int("zookeeper.connection.timeout.ms", High).WithZooKeeper()
            .Doc("Time limit for connecting to ZooKeeper.");

    public static readonly ConfigKey<int> ZooKeeperSessionTimeoutMs =
        Theme.Int("zookeeper.session.timeout.ms", High).Default(18_000).WithZooKeeper()
            .Doc("Time without a heartbeat after which ZooKeeper ends the session.");

    public static readonly ConfigKey<int> ZooKeeperMaxInFlightRequests =
        Theme.Int("zookeeper.max.in.flight.requests", High).Default(10).AtLeast(1).Only39()
            .Doc("Unanswered requests to ZooKeeper before the client blocks.");

    public static readonly ConfigKey<bool> ZooKeeperSetAcl =
        Theme.Boolean("zookeeper.set.acl", High).Default(false).WithZooKeeper()
            .Doc("Protect data in ZooKeeper with ACLs.");

    public static readonly ConfigKey<string?> ZooKeeperClientCnxnSocket =
        Theme.String("zookeeper.clientCnxnSocket", Medium).WithZooKeeper()
            .Doc("Java socket class of the ZooKeeper client. Any is accepted; TLS needs none.");

    public static readonly ConfigKey<bool> ZooKeeperMetadataMigrationEnable =
        Theme.Boolean("zookeeper.metadata.migration.enable", High).Default(false).WithZooKeeper()
            .Doc("Migrate the cluster's metadata from ZooKeeper to a controller quorum.");

    public static readonly ConfigKey<int> ZooKeeperMetadataMigrationMinBatchSize =
        Theme.Int("zookeeper.metadata.migration.min.batch.size", Medium).Default(200).AtLeast(1).Internal().Only39()
            .Doc("Records per batch when metadata is migrated from ZooKeeper.");

    public static readonly ConfigKey<bool> ZooKeeperSslClientEnable =
        Theme.Boolean("zookeeper.ssl.client.enable", Medium).Default(false).WithZooKeeper()
            .Doc("Connect to ZooKeeper over TLS.");

    public static readonly ConfigKey<string> ZooKeeperSslProtocol =
        Theme.String("zookeeper.ssl.protocol", Low).Default("TLSv1.2").WithZooKeeper()
            .Doc("Preferred TLS version.");

    public static readonly ConfigKey<IReadOnlyList<string>?> ZooKeeperSslEnabledProtocols =
        Theme.List("zookeeper.ssl.enabled.protocols", Low).WithZooKeeper()
            .Doc("TLS versions offered.");

    public static readonly ConfigKey<IReadOnlyList<string>?> ZooKeeperSslCipherSuites =
        Theme.List("zookeeper.ssl.cipher.suites", Low).WithZooKeeper()
            .Doc("Cipher suites offered.");

    public static readonly ConfigKey<string> ZooKeeperSslEndpointIdentificationAlgorithm =
        Theme.String("zookeeper.ssl.endpoint.identification.algorithm", Low).Default("HTTPS").WithZooKeeper()
            .Doc("How the server's name is checked against its certificate.");

    public static readonly ConfigKey<string?> ZooKeeperSslKeystoreType =
        Theme.String("zookeeper.ssl.keystore.type", Medium).WithZooKeeper()
            .Doc("Format of the key store.");

    public static readonly ConfigKey<string?> ZooKeeperSslKeystoreLocation =
        Theme.String("zookeeper.ssl.keystore.location", Medium).WithZooKeeper()
            .Doc("File with the client's key.");

    public static readonly ConfigKey<string?> ZooKeeperSslKeystorePassword =
        Theme.Password("zookeeper.ssl.keystore.password", Medium).WithZooKeeper()
            .Doc("Password of the key store.");

    public static readonly ConfigKey<string?> ZooKeeperSslTruststoreType =
        Theme.String("zookeeper.ssl.truststore.type", Medium).WithZooKeeper()
            .Doc("Format of the trust store.");

    public static readonly ConfigKey<string?> ZooKeeperSslTruststoreLocation =
        Theme.String("zookeeper.ssl.truststore.location", Medium).WithZooKeeper()
            .Doc("File with the trusted certificates.");

    public static readonly ConfigKey<string?> ZooKeeperSslTruststorePassword =
        Theme.Password("zookeeper.ssl.truststore.password", Medium).WithZooKeeper()
            .Doc("Password of the trust store.");

    public static readonly ConfigKey<bool> ZooKeeperSslCrlEnable =
        Theme.Boolean("zookeeper.ssl.crl.enable", Low).Default(false).WithZooKeeper()
            .Doc("Check certificate revocation lists.");

    public static readonly ConfigKey<bool> ZooKeeperSslOcspEnable =
        Theme.Boolean("zookeeper.ssl.ocsp.enable", Low).Default(false).WithZooKeeper()
            .Doc("Check certificate revocation online (OCSP).");

    public static readonly ConfigKey<string> ZooKeeperListener =
        Theme.String("barnabas.zookeeper.listener", Low).Default("").Internal().ActedOn()
            .Doc("Where ZooKeeper's clients can read brokers and topics, without logging in: host:port. Empty for nowhere.");
}
