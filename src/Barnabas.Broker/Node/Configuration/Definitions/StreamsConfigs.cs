using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.ConfigUpdateMode;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>Streams groups.</summary>
internal static class StreamsConfigs
{
    public static readonly ThemeBuilder Theme = new("Streams groups");

    public static readonly ConfigKey<int> GroupStreamsAssignmentIntervalMs =
        Theme.Int("group.streams.assignment.interval.ms", Medium, ClusterWide).Default(1000).AtLeast(0).ActedOn()
            .Doc("Shortest time between two assignments of a streams group.");

    public static readonly ConfigKey<int> GroupStreamsMinAssignmentIntervalMs =
        Theme.Int("group.streams.min.assignment.interval.ms", Medium).Default(0).AtLeast(0).ActedOn()
            .Doc("Smallest streams.assignment.interval.ms that a group may set.");

    public static readonly ConfigKey<int> GroupStreamsMaxAssignmentIntervalMs =
        Theme.Int("group.streams.max.assignment.interval.ms", Medium).Default(15_000).AtLeast(0).ActedOn()
            .Doc("Largest streams.assignment.interval.ms that a group may set.");

    public static readonly ConfigKey<int> GroupStreamsHeartbeatIntervalMs =
        Theme.Int("group.streams.heartbeat.interval.ms", Medium).Default(5000).AtLeast(1).ActedOn()
            .Doc("Heartbeat interval given to members of streams groups.");

    public static readonly ConfigKey<int> GroupStreamsMinHeartbeatIntervalMs =
        Theme.Int("group.streams.min.heartbeat.interval.ms", Medium).Default(5000).AtLeast(1).ActedOn()
            .Doc("Smallest streams.heartbeat.interval.ms that a group may set.");

    public static readonly ConfigKey<int> GroupStreamsMaxHeartbeatIntervalMs =
        Theme.Int("group.streams.max.heartbeat.interval.ms", Medium).Default(15_000).AtLeast(1).ActedOn()
            .Doc("Largest streams.heartbeat.interval.ms that a group may set.");

    public static readonly ConfigKey<int> GroupStreamsSessionTimeoutMs =
        Theme.Int("group.streams.session.timeout.ms", Medium).Default(45_000).AtLeast(1).ActedOn()
            .Doc("Time without a heartbeat after which a member of a streams group is removed.");

    public static readonly ConfigKey<int> GroupStreamsMinSessionTimeoutMs =
        Theme.Int("group.streams.min.session.timeout.ms", Medium).Default(45_000).AtLeast(1).ActedOn()
            .Doc("Smallest streams.session.timeout.ms that a group may set.");

    public static readonly ConfigKey<int> GroupStreamsMaxSessionTimeoutMs =
        Theme.Int("group.streams.max.session.timeout.ms", Medium).Default(60_000).AtLeast(1).ActedOn()
            .Doc("Largest streams.session.timeout.ms that a group may set.");

    public static readonly ConfigKey<int> GroupStreamsInitialRebalanceDelayMs =
        Theme.Int("group.streams.initial.rebalance.delay.ms", Medium).Default(3000).AtLeast(0).ActedOn()
            .Doc("How long a streams group waits for more members before its first assignment.");

    public static readonly ConfigKey<int> GroupStreamsNumStandbyReplicas =
        Theme.Int("group.streams.num.standby.replicas", Medium).Default(0).AtLeast(0).ActedOn()
            .Doc("Standby copies of each stateful task.");

    public static readonly ConfigKey<int> GroupStreamsMaxStandbyReplicas =
        Theme.Int("group.streams.max.standby.replicas", Medium).Default(2).AtLeast(0).ActedOn()
            .Doc("Largest streams.num.standby.replicas that a group may set.");

    public static readonly ConfigKey<int> GroupStreamsMaxSize =
        Theme.Int("group.streams.max.size", Medium).Default(int.MaxValue).AtLeast(1).ActedOn()
            .Doc("Largest number of members in a streams group.");

    public static readonly ConfigKey<long> GroupStreamsAcceptableRecoveryLag =
        Theme.Long("group.streams.acceptable.recovery.lag", Medium).Default(10_000).AtLeast(0).Internal().ActedOn()
            .Doc("Lag, in records, up to which a copy of a task counts as caught up.");

    public static readonly ConfigKey<bool> GroupStreamsAssignorOffloadEnable =
        Theme.Boolean("group.streams.assignor.offload.enable", Medium, ClusterWide).Default(true).Internal()
            .Doc("Compute the assignments of streams groups on a background thread.");

    public static readonly ConfigKey<IReadOnlyList<string>> GroupStreamsAssignors =
        Theme.List("group.streams.assignors", Medium).Default("sticky").DistinctNonEmpty()
            .Doc("Server-side assignors of streams groups; the first is the default.");

    public static readonly ConfigKey<int> GroupStreamsMaxWarmupReplicas =
        Theme.Int("group.streams.max.warmup.replicas", Medium).Default(20).AtLeast(0).Internal()
            .Doc("Largest streams.num.warmup.replicas that a group may set.");

    public static readonly ConfigKey<int> GroupStreamsMinTaskOffsetIntervalMs =
        Theme.Int("group.streams.min.task.offset.interval.ms", Medium).Default(15_000).AtLeast(1).Internal().ActedOn()
            .Doc("Smallest streams.task.offset.interval.ms that a group may set.");

    public static readonly ConfigKey<int> GroupStreamsNumWarmupReplicas =
        Theme.Int("group.streams.num.warmup.replicas", Medium).Default(2).AtLeast(0).Internal()
            .Doc("Most copies of tasks that warm up at a time.");

    public static readonly ConfigKey<IReadOnlyList<string>> GroupStreamsRackAwareAssignmentTags =
        Theme.List("group.streams.rack.aware.assignment.tags", Low).Default("").Distinct()
            .Doc("Client tags for standby tasks. A change raises the group epoch, and members learn which they lack; the assignor ignores them.");

    public static readonly ConfigKey<int> GroupStreamsTaskOffsetIntervalMs =
        Theme.Int("group.streams.task.offset.interval.ms", Medium).Default(60_000).AtLeast(1).Internal().ActedOn()
            .Doc("Interval at which members report the offsets of their tasks.");

    public static readonly ConfigKey<string?> GroupStreamsTopologyDescriptionPluginClass =
        Theme.Class("group.streams.topology.description.plugin.class", Medium)
            .Doc("Java class that stores the topology descriptions of streams groups.");
}
