using Barnabas.Broker.Configuration.Constraints;
using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.ConfigUpdateMode;
using static Barnabas.Broker.Configuration.Definitions.Declare;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>Keys of a consumer, share or streams group. If an entry names a broker key, that provides the default.</summary>
internal static class GroupConfigs
{
    public static IReadOnlyList<ConfigDefinition> All { get; } =
    [
        Int("consumer.assignment.interval.ms", Medium, ClusterWide).Default(1000).AtLeast(0).From("group.consumer.assignment.interval.ms").ActedOn()
            .Doc("Shortest time between two assignments of the group."),
        Boolean("consumer.assignor.offload.enable", Medium, ClusterWide).Default(true).From("group.consumer.assignor.offload.enable").Internal()
            .Doc("Compute assignments on a background thread."),
        Int("consumer.heartbeat.interval.ms", Medium, ClusterWide).Default(5000).AtLeast(1).From("group.consumer.heartbeat.interval.ms").ActedOn()
            .Doc("Heartbeat interval given to the members."),
        Int("consumer.session.timeout.ms", Medium, ClusterWide).Default(45_000).AtLeast(1).From("group.consumer.session.timeout.ms").ActedOn()
            .Doc("Time without a heartbeat after which a member is removed."),
        Boolean("errors.deadletterqueue.copy.record.enable", Medium, ClusterWide).Default(false).ActedOn()
            .Doc("Copy the key and value of a record into its dead letter."),
        String("errors.deadletterqueue.topic.name", Medium, ClusterWide).Default("").ActedOn()
            .Doc("Topic for the records that a share group gives up on; empty for none."),
        Int("share.assignment.interval.ms", Medium, ClusterWide).Default(1000).AtLeast(0).From("group.share.assignment.interval.ms").ActedOn()
            .Doc("Shortest time between two assignments of the group."),
        Boolean("share.assignor.offload.enable", Medium, ClusterWide).Default(true).From("group.share.assignor.offload.enable").Internal()
            .Doc("Compute assignments on a background thread."),
        String("share.auto.offset.reset", Medium, ClusterWide).Default("latest").Must(new ShareOffsetResetConstraint()).ActedOn()
            .Doc("Where a share group starts in a partition that it has never read."),
        Int("share.delivery.count.limit", Medium, ClusterWide).Default(5).AtLeast(2).From("group.share.delivery.count.limit").ActedOn()
            .Doc("How often a record is delivered before the group gives up on it."),
        Int("share.heartbeat.interval.ms", Medium, ClusterWide).Default(5000).AtLeast(1).From("group.share.heartbeat.interval.ms").ActedOn()
            .Doc("Heartbeat interval given to the members."),
        String("share.isolation.level", Medium, ClusterWide).Default("read_uncommitted").OneOf("read_committed", "read_uncommitted").ActedOn()
            .Doc("Whether members see records of open and aborted transactions."),
        Int("share.partition.max.record.locks", Medium, ClusterWide).Default(2000).AtLeast(100).From("group.share.partition.max.record.locks").ActedOn()
            .Doc("Most records of a partition that are locked at a time."),
        Int("share.record.lock.duration.ms", Medium, ClusterWide).Default(30_000).AtLeast(1_000).From("group.share.record.lock.duration.ms").ActedOn()
            .Doc("How long an acquired record stays locked."),
        String("share.release.backoff.mode", Medium, ClusterWide).Default("off").OneOf("off", "fixed", "exponential").Internal().ActedOn()
            .Doc("Whether a record waits before it is delivered again, and whether the wait doubles each time (KIP-1395)."),
        Int("share.release.backoff.ms", Medium, ClusterWide).Default(2000).AtLeast(0).Internal().ActedOn()
            .Doc("Wait before the second delivery of a record."),
        Int("share.release.backoff.max.ms", Medium, ClusterWide).Default(60_000).AtLeast(0).Internal().ActedOn()
            .Doc("Longest wait of the exponential back-off."),
        Boolean("share.renew.acknowledge.enable", Medium, ClusterWide).Default(true).ActedOn()
            .Doc("Let members extend the lock of a record."),
        Int("share.session.timeout.ms", Medium, ClusterWide).Default(45_000).AtLeast(1).From("group.share.session.timeout.ms").ActedOn()
            .Doc("Time without a heartbeat after which a member is removed."),
        Long("streams.acceptable.recovery.lag", Medium, ClusterWide).Default(10_000).AtLeast(0).From("group.streams.acceptable.recovery.lag").Internal().ActedOn()
            .Doc("Lag, in records, up to which a copy of a task counts as caught up."),
        Int("streams.assignment.interval.ms", Medium, ClusterWide).Default(1000).AtLeast(0).From("group.streams.assignment.interval.ms").ActedOn()
            .Doc("Shortest time between two assignments of the group."),
        String("streams.assignor.name", Medium, ClusterWide)
            .Doc("The group's assignor, out of group.streams.assignors."),
        Boolean("streams.assignor.offload.enable", Medium, ClusterWide).Default(true).From("group.streams.assignor.offload.enable").Internal()
            .Doc("Compute assignments on a background thread."),
        Int("streams.heartbeat.interval.ms", Medium, ClusterWide).Default(5000).AtLeast(1).From("group.streams.heartbeat.interval.ms").ActedOn()
            .Doc("Heartbeat interval given to the members."),
        Int("streams.initial.rebalance.delay.ms", Medium, ClusterWide).Default(3000).AtLeast(0).From("group.streams.initial.rebalance.delay.ms").ActedOn()
            .Doc("How long to wait for more members before the first assignment."),
        Int("streams.num.standby.replicas", Medium, ClusterWide).Default(0).AtLeast(0).From("group.streams.num.standby.replicas").ActedOn()
            .Doc("Standby copies of each stateful task."),
        Int("streams.num.warmup.replicas", Medium, ClusterWide).Default(2).AtLeast(0).From("group.streams.num.warmup.replicas").Internal()
            .Doc("Most copies of tasks that warm up at a time."),
        List("streams.rack.aware.assignment.tags", Low, ClusterWide).Default("").Distinct().From("group.streams.rack.aware.assignment.tags")
            .Doc("Client tags for standby tasks. A change raises the group epoch, and members learn which they lack; the assignor ignores them."),
        Int("streams.session.timeout.ms", Medium, ClusterWide).Default(45_000).AtLeast(1).From("group.streams.session.timeout.ms").ActedOn()
            .Doc("Time without a heartbeat after which a member is removed."),
        Int("streams.task.offset.interval.ms", Medium, ClusterWide).Default(60_000).AtLeast(1).From("group.streams.task.offset.interval.ms").Internal().ActedOn()
            .Doc("Interval at which members report the offsets of their tasks."),
    ];
}
