namespace Barnabas.Cli;

/// <summary>
/// The Java classes that people's scripts start with <c>kafka-run-class.sh</c>, from Kafka 2.0 to 4.4, as commands of this executable. A class that moved to another
/// package has the same name there. Stateless.
/// </summary>
internal static class KafkaClasses
{
    private static readonly string[] Packages = ["kafka.", "org.apache.kafka.", "org.apache.zookeeper."];

    /// <summary>The command line that does what the class does.</summary>
    /// <param name="arguments">The name of the class, and its arguments.</param>
    /// <param name="problem">The reason if there is no such command.</param>
    public static string[]? CommandLine(IReadOnlyList<string> arguments, out string problem)
    {
        problem = "Which class? For example: kafka-run-class.sh kafka.tools.GetOffsetShell --bootstrap-server localhost:9092";
        if (arguments.Count == 0)
        {
            return null;
        }

        string name = arguments[0];
        string? script = Packages.Any(package => name.StartsWith(package, StringComparison.Ordinal)) ? ScriptOf(name[(name.LastIndexOf('.') + 1)..]) : null;
        if (script == "server-start")
        {
            return ["server", "start", .. arguments.Skip(1)];
        }

        if (script is "zookeeper-server-start" or "zookeeper-shell")
        {
            return ["zookeeper", script.Split('-')[^1], .. arguments.Skip(1)];
        }

        if (script is not null && CommandCatalog.Find(script) is not null)
        {
            // Until 4.0, Kafka's tools took the brokers' addresses in this flag. In log-dirs it takes broker ids.
            return [script, .. arguments.Skip(1).Select(argument => argument == "--broker-list" && script != "log-dirs" ? "--bootstrap-server" : argument)];
        }

        problem = script is null
            ? $"{name} is not a class that Barnabas provides; 'barnabas --help' lists what it can do."
            : $"{name} is Apache Kafka's {script}, which Barnabas does not have; 'barnabas --help' lists what it can do.";
        return null;
    }

    /// <summary>The name of Apache's script for a class, without <c>kafka-</c> and <c>.sh</c>; null for an unknown class.</summary>
    private static string? ScriptOf(string name) => name switch
    {
        "Kafka" => "server-start",
        "AclCommand" => "acls",
        "BrokerApiVersionsCommand" => "broker-api-versions",
        "ClientMetricsCommand" => "client-metrics",
        "ClusterTool" => "cluster",
        "ConfigCommand" => "configs",
        "ConnectDistributed" => "connect-distributed",
        "ConnectPluginPath" => "connect-plugin-path",
        "ConnectStandalone" => "connect-standalone",
        "ConsoleConsumer" => "console-consumer",
        "ConsoleProducer" => "console-producer",
        "ConsoleShareConsumer" => "console-share-consumer",
        "ConsumerGroupCommand" => "consumer-groups",
        "ConsumerPerformance" => "consumer-perf-test",
        "DelegationTokenCommand" => "delegation-tokens",
        "DeleteRecordsCommand" => "delete-records",
        "DumpLogSegments" => "dump-log",
        "EndToEndLatency" => "e2e-latency",
        "FeatureCommand" => "features",
        "GetOffsetShell" => "get-offsets",
        "GroupsCommand" => "groups",
        "JmxTool" => "jmx",
        "LeaderElectionCommand" => "leader-election",
        "LogDirsCommand" => "log-dirs",
        "MetadataQuorumCommand" => "metadata-quorum",
        "MetadataShell" => "metadata-shell",
        "MirrorMaker" => "mirror-maker",
        "PreferredReplicaLeaderElectionCommand" => "preferred-replica-election",
        "ProducerPerformance" => "producer-perf-test",
        "QuorumPeerMain" => "zookeeper-server-start",
        "ReassignPartitionsCommand" => "reassign-partitions",
        "ReplayLogProducer" => "replay-log-producer",
        "ReplicaVerificationTool" => "replica-verification",
        "ShareConsumerPerformance" => "share-consumer-perf-test",
        "ShareGroupCommand" => "share-groups",
        "SimpleConsumerShell" => "simple-consumer-shell",
        "StorageTool" => "storage",
        "StreamsGroupCommand" => "streams-groups",
        "StreamsResetter" => "streams-application-reset",
        "TopicCommand" => "topics",
        "TransactionsCommand" => "transactions",
        "VerifiableConsumer" => "verifiable-consumer",
        "VerifiableProducer" => "verifiable-producer",
        "VerifiableShareConsumer" => "verifiable-share-consumer",
        "ZkSecurityMigrator" => "zookeeper-security-migration",
        "ZooKeeperMain" or "ZooKeeperMainWithTlsSupportForKafka" => "zookeeper-shell",
        _ => null,
    };
}
