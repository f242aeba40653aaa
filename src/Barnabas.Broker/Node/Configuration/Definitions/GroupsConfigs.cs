using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.ConfigUpdateMode;
using static Barnabas.Broker.Configuration.Definitions.Declare;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>Consumer groups and their offsets.</summary>
internal static class GroupsConfigs
{
    public static IReadOnlyList<ConfigDefinition> All { get; } =
    [
        Int("group.initial.rebalance.delay.ms", Medium).Default(3000).ActedOn()
            .Doc("How long an empty classic group waits for more members before its first rebalance."),
        Int("group.min.session.timeout.ms", Medium).Default(6000).ActedOn()
            .Doc("Shortest session timeout that a classic member may request."),
        Int("group.max.session.timeout.ms", Medium).Default(1_800_000).ActedOn()
            .Doc("Longest session timeout that a classic member may request."),
        Int("group.max.size", Medium).Default(int.MaxValue).AtLeast(1).ActedOn()
            .Doc("Largest number of members in a classic group."),
        Int("group.coordinator.threads", High).Default(4).AtLeast(1).ActedOn()
            .Doc("Most threads that load groups, compute assignments, and take work off the network threads when a coordinator is busy."),
        Int("group.coordinator.background.threads", High).Default(2).AtLeast(1).NotNeeded("the broker sizes this itself")
            .Doc("Threads for computing assignments and matching topic patterns."),
        Int("group.coordinator.append.linger.ms", Medium).Default(-1).AtLeast(-1).NotNeeded("writes are batched without a timer")
            .Doc("How long the coordinator collects writes for one batch; -1 adapts to the load."),
        Int("group.coordinator.cached.buffer.max.bytes", Medium, ClusterWide).Default(1_048_588).AtLeast(524_288).NotNeeded("the broker sizes this itself")
            .Doc("Largest write buffer that the coordinator keeps for reuse."),
        Boolean("group.coordinator.new.enable", Medium).Default(false).Internal().Only39()
            .Doc("Use the newer group coordinator of Kafka 3.x; always on here."),
        List("group.coordinator.rebalance.protocols", Medium).Default("classic,consumer,streams")
            .DistinctNonEmpty("consumer", "classic", "share", "streams").ActedOn()
            .Doc("Group protocols offered to clients."),
        List("group.consumer.assignors", Medium).Default("uniform,range").DistinctNonEmpty().ActedOn()
            .Doc("Server-side assignors of consumer groups; the first is the default."),
        Int("group.consumer.assignment.interval.ms", Medium, ClusterWide).Default(1000).AtLeast(0).ActedOn()
            .Doc("Shortest time between two assignments of a consumer group."),
        Int("group.consumer.min.assignment.interval.ms", Medium).Default(0).AtLeast(0).ActedOn()
            .Doc("Smallest consumer.assignment.interval.ms that a group may set."),
        Int("group.consumer.max.assignment.interval.ms", Medium).Default(15_000).AtLeast(0).ActedOn()
            .Doc("Largest consumer.assignment.interval.ms that a group may set."),
        Int("group.consumer.heartbeat.interval.ms", Medium).Default(5000).AtLeast(1).ActedOn()
            .Doc("Heartbeat interval given to members of consumer groups."),
        Int("group.consumer.min.heartbeat.interval.ms", Medium).Default(5000).AtLeast(1).ActedOn()
            .Doc("Smallest consumer.heartbeat.interval.ms that a group may set."),
        Int("group.consumer.max.heartbeat.interval.ms", Medium).Default(15_000).AtLeast(1).ActedOn()
            .Doc("Largest consumer.heartbeat.interval.ms that a group may set."),
        Int("group.consumer.session.timeout.ms", Medium).Default(45_000).AtLeast(1).ActedOn()
            .Doc("Time without a heartbeat after which a member of a consumer group is removed."),
        Int("group.consumer.min.session.timeout.ms", Medium).Default(45_000).AtLeast(1).ActedOn()
            .Doc("Smallest consumer.session.timeout.ms that a group may set."),
        Int("group.consumer.max.session.timeout.ms", Medium).Default(60_000).AtLeast(1).ActedOn()
            .Doc("Largest consumer.session.timeout.ms that a group may set."),
        Int("group.consumer.max.size", Medium).Default(int.MaxValue).AtLeast(1).ActedOn()
            .Doc("Largest number of members in a consumer group."),
        String("group.consumer.migration.policy", Medium).Default("bidirectional")
            .OneOfIgnoringCase("DISABLED", "DOWNGRADE", "UPGRADE", "BIDIRECTIONAL").ActedOn()
            .Doc("In which direction a group may switch between the classic and the consumer protocol."),
        Int("group.consumer.regex.refresh.interval.ms", Medium).Default(600_000).AtLeast(10_000).Internal().ActedOn()
            .Doc("Interval between evaluations of a group's topic pattern."),
        Int("offset.metadata.max.bytes", High).Default(4096).ActedOn()
            .Doc("Longest metadata text that a client may store with an offset."),
        Int("offsets.commit.timeout.ms", High).Default(5000).AtLeast(1).ActedOn()
            .Doc("Longest wait until an offset commit is replicated."),
        Short("offsets.commit.required.acks", High).Default(-1).Only39()
            .Doc("Acknowledgements that an offset commit needs."),
        Int("offsets.load.buffer.size", High).Default(5_242_880).AtLeast(1).ActedOn()
            .Doc("Bytes per read while offsets are loaded."),
        Int("offsets.retention.minutes", High).Default(10_080).AtLeast(1).ActedOn()
            .Doc("How long the offsets of an empty group are kept."),
        Long("offsets.retention.check.interval.ms", High).Default(600_000).AtLeast(1).ActedOn()
            .Doc("Interval between checks for expired offsets."),
        Int("offsets.topic.num.partitions", High).Default(50).AtLeast(1).ActedOn()
            .Doc("Partitions of __consumer_offsets; must never change."),
        Short("offsets.topic.replication.factor", High).Default(3).AtLeast(1).ActedOn()
            .Doc("Replicas of __consumer_offsets."),
        Int("offsets.topic.segment.bytes", High).Default(104_857_600).AtLeast(1).ActedOn()
            .Doc("Segment size of __consumer_offsets."),
        Int("offsets.topic.compression.codec", High).Default(0).ActedOn()
            .Doc("Compression codec of __consumer_offsets, by number."),
        Boolean("group.consumer.assignor.offload.enable", Medium, ClusterWide).Default(true).Internal()
            .Doc("Compute the assignments of consumer groups on a background thread."),
    ];
}
