using Barnabas.Broker.Configuration.Constraints;
using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.ConfigUpdateMode;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>Keys of a consumer, share or streams group. If an entry names a broker key, that provides the default.</summary>
internal static class GroupConfigs
{
    public static readonly ThemeBuilder Theme = new("Groups");

    public static readonly ConfigKey<int> ConsumerAssignmentIntervalMs =
        Theme.Int("consumer.assignment.interval.ms", Medium, ClusterWide).Default(1000).AtLeast(0)
            .From(GroupCoordinatorConfigs.GroupConsumerAssignmentIntervalMs)
            .NotBelow(GroupCoordinatorConfigs.GroupConsumerMinAssignmentIntervalMs)
            .NotAbove(GroupCoordinatorConfigs.GroupConsumerMaxAssignmentIntervalMs).ActedOn()
            .Doc("Shortest time between two assignments of the group.");

    public static readonly ConfigKey<bool> ConsumerAssignorOffloadEnable =
        Theme.Boolean("consumer.assignor.offload.enable", Medium, ClusterWide).Default(true)
            .From(GroupCoordinatorConfigs.GroupConsumerAssignorOffloadEnable).Internal()
            .Doc("Compute assignments on a background thread.");

    public static readonly ConfigKey<int> ConsumerHeartbeatIntervalMs =
        Theme.Int("consumer.heartbeat.interval.ms", Medium, ClusterWide).Default(5000).AtLeast(1)
            .From(GroupCoordinatorConfigs.GroupConsumerHeartbeatIntervalMs)
            .NotBelow(GroupCoordinatorConfigs.GroupConsumerMinHeartbeatIntervalMs)
            .NotAbove(GroupCoordinatorConfigs.GroupConsumerMaxHeartbeatIntervalMs).ActedOn()
            .Doc("Heartbeat interval given to the members.");

    public static readonly ConfigKey<int> ConsumerSessionTimeoutMs =
        Theme.Int("consumer.session.timeout.ms", Medium, ClusterWide).Default(45_000).AtLeast(1)
            .From(GroupCoordinatorConfigs.GroupConsumerSessionTimeoutMs)
            .NotBelow(GroupCoordinatorConfigs.GroupConsumerMinSessionTimeoutMs)
            .NotAbove(GroupCoordinatorConfigs.GroupConsumerMaxSessionTimeoutMs).ActedOn()
            .Doc("Time without a heartbeat after which a member is removed.");

    public static readonly ConfigKey<bool> ErrorsDeadLetterQueueCopyRecordEnable =
        Theme.Boolean("errors.deadletterqueue.copy.record.enable", Medium, ClusterWide).Default(false).ActedOn()
            .Doc("Copy the key and value of a record into its dead letter.");

    public static readonly ConfigKey<string> ErrorsDeadLetterQueueTopicName =
        Theme.String("errors.deadletterqueue.topic.name", Medium, ClusterWide).Default("").ActedOn()
            .Doc("Topic for the records that a share group gives up on; empty for none.");

    public static readonly ConfigKey<int> ShareAssignmentIntervalMs =
        Theme.Int("share.assignment.interval.ms", Medium, ClusterWide).Default(1000).AtLeast(0)
            .From(SharingConfigs.GroupShareAssignmentIntervalMs)
            .NotBelow(SharingConfigs.GroupShareMinAssignmentIntervalMs)
            .NotAbove(SharingConfigs.GroupShareMaxAssignmentIntervalMs).ActedOn()
            .Doc("Shortest time between two assignments of the group.");

    public static readonly ConfigKey<bool> ShareAssignorOffloadEnable =
        Theme.Boolean("share.assignor.offload.enable", Medium, ClusterWide).Default(true)
            .From(SharingConfigs.GroupShareAssignorOffloadEnable).Internal()
            .Doc("Compute assignments on a background thread.");

    public static readonly ConfigKey<string> ShareAutoOffsetReset =
        Theme.String("share.auto.offset.reset", Medium, ClusterWide).Default("earliest")
            .Must(new ShareOffsetResetConstraint()).ActedOn()
            .Doc("Where a share group starts in a partition that it has never read.");

