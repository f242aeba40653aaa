using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.ConfigUpdateMode;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>Share groups and their coordinator.</summary>
internal static class SharingConfigs
{
    public static readonly ThemeBuilder Theme = new("Share groups");

    public static readonly ConfigKey<bool> GroupShareEnable =
        Theme.Boolean("group.share.enable", Medium).Default(false).Internal().Only39()
            .Doc("Enable the early version of share groups in Kafka 3.9.");

    public static readonly ConfigKey<IReadOnlyList<string>> GroupShareAssignors =
        Theme.List("group.share.assignors", Medium).Default("simple").DistinctNonEmpty()
            .Doc("Server-side assignors of share groups.");

    public static readonly ConfigKey<int> GroupShareAssignmentIntervalMs =
        Theme.Int("group.share.assignment.interval.ms", Medium, ClusterWide).Default(1000).AtLeast(0).ActedOn()
            .Doc("Shortest time between two assignments of a share group.");

    public static readonly ConfigKey<int> GroupShareMinAssignmentIntervalMs =
        Theme.Int("group.share.min.assignment.interval.ms", Medium).Default(0).AtLeast(0).ActedOn()
            .Doc("Smallest share.assignment.interval.ms that a group may set.");

    public static readonly ConfigKey<int> GroupShareMaxAssignmentIntervalMs =
        Theme.Int("group.share.max.assignment.interval.ms", Medium).Default(15_000).AtLeast(0).ActedOn()
            .Doc("Largest share.assignment.interval.ms that a group may set.");

    public static readonly ConfigKey<int> GroupShareHeartbeatIntervalMs =
        Theme.Int("group.share.heartbeat.interval.ms", Medium).Default(5000).AtLeast(1).ActedOn()
            .Doc("Heartbeat interval given to members of share groups.");

    public static readonly ConfigKey<int> GroupShareMinHeartbeatIntervalMs =
        Theme.Int("group.share.min.heartbeat.interval.ms", Medium).Default(5000).AtLeast(1).ActedOn()
            .Doc("Smallest share.heartbeat.interval.ms that a group may set.");

    public static readonly ConfigKey<int> GroupShareMaxHeartbeatIntervalMs =
        Theme.Int("group.share.max.heartbeat.interval.ms", Medium).Default(15_000).AtLeast(1).ActedOn()
            .Doc("Largest share.heartbeat.interval.ms that a group may set.");

    public static readonly ConfigKey<int> GroupShareSessionTimeoutMs =
        Theme.Int("group.share.session.timeout.ms", Medium).Default(45_000).AtLeast(1).ActedOn()
            .Doc("Time without a heartbeat after which a member of a share group is removed.");

    public static readonly ConfigKey<int> GroupShareMinSessionTimeoutMs =
        Theme.Int("group.share.min.session.timeout.ms", Medium).Default(45_000).AtLeast(1).ActedOn()
            .Doc("Smallest share.session.timeout.ms that a group may set.");

    public static readonly ConfigKey<int> GroupShareMaxSessionTimeoutMs =
        Theme.Int("group.share.max.session.timeout.ms", Medium).Default(60_000).AtLeast(1).ActedOn()
            .Doc("Largest share.session.timeout.ms that a group may set.");

    public static readonly ConfigKey<int> GroupShareRecordLockDurationMs =
        Theme.Int("group.share.record.lock.duration.ms", Medium).Default(30_000).Between(1_000, 3_600_000).ActedOn()
            .Doc("How long an acquired record stays locked.");

    public static readonly ConfigKey<int> GroupShareMinRecordLockDurationMs =
        Theme.Int("group.share.min.record.lock.duration.ms", Medium).Default(15_000).Between(1_000, 30_000).ActedOn()
            .Doc("Smallest share.record.lock.duration.ms that a group may set.");

    public static readonly ConfigKey<int> GroupShareMaxRecordLockDurationMs =
        Theme.Int("group.share.max.record.lock.duration.ms", Medium).Default(60_000).Between(30_000, 3_600_000)
            .ActedOn()
            .Doc("Largest share.record.lock.duration.ms that a group may set.");

