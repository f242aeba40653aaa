using Barnabas.Broker.Configuration.Constraints;
using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.ConfigUpdateMode;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>The node's identity and roles in the cluster, and how it starts and stops.</summary>
internal static class ServerConfigs
{
    public static readonly ThemeBuilder Theme = new("Server");

    public static readonly ConfigKey<IReadOnlyList<string>?> ProcessRoles =
        Theme.List("process.roles", High).DistinctNonEmpty("broker", "controller").Required().ActedOn()
            .Doc("Roles of this node: broker, controller, or both. If it is not set, a single node has both.");

    public static readonly ConfigKey<int?> NodeId =
        Theme.Int("node.id", High).AtLeast(0).Required().ActedOn()
            .Doc("Id of this node, unique in the cluster.");

    public static readonly ConfigKey<int> BrokerId =
        Theme.Int("broker.id", High).Default(-1).ActedOn()
            .Doc("Older name of node.id.");

    public static readonly ConfigKey<bool> BrokerIdGenerationEnable =
        Theme.Boolean("broker.id.generation.enable", Medium).Default(true).WithZooKeeper()
            .Doc("Let ZooKeeper assign broker ids.");

    public static readonly ConfigKey<int> ReservedBrokerMaxId =
        Theme.Int("reserved.broker.max.id", Medium).Default(1000).AtLeast(0).WithZooKeeper()
            .Doc("Largest id that may be set as broker.id; generated ids start above it.");

    public static readonly ConfigKey<string?> BrokerRack =
        Theme.String("broker.rack", Medium).ActedOn()
            .Doc("Rack or zone of this broker, for spreading replicas and for fetching from a nearby one.");

    public static readonly ConfigKey<int> BackgroundThreads =
        Theme.Int("background.threads", High, ClusterWide).Default(10).AtLeast(1).ActedOn()
            .Doc("Most threads that flush closed segments and write appended data to disk early.");

    public static readonly ConfigKey<int> NumIoThreads =
        Theme.Int("num.io.threads", High, ClusterWide).Default(8).AtLeast(1).ActedOn()
            .Doc("Most threads for requests that have to wait for a disk or compute for long.");

    public static readonly ConfigKey<int> RequestTimeoutMs =
        Theme.Int("request.timeout.ms", High).Default(30_000).ActedOn()
            .Doc("Longest wait for a response from another node.");

    public static readonly ConfigKey<bool> DeleteTopicEnable =
        Theme.Boolean("delete.topic.enable", High).Default(true).ActedOn()
            .Doc("Allow topics to be deleted.");

    public static readonly ConfigKey<bool> AutoCreateTopicsEnable =
        Theme.Boolean("auto.create.topics.enable", High).Default(true).ActedOn()
            .Doc("Create an unknown topic when a client requests it by name.");

    public static readonly ConfigKey<int> NumPartitions =
        Theme.Int("num.partitions", Medium).Default(1).AtLeast(1).ActedOn()
            .Doc("Number of partitions of a new topic that does not specify it.");

    public static readonly ConfigKey<int> DefaultReplicationFactor =
        Theme.Int("default.replication.factor", Medium).Default(1).ActedOn()
            .Doc("Replication factor of a new topic that does not specify it; unless set, one replica for each broker, up to three.");

    public static readonly ConfigKey<int> MaxRequestPartitionSizeLimit =
        Theme.Int("max.request.partition.size.limit", Medium).Default(2000).AtLeast(1).ActedOn()
            .Doc("Most partitions in one response to DescribeTopicPartitions.");

    public static readonly ConfigKey<string?> TopicRule =
        Theme.String(Barnabas.Metadata.Rules.TopicRule.Family, Medium, ClusterWide).Internal().ActedOn()
            .Doc("With a dot and a name appended: a rule for topics. Set it only for the whole running cluster, with barnabas rules.");

    public static readonly ConfigKey<string?> CreateTopicPolicyClassName =
        Theme.Class("create.topic.policy.class.name", Low).ActedOn()
            .Doc("Java class that may refuse to create a topic. A node does not start with one.");

    public static readonly ConfigKey<string?> AlterConfigPolicyClassName =
        Theme.Class("alter.config.policy.class.name", Low).ActedOn()
            .Doc("Java class that may refuse configuration changes. A node does not start with one.");

    public static readonly ConfigKey<bool> AlterConfigPolicyKraftCompatibilityEnable =
        Theme.Boolean("alter.config.policy.kraft.compatibility.enable", Low).Default(false).Only39()
            .Doc("Pass only the changed keys to the policy class, as ZooKeeper mode did.");

    public static readonly ConfigKey<IReadOnlyList<string>> ConfigProviders =
        Theme.List("config.providers", Low, ClusterWide).Default("").Distinct().ActedOn()
            .Doc("Names of providers that resolve ${provider:path:key} references.");

    public static readonly ConfigKey<bool> ControlledShutdownEnable =
        Theme.Boolean("controlled.shutdown.enable", Medium).Default(true).ActedOn()
            .Doc("Hand over leadership before the broker stops.");

    public static readonly ConfigKey<int> ControlledShutdownMaxRetries =
        Theme.Int("controlled.shutdown.max.retries", Medium).Default(3).Only39()
            .Doc("Attempts at a controlled shutdown before the broker stops anyway.");

    public static readonly ConfigKey<long> ControlledShutdownRetryBackoffMs =
        Theme.Long("controlled.shutdown.retry.backoff.ms", Medium).Default(5000).Only39()
            .Doc("Back-off between attempts at a controlled shutdown.");

    public static readonly ConfigKey<long> ServerMaxStartupTimeMs =
        Theme.Long("server.max.startup.time.ms", Medium).Default(long.MaxValue).AtLeast(0).Internal().ActedOn()
            .Doc("Give up if the start takes longer than this.");

    public static readonly ConfigKey<int> BrokerHeartbeatIntervalMs =
        Theme.Int("broker.heartbeat.interval.ms", Medium).Default(2000).ActedOn()
            .Doc("Interval between a broker's heartbeats to the controller. Unless it is set, Barnabas uses 500.");

    public static readonly ConfigKey<int> BrokerSessionTimeoutMs =
        Theme.Int("broker.session.timeout.ms", Medium).Default(9000).ActedOn()
            .Doc("Time without a heartbeat after which the controller fences a broker.");

    public static readonly ConfigKey<int> InitialBrokerRegistrationTimeoutMs =
        Theme.Int("initial.broker.registration.timeout.ms", Medium).Default(60_000).ActedOn()
            .Doc("Longest wait for the broker's first registration with the controller.");

    public static readonly ConfigKey<bool> UnstableApiVersionsEnable =
        Theme.Boolean("unstable.api.versions.enable", High).Default(false).Internal()
            .NotNeeded("only final versions exist")
            .Doc("Offer API versions that are not final yet.");

    public static readonly ConfigKey<bool> UnstableFeatureVersionsEnable =
        Theme.Boolean("unstable.feature.versions.enable", High).Default(false).Internal()
            .NotNeeded("only final versions exist")
            .Doc("Allow feature levels that are not final yet.");

    public static readonly ConfigKey<string> InterBrokerProtocolVersion =
        Theme.String("inter.broker.protocol.version", Medium).Default("3.9-IV0")
            .Must(new ReleaseConstraint(MetadataVersions.Names)).WithZooKeeper()
            .Doc("Protocol version between brokers in ZooKeeper mode.");
}
