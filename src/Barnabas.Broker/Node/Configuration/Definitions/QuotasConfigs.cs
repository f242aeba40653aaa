using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.ConfigUpdateMode;
using static Barnabas.Broker.Configuration.Definitions.Declare;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>Windows for measuring quota rates, and the quota callback.</summary>
internal static class QuotasConfigs
{
    public static IReadOnlyList<ConfigDefinition> All { get; } =
    [
        Int("quota.window.num", Low).Default(11).AtLeast(1).ActedOn()
            .Doc("Samples kept for client quotas."),
        Int("quota.window.size.seconds", Low).Default(1).AtLeast(1).ActedOn()
            .Doc("Length of a sample for client quotas."),
        Int("replication.quota.window.num", Low).Default(11).AtLeast(1).ActedOn()
            .Doc("Samples kept for replication quotas."),
        Int("replication.quota.window.size.seconds", Low).Default(1).AtLeast(1).ActedOn()
            .Doc("Length of a sample for replication quotas."),
        Int("alter.log.dirs.replication.quota.window.num", Low).Default(11).AtLeast(1).ActedOn()
            .Doc("Samples kept for quotas on moving replicas between directories."),
        Int("alter.log.dirs.replication.quota.window.size.seconds", Low).Default(1).AtLeast(1).ActedOn()
            .Doc("Length of a sample for quotas on moving replicas between directories."),
        Long("leader.replication.throttled.rate", Medium, ClusterWide).Default(long.MaxValue).AtLeast(0).Internal().ActedOn()
            .Doc("Bytes per second that a broker sends to followers of the topics' leader.replication.throttled.replicas."),
        Long("follower.replication.throttled.rate", Medium, ClusterWide).Default(long.MaxValue).AtLeast(0).Internal().ActedOn()
            .Doc("Bytes per second that a broker fetches for the topics' follower.replication.throttled.replicas."),
        Long("replica.alter.log.dirs.io.max.bytes.per.second", Medium, ClusterWide).Default(long.MaxValue).AtLeast(0).Internal().ActedOn()
            .Doc("Bytes per second that a broker moves between its log directories."),
        Int("controller.quota.window.num", Low).Default(11).AtLeast(1).ActedOn()
            .Doc("Samples kept for controller mutation quotas."),
        Int("controller.quota.window.size.seconds", Low).Default(1).AtLeast(1).ActedOn()
            .Doc("Length of a sample for controller mutation quotas."),
        Class("client.quota.callback.class", Low).ActedOn()
            .Doc("Java class that computes client quotas. A node does not start with one."),
    ];
}
