using Barnabas.Broker.Configuration.Constraints;
using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.ConfigUpdateMode;
using static Barnabas.Broker.Configuration.Definitions.Declare;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>The node's identity and roles in the cluster, and how it starts and stops.</summary>
internal static class ServerConfigs
{
    public static IReadOnlyList<ConfigDefinition> All { get; } =
    [
        List("process.roles", High).DistinctNonEmpty("broker", "controller").Required().ActedOn()
            .Doc("Roles of this node: broker, controller, or both. If it is not set, a single node has both."),
        Int("node.id", High).AtLeast(0).Required().ActedOn()
            .Doc("Id of this node, unique in the cluster."),
        Int("broker.id", High).Default(-1).ActedOn()
            .Doc("Older name of node.id."),
        Boolean("broker.id.generation.enable", Medium).Default(true).WithZooKeeper()
            .Doc("Let ZooKeeper assign broker ids."),
        Int("reserved.broker.max.id", Medium).Default(1000).AtLeast(0).WithZooKeeper()
            .Doc("Largest id that may be set as broker.id; generated ids start above it."),
        String("broker.rack", Medium).ActedOn()
            .Doc("Rack or zone of this broker, for spreading replicas and for fetching from a nearby one."),
        Int("background.threads", High, ClusterWide).Default(10).AtLeast(1).ActedOn()
            .Doc("Most threads that flush closed segments and write appended data to disk early."),
        Int("num.io.threads", High, ClusterWide).Default(8).AtLeast(1).ActedOn()
            .Doc("Most threads for requests that have to wait for a disk or compute for long."),
        Int("request.timeout.ms", High).Default(30_000).ActedOn()
            .Doc("Longest wait for a response from another node."),
        Boolean("delete.topic.enable", High).Default(true).ActedOn()
            .Doc("Allow topics to be deleted."),
        Boolean("auto.create.topics.enable", High).Default(true).ActedOn()
            .Doc("Create an unknown topic when a client requests it by name."),
        Int("num.partitions", Medium).Default(1).AtLeast(1).ActedOn()
            .Doc("Number of partitions of a new topic that does not specify it."),
        Int("default.replication.factor", Medium).Default(1).ActedOn()
            .Doc("Replication factor of a new topic that does not specify it."),
        Int("max.request.partition.size.limit", Medium).Default(2000).AtLeast(1).ActedOn()
            .Doc("Most partitions in one response to DescribeTopicPartitions."),
        Class("create.topic.policy.class.name", Low).ActedOn()
            .Doc("Java class that may refuse to create a topic. A node does not start with one."),
        Class("alter.config.policy.class.name", Low).ActedOn()
            .Doc("Java class that may refuse configuration changes. A node does not start with one."),
        Boolean("alter.config.policy.kraft.compatibility.enable", Low).Default(false).Only39()
            .Doc("Pass only the changed keys to the policy class, as ZooKeeper mode did."),
        List("config.providers", Low, ClusterWide).Default("").Distinct().ActedOn()
            .Doc("Names of providers that resolve ${provider:path:key} references."),
        Boolean("controlled.shutdown.enable", Medium).Default(true).ActedOn()
            .Doc("Hand over leadership before the broker stops."),
        Int("controlled.shutdown.max.retries", Medium).Default(3).Only39()
            .Doc("Attempts at a controlled shutdown before the broker stops anyway."),
        Long("controlled.shutdown.retry.backoff.ms", Medium).Default(5000).Only39()
            .Doc("Back-off between attempts at a controlled shutdown."),
        Long("server.max.startup.time.ms", Medium).Default(long.MaxValue).AtLeast(0).Internal().ActedOn()
            .Doc("Give up if the start takes longer than this."),
        Int("broker.heartbeat.interval.ms", Medium).Default(2000).ActedOn()
            .Doc("Interval between a broker's heartbeats to the controller. Unless it is set, Barnabas uses 500."),
        Int("broker.session.timeout.ms", Medium).Default(9000).ActedOn()
            .Doc("Time without a heartbeat after which the controller fences a broker."),
        Int("initial.broker.registration.timeout.ms", Medium).Default(60_000).ActedOn()
            .Doc("Longest wait for the broker's first registration with the controller."),
        Boolean("unstable.api.versions.enable", High).Default(false).Internal().NotNeeded("only final versions exist")
            .Doc("Offer API versions that are not final yet."),
        Boolean("unstable.feature.versions.enable", High).Default(false).Internal().NotNeeded("only final versions exist")
            .Doc("Allow feature levels that are not final yet."),
        String("inter.broker.protocol.version", Medium).Default("3.9-IV0").Must(new ReleaseConstraint(MetadataVersions.Names)).WithZooKeeper()
            .Doc("Protocol version between brokers in ZooKeeper mode."),
    ];
}