    public static readonly ConfigKey<int> ShareDeliveryCountLimit =
        Theme.Int("share.delivery.count.limit", Medium, ClusterWide).Default(5).AtLeast(2)
            .From(SharingConfigs.GroupShareDeliveryCountLimit).NotBelow(SharingConfigs.GroupShareMinDeliveryCountLimit)
            .NotAbove(SharingConfigs.GroupShareMaxDeliveryCountLimit).ActedOn()
            .Doc("How often a record is delivered before the group gives up on it. "
                + "The default applies only to a group with a dead-letter topic.");

    public static readonly ConfigKey<int> ShareHeartbeatIntervalMs =
        Theme.Int("share.heartbeat.interval.ms", Medium, ClusterWide).Default(5000).AtLeast(1)
            .From(SharingConfigs.GroupShareHeartbeatIntervalMs)
            .NotBelow(SharingConfigs.GroupShareMinHeartbeatIntervalMs)
            .NotAbove(SharingConfigs.GroupShareMaxHeartbeatIntervalMs).ActedOn()
            .Doc("Heartbeat interval given to the members.");

    public static readonly ConfigKey<string> ShareIsolationLevel =
        Theme.String("share.isolation.level", Medium, ClusterWide).Default("read_committed")
            .OneOf("read_committed", "read_uncommitted").ActedOn()
            .Doc("Whether members see records of open and aborted transactions.");

    public static readonly ConfigKey<int> SharePartitionMaxRecordLocks =
        Theme.Int("share.partition.max.record.locks", Medium, ClusterWide).Default(2000).AtLeast(100)
            .From(SharingConfigs.GroupSharePartitionMaxRecordLocks)
            .NotBelow(SharingConfigs.GroupShareMinPartitionMaxRecordLocks)
            .NotAbove(SharingConfigs.GroupShareMaxPartitionMaxRecordLocks).ActedOn()
            .Doc("Most records of a partition that are locked at a time.");

    public static readonly ConfigKey<int> ShareRecordLockDurationMs =
        Theme.Int("share.record.lock.duration.ms", Medium, ClusterWide).Default(30_000).AtLeast(1_000)
            .From(SharingConfigs.GroupShareRecordLockDurationMs)
            .NotBelow(SharingConfigs.GroupShareMinRecordLockDurationMs)
            .NotAbove(SharingConfigs.GroupShareMaxRecordLockDurationMs).ActedOn()
            .Doc("How long an acquired record stays locked.");

    public static readonly ConfigKey<string> ShareReleaseBackoffMode =
        Theme.String("share.release.backoff.mode", Medium, ClusterWide).Default("exponential")
            .OneOf("off", "fixed", "exponential").Internal().ActedOn()
            .Doc("Whether a record waits before it is delivered again, and whether the wait doubles each time (KIP-1395).");

    public static readonly ConfigKey<int> ShareReleaseBackoffMs =
        Theme.Int("share.release.backoff.ms", Medium, ClusterWide).Default(2000).AtLeast(0)
            .From(SharingConfigs.ShareReleaseBackoffMs).Internal().ActedOn()
            .Doc("Wait before the second delivery of a record.");

    public static readonly ConfigKey<int> ShareReleaseBackoffMaxMs =
        Theme.Int("share.release.backoff.max.ms", Medium, ClusterWide).Default(60_000).AtLeast(0).Internal().ActedOn()
            .Doc("Longest wait of the exponential back-off.");

    public static readonly ConfigKey<bool> ShareRenewAcknowledgeEnable =
        Theme.Boolean("share.renew.acknowledge.enable", Medium, ClusterWide).Default(true).ActedOn()
            .Doc("Let members extend the lock of a record.");

    public static readonly ConfigKey<int> ShareSessionTimeoutMs =
        Theme.Int("share.session.timeout.ms", Medium, ClusterWide).Default(45_000).AtLeast(1)
            .From(SharingConfigs.GroupShareSessionTimeoutMs).NotBelow(SharingConfigs.GroupShareMinSessionTimeoutMs)
            .NotAbove(SharingConfigs.GroupShareMaxSessionTimeoutMs).ActedOn()
            .Doc("Time without a heartbeat after which a member is removed.");

    public static readonly ConfigKey<long> StreamsAcceptableRecoveryLag =
        Theme.Long("streams.acceptable.recovery.lag", Medium, ClusterWide).Default(10_000).AtLeast(0)
            .From(StreamsConfigs.GroupStreamsAcceptableRecoveryLag).Internal().ActedOn()
            .Doc("Lag, in records, up to which a copy of a task counts as caught up.");

