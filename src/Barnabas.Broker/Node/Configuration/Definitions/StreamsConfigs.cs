using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.ConfigUpdateMode;
using static Barnabas.Broker.Configuration.Definitions.Declare;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>Streams groups.</summary>
internal static class StreamsConfigs
{
    public static IReadOnlyList<ConfigDefinition> All { get; } =
    [
        Int("group.streams.assignment.interval.ms", Medium, ClusterWide).Default(1000).AtLeast(0).ActedOn()
            .Doc("Shortest time between two assignments of a streams group."),
        Int("group.streams.min.assignment.interval.ms", Medium).Default(0).AtLeast(0).ActedOn()
            .Doc("Smallest streams.assignment.interval.ms that a group may set."),
        Int("group.streams.max.assignment.interval.ms", Medium).Default(15_000).AtLeast(0).ActedOn()
            .Doc("Largest streams.assignment.interval.ms that a group may set."),
        Int("group.streams.heartbeat.interval.ms", Medium).Default(5000).AtLeast(1).ActedOn()
            .Doc("Heartbeat interval given to members of streams groups."),
        Int("group.streams.min.heartbeat.interval.ms", Medium).Default(5000).AtLeast(1).ActedOn()
            .Doc("Smallest streams.heartbeat.interval.ms that a group may set."),
        Int("group.streams.max.heartbeat.interval.ms", Medium).Default(15_000).AtLeast(1).ActedOn()
            .Doc("Largest streams.heartbeat.interval.ms that a group may set."),
        Int("group.streams.session.timeout.ms", Medium).Default(45_000).AtLeast(1).ActedOn()
            .Doc("Time without a heartbeat after which a member of a streams group is removed."),
        Int("group.streams.min.session.timeout.ms", Medium).Default(45_000).AtLeast(1).ActedOn()
            .Doc("Smallest streams.session.timeout.ms that a group may set."),
        Int("group.streams.max.session.timeout.ms", Medium).Default(60_000).AtLeast(1).ActedOn()
            .Doc("Largest streams.session.timeout.ms that a group may set."),
        Int("group.streams.initial.rebalance.delay.ms", Medium).Default(3000).AtLeast(0).ActedOn()
            .Doc("How long a streams group waits for more members before its first assignment."),
        Int("group.streams.num.standby.replicas", Medium).Default(0).AtLeast(0).ActedOn()
            .Doc("Standby copies of each stateful task."),
        Int("group.streams.max.standby.replicas", Medium).Default(2).AtLeast(0).ActedOn()
            .Doc("Largest streams.num.standby.replicas that a group may set."),
        Int("group.streams.max.size", Medium).Default(int.MaxValue).AtLeast(1).ActedOn()
            .Doc("Largest number of members in a streams group."),
        Long("group.streams.acceptable.recovery.lag", Medium).Default(10_000).AtLeast(0).Internal().ActedOn()
            .Doc("Lag, in records, up to which a copy of a task counts as caught up."),
        Boolean("group.streams.assignor.offload.enable", Medium, ClusterWide).Default(true).Internal()
            .Doc("Compute the assignments of streams groups on a background thread."),
        List("group.streams.assignors", Medium).Default("sticky").DistinctNonEmpty()
            .Doc("Server-side assignors of streams groups; the first is the default."),
        Int("group.streams.max.warmup.replicas", Medium).Default(20).AtLeast(0).Internal()
            .Doc("Largest streams.num.warmup.replicas that a group may set."),
        Int("group.streams.min.task.offset.interval.ms", Medium).Default(15_000).AtLeast(1).Internal().ActedOn()
            .Doc("Smallest streams.task.offset.interval.ms that a group may set."),
        Int("group.streams.num.warmup.replicas", Medium).Default(2).AtLeast(0).Internal()
            .Doc("Most copies of tasks that warm up at a time."),
        List("group.streams.rack.aware.assignment.tags", Low).Default("").Distinct()
            .Doc("Client tags for standby tasks. A change raises the group epoch, and members learn which they lack; the assignor ignores them."),
        Int("group.streams.task.offset.interval.ms", Medium).Default(60_000).AtLeast(1).Internal().ActedOn()
            .Doc("Interval at which members report the offsets of their tasks."),
        Class("group.streams.topology.description.plugin.class", Medium)
            .Doc("Java class that stores the topology descriptions of streams groups."),
    ];
}