    public static readonly ConfigKey<int> GroupSharePartitionMaxRecordLocks =
        Theme.Int("group.share.partition.max.record.locks", Medium).Default(2000).Between(100, 10_000).ActedOn()
            .Doc("Most records of a partition that are locked at a time.");

    public static readonly ConfigKey<int> GroupShareMinPartitionMaxRecordLocks =
        Theme.Int("group.share.min.partition.max.record.locks", Medium).Default(100).Between(100, 2_000).ActedOn()
            .Doc("Smallest share.partition.max.record.locks that a group may set.");

    public static readonly ConfigKey<int> GroupShareMaxPartitionMaxRecordLocks =
        Theme.Int("group.share.max.partition.max.record.locks", Medium).Default(4000).Between(2_000, 10_000).ActedOn()
            .Doc("Largest share.partition.max.record.locks that a group may set.");

    public static readonly ConfigKey<int> GroupShareDeliveryCountLimit =
        Theme.Int("group.share.delivery.count.limit", Medium).Default(5).Between(2, 10).ActedOn()
            .Doc("How often a record is delivered before the group gives up on it. "
                + "The default applies only to groups with a dead-letter topic.");

    public static readonly ConfigKey<int> GroupShareMinDeliveryCountLimit =
        Theme.Int("group.share.min.delivery.count.limit", Medium).Default(2).Between(2, 5).ActedOn()
            .Doc("Smallest share.delivery.count.limit that a group may set.");

    public static readonly ConfigKey<int> GroupShareMaxDeliveryCountLimit =
        Theme.Int("group.share.max.delivery.count.limit", Medium).Default(10).Between(5, 25).ActedOn()
            .Doc("Largest share.delivery.count.limit that a group may set.");

    public static readonly ConfigKey<int> ShareReleaseBackoffMs =
        Theme.Int("barnabas.share.release.backoff.ms", Medium).Default(2000).AtLeast(0).Internal().ActedOn()
            .Doc("Wait before the second delivery of a record.");

    public static readonly ConfigKey<short> GroupShareMaxGroups =
        Theme.Short("group.share.max.groups", Medium).Default(10).Between(1, 100).Only39()
            .Doc("Largest number of share groups, in Kafka 3.9.");

    public static readonly ConfigKey<int> GroupShareMaxSize =
        Theme.Int("group.share.max.size", Medium).Default(200).Between(1, 1_000).ActedOn()
            .Doc("Largest number of members in a share group.");

    public static readonly ConfigKey<int> GroupShareMaxShareSessions =
        Theme.Int("group.share.max.share.sessions", Medium).Default(2000).AtLeast(1).ActedOn()
            .Doc("Most share sessions kept at a time.");

    public static readonly ConfigKey<int> GroupShareInitializeRetryIntervalMs =
        Theme.Int("group.share.initialize.retry.interval.ms", Low).Default(30_000).AtLeast(1).Internal().ActedOn()
            .Doc("Back-off before the initialisation of a share-partition is retried.");

    public static readonly ConfigKey<string> GroupSharePersisterClassName =
        Theme.String("group.share.persister.class.name", Medium)
            .Default("org.apache.kafka.server.share.persister.DefaultStatePersister").Internal()
            .Doc("Class that stores the state of share-partitions.");

    public static readonly ConfigKey<int> ShareCoordinatorThreads =
        Theme.Int("share.coordinator.threads", Medium).Default(1).AtLeast(1).ActedOn()
            .Doc("Threads that run the share coordinator.");

    public static readonly ConfigKey<int> ShareCoordinatorAppendLingerMs =
        Theme.Int("share.coordinator.append.linger.ms", Medium).Default(-1).AtLeast(-1)
            .NotNeeded("writes are batched without a timer")
            .Doc("How long the share coordinator collects writes for one batch; -1 adapts to the load.");

    public static readonly ConfigKey<int> ShareCoordinatorCachedBufferMaxBytes =
        Theme.Int("share.coordinator.cached.buffer.max.bytes", Medium, ClusterWide).Default(1_048_588).AtLeast(524_288)
            .NotNeeded("the broker sizes this itself")
            .Doc("Largest write buffer that the share coordinator keeps for reuse.");