    public static readonly ConfigKey<int> StreamsAssignmentIntervalMs =
        Theme.Int("streams.assignment.interval.ms", Medium, ClusterWide).Default(1000).AtLeast(0)
            .From(StreamsConfigs.GroupStreamsAssignmentIntervalMs)
            .NotBelow(StreamsConfigs.GroupStreamsMinAssignmentIntervalMs)
            .NotAbove(StreamsConfigs.GroupStreamsMaxAssignmentIntervalMs).ActedOn()
            .Doc("Shortest time between two assignments of the group.");

    public static readonly ConfigKey<string?> StreamsAssignorName =
        Theme.String("streams.assignor.name", Medium, ClusterWide)
            .Doc("The group's assignor, out of group.streams.assignors.");

    public static readonly ConfigKey<bool> StreamsAssignorOffloadEnable =
        Theme.Boolean("streams.assignor.offload.enable", Medium, ClusterWide).Default(true)
            .From(StreamsConfigs.GroupStreamsAssignorOffloadEnable).Internal()
            .Doc("Compute assignments on a background thread.");

    public static readonly ConfigKey<int> StreamsHeartbeatIntervalMs =
        Theme.Int("streams.heartbeat.interval.ms", Medium, ClusterWide).Default(5000).AtLeast(1)
            .From(StreamsConfigs.GroupStreamsHeartbeatIntervalMs)
            .NotBelow(StreamsConfigs.GroupStreamsMinHeartbeatIntervalMs)
            .NotAbove(StreamsConfigs.GroupStreamsMaxHeartbeatIntervalMs).ActedOn()
            .Doc("Heartbeat interval given to the members.");

    public static readonly ConfigKey<int> StreamsInitialRebalanceDelayMs =
        Theme.Int("streams.initial.rebalance.delay.ms", Medium, ClusterWide).Default(3000).AtLeast(0)
            .From(StreamsConfigs.GroupStreamsInitialRebalanceDelayMs).ActedOn()
            .Doc("How long to wait for more members before the first assignment.");

    public static readonly ConfigKey<int> StreamsNumStandbyReplicas =
        Theme.Int("streams.num.standby.replicas", Medium, ClusterWide).Default(0).AtLeast(0)
            .From(StreamsConfigs.GroupStreamsNumStandbyReplicas).NotAbove(StreamsConfigs.GroupStreamsMaxStandbyReplicas)
            .ActedOn()
            .Doc("Standby copies of each stateful task.");

    public static readonly ConfigKey<int> StreamsNumWarmupReplicas =
        Theme.Int("streams.num.warmup.replicas", Medium, ClusterWide).Default(2).AtLeast(0)
            .From(StreamsConfigs.GroupStreamsNumWarmupReplicas).NotAbove(StreamsConfigs.GroupStreamsMaxWarmupReplicas)
            .Internal()
            .Doc("Most copies of tasks that warm up at a time.");

    public static readonly ConfigKey<IReadOnlyList<string>> StreamsRackAwareAssignmentTags =
        Theme.List("streams.rack.aware.assignment.tags", Low, ClusterWide).Default("").Distinct()
            .From(StreamsConfigs.GroupStreamsRackAwareAssignmentTags)
            .Doc("Client tags for standby tasks. A change raises the group epoch, and members learn which they lack; the assignor ignores them.");

    public static readonly ConfigKey<int> StreamsSessionTimeoutMs =
        Theme.Int("streams.session.timeout.ms", Medium, ClusterWide).Default(45_000).AtLeast(1)
            .From(StreamsConfigs.GroupStreamsSessionTimeoutMs).NotBelow(StreamsConfigs.GroupStreamsMinSessionTimeoutMs)
            .NotAbove(StreamsConfigs.GroupStreamsMaxSessionTimeoutMs).ActedOn()
            .Doc("Time without a heartbeat after which a member is removed.");

    public static readonly ConfigKey<int> StreamsTaskOffsetIntervalMs =
        Theme.Int("streams.task.offset.interval.ms", Medium, ClusterWide).Default(60_000).AtLeast(1)
            .From(StreamsConfigs.GroupStreamsTaskOffsetIntervalMs)
            .NotBelow(StreamsConfigs.GroupStreamsMinTaskOffsetIntervalMs).Internal().ActedOn()
            .Doc("Interval at which members report the offsets of their tasks.");
}
