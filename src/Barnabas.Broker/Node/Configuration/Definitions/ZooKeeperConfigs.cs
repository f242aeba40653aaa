using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.Definitions.Declare;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>Connection to ZooKeeper, for clusters up to Kafka 3.9.</summary>
internal static class ZooKeeperConfigs
{
    public static IReadOnlyList<ConfigDefinition> All { get; } =
    [
        String("zookeeper.connect", High).WithZooKeeper()
            .Doc("ZooKeeper servers and root path. Without process.roles, it puts the broker in ZooKeeper mode."),
        Int("zookeeper.connection.timeout.ms", High).WithZooKeeper()
            .Doc("Time limit for connecting to ZooKeeper."),
        Int("zookeeper.session.timeout.ms", High).Default(18_000).WithZooKeeper()
            .Doc("Time without a heartbeat after which ZooKeeper ends the session."),
        Int("zookeeper.max.in.flight.requests", High).Default(10).AtLeast(1).Only39()
            .Doc("Unanswered requests to ZooKeeper before the client blocks."),
        Boolean("zookeeper.set.acl", High).Default(false).WithZooKeeper()
            .Doc("Protect data in ZooKeeper with ACLs."),
        String("zookeeper.clientCnxnSocket", Medium).WithZooKeeper()
            .Doc("Java socket class of the ZooKeeper client. Any is accepted; TLS needs none."),
        Boolean("zookeeper.metadata.migration.enable", High).Default(false).WithZooKeeper()
            .Doc("Migrate the cluster's metadata from ZooKeeper to a controller quorum."),
        Int("zookeeper.metadata.migration.min.batch.size", Medium).Default(200).AtLeast(1).Internal().Only39()
            .Doc("Records per batch when metadata is migrated from ZooKeeper."),
        Boolean("zookeeper.ssl.client.enable", Medium).Default(false).WithZooKeeper()
            .Doc("Connect to ZooKeeper over TLS."),
        String("zookeeper.ssl.protocol", Low).Default("TLSv1.2").WithZooKeeper()
            .Doc("Preferred TLS version."),
        List("zookeeper.ssl.enabled.protocols", Low).WithZooKeeper()
            .Doc("TLS versions offered."),
        List("zookeeper.ssl.cipher.suites", Low).WithZooKeeper()
            .Doc("Cipher suites offered."),
        String("zookeeper.ssl.endpoint.identification.algorithm", Low).Default("HTTPS").WithZooKeeper()
            .Doc("How the server's name is checked against its certificate."),
        String("zookeeper.ssl.keystore.type", Medium).WithZooKeeper()
            .Doc("Format of the key store."),
        String("zookeeper.ssl.keystore.location", Medium).WithZooKeeper()
            .Doc("File with the client's key."),
        Password("zookeeper.ssl.keystore.password", Medium).WithZooKeeper()
            .Doc("Password of the key store."),
        String("zookeeper.ssl.truststore.type", Medium).WithZooKeeper()
            .Doc("Format of the trust store."),
        String("zookeeper.ssl.truststore.location", Medium).WithZooKeeper()
            .Doc("File with the trusted certificates."),
        Password("zookeeper.ssl.truststore.password", Medium).WithZooKeeper()
            .Doc("Password of the trust store."),
        Boolean("zookeeper.ssl.crl.enable", Low).Default(false).WithZooKeeper()
            .Doc("Check certificate revocation lists."),
        Boolean("zookeeper.ssl.ocsp.enable", Low).Default(false).WithZooKeeper()
            .Doc("Check certificate revocation online (OCSP)."),
        String("barnabas.zookeeper.listener", Low).Default("").Internal().ActedOn()
            .Doc("Where ZooKeeper's clients can read brokers and topics, without logging in: host:port. Empty for nowhere."),
    ];
}