    public static readonly ConfigKey<int> ShareCoordinatorWriteTimeoutMs =
        Theme.Int("share.coordinator.write.timeout.ms", High).Default(5000).AtLeast(1).ActedOn()
            .Doc("Longest wait until share state is replicated.");

    public static readonly ConfigKey<int> ShareCoordinatorLoadBufferSize =
        Theme.Int("share.coordinator.load.buffer.size", High).Default(5_242_880).AtLeast(1).ActedOn()
            .Doc("The most bytes per read while share state is loaded.");

    public static readonly ConfigKey<int> ShareCoordinatorSnapshotUpdateRecordsPerSnapshot =
        Theme.Int("share.coordinator.snapshot.update.records.per.snapshot", Medium).Default(500).Between(0, 500)
            .ActedOn()
            .Doc("Updates of share state between two full snapshots.");

    public static readonly ConfigKey<int> ShareCoordinatorColdPartitionSnapshotIntervalMs =
        Theme.Int("share.coordinator.cold.partition.snapshot.interval.ms", Low).Default(300_000).AtLeast(1).Internal()
            .ActedOn()
            .Doc("Interval between snapshots of inactive share-partitions.");

    public static readonly ConfigKey<int> ShareCoordinatorStateTopicNumPartitions =
        Theme.Int("share.coordinator.state.topic.num.partitions", High).Default(50).AtLeast(1).ActedOn()
            .Doc("Partitions of __share_group_state; must never change.");

    public static readonly ConfigKey<short> ShareCoordinatorStateTopicReplicationFactor =
        Theme.Short("share.coordinator.state.topic.replication.factor", High).Default(3).AtLeast(1).ActedOn()
            .Doc("Replicas of __share_group_state; unless set, one for each broker, up to three.");

    public static readonly ConfigKey<short> ShareCoordinatorStateTopicMinIsr =
        Theme.Short("share.coordinator.state.topic.min.isr", High).Default(2).AtLeast(1).ActedOn()
            .Doc("min.insync.replicas of __share_group_state.");

    public static readonly ConfigKey<int> ShareCoordinatorStateTopicSegmentBytes =
        Theme.Int("share.coordinator.state.topic.segment.bytes", High).Default(104_857_600).AtLeast(1).ActedOn()
            .Doc("Segment size of __share_group_state.");

    public static readonly ConfigKey<int> ShareCoordinatorStateTopicCompressionCodec =
        Theme.Int("share.coordinator.state.topic.compression.codec", High).Default(0).ActedOn()
            .Doc("Compression codec of __share_group_state, by number.");

    public static readonly ConfigKey<int> ShareCoordinatorStateTopicPruneIntervalMs =
        Theme.Int("share.coordinator.state.topic.prune.interval.ms", Low).Default(300_000).AtLeast(1).Internal()
            .ActedOn()
            .Doc("Interval between removals of outdated share state.");

    public static readonly ConfigKey<bool> ErrorsDeadLetterQueueAutoCreateTopicsEnable =
        Theme.Boolean("errors.deadletterqueue.auto.create.topics.enable", Medium, ClusterWide).Default(false).ActedOn()
            .Doc("Create the dead-letter topic of a share group if it does not exist.");

    public static readonly ConfigKey<string> ErrorsDeadLetterQueueTopicNamePrefix =
        Theme.String("errors.deadletterqueue.topic.name.prefix", Medium, ClusterWide).Default("dlq.").ActedOn()
            .Doc("Prefix that the names of share groups' dead-letter topics must have.");

    public static readonly ConfigKey<bool> GroupShareAssignorOffloadEnable =
        Theme.Boolean("group.share.assignor.offload.enable", Medium, ClusterWide).Default(true).Internal()
            .Doc("Compute the assignments of share groups on a background thread.");

    public static readonly ConfigKey<string> GroupShareDlqManagerClassName =
        Theme.String("group.share.dlq.manager.class.name", Medium)
            .Default("org.apache.kafka.server.share.dlq.DefaultShareGroupDLQManager").Internal()
            .Doc("Class that writes the dead letters of share groups.");
}
