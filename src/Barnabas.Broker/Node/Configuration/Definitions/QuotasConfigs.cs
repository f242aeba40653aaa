using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.ConfigUpdateMode;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>Windows for measuring quota rates, and the quota callback.</summary>
internal static class QuotasConfigs
{
    public static readonly ThemeBuilder Theme = new("Quotas");

    public static readonly ConfigKey<int> QuotaWindowNum =
        Theme.Int("quota.window.num", Low).Default(11).AtLeast(1).ActedOn()
            .Doc("Samples kept for client quotas.");

    public static readonly ConfigKey<int> QuotaWindowSizeSeconds =
        Theme.Int("quota.window.size.seconds", Low).Default(1).AtLeast(1).ActedOn()
            .Doc("Length of a sample for client quotas.");

    public static readonly ConfigKey<int> ReplicationQuotaWindowNum =
        Theme.Int("replication.quota.window.num", Low).Default(11).AtLeast(1).ActedOn()
            .Doc("Samples kept for replication quotas.");

    public static readonly ConfigKey<int> ReplicationQuotaWindowSizeSeconds =
        Theme.Int("replication.quota.window.size.seconds", Low).Default(1).AtLeast(1).ActedOn()
            .Doc("Length of a sample for replication quotas.");

    public static readonly ConfigKey<int> AlterLogDirsReplicationQuotaWindowNum =
        Theme.Int("alter.log.dirs.replication.quota.window.num", Low).Default(11).AtLeast(1).ActedOn()
            .Doc("Samples kept for quotas on moving replicas between directories.");

    public static readonly ConfigKey<int> AlterLogDirsReplicationQuotaWindowSizeSeconds =
        Theme.Int("alter.log.dirs.replication.quota.window.size.seconds", Low).Default(1).AtLeast(1).ActedOn()
            .Doc("Length of a sample for quotas on moving replicas between directories.");

    public static readonly ConfigKey<long> LeaderReplicationThrottledRate =
        Theme.Long("leader.replication.throttled.rate", Medium, ClusterWide).Default(long.MaxValue).AtLeast(0)
            .Internal().ActedOn()
            .Doc("Bytes per second that a broker sends to followers of the topics' leader.replication.throttled.replicas.");

    public static readonly ConfigKey<long> FollowerReplicationThrottledRate =
        Theme.Long("follower.replication.throttled.rate", Medium, ClusterWide).Default(long.MaxValue).AtLeast(0)
            .Internal().ActedOn()
            .Doc("Bytes per second that a broker fetches for the topics' follower.replication.throttled.replicas.");

    public static readonly ConfigKey<long> ReplicaAlterLogDirsIoMaxBytesPerSecond =
        Theme.Long("replica.alter.log.dirs.io.max.bytes.per.second", Medium, ClusterWide).Default(long.MaxValue)
            .AtLeast(0).Internal().ActedOn()
            .Doc("Bytes per second that a broker moves between its log directories.");

    public static readonly ConfigKey<int> ControllerQuotaWindowNum =
        Theme.Int("controller.quota.window.num", Low).Default(11).AtLeast(1).ActedOn()
            .Doc("Samples kept for controller mutation quotas.");

    public static readonly ConfigKey<int> ControllerQuotaWindowSizeSeconds =
        Theme.Int("controller.quota.window.size.seconds", Low).Default(1).AtLeast(1).ActedOn()
            .Doc("Length of a sample for controller mutation quotas.");

    public static readonly ConfigKey<string?> ClientQuotaCallbackClass =
        Theme.Class("client.quota.callback.class", Low).ActedOn()
            .Doc("Java class that computes client quotas. A node does not start with one.");
}
