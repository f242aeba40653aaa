using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.ConfigUpdateMode;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>Consumer groups and their offsets.</summary>
internal static class GroupCoordinatorConfigs
{
    public static readonly ThemeBuilder Theme = new("Groups");

    public static readonly ConfigKey<int> GroupInitialRebalanceDelayMs =
        Theme.Int("group.initial.rebalance.delay.ms", Medium).Default(3000).ActedOn()
            .Doc("How long an empty classic group waits for more members before its first rebalance.");

    public static readonly ConfigKey<int> GroupMinSessionTimeoutMs =
        Theme.Int("group.min.session.timeout.ms", Medium).Default(6000).ActedOn()
            .Doc("Shortest session timeout that a classic member may request.");

    public static readonly ConfigKey<int> GroupMaxSessionTimeoutMs =
        Theme.Int("group.max.session.timeout.ms", Medium).Default(1_800_000).ActedOn()
            .Doc("Longest session timeout that a classic member may request.");

    public static readonly ConfigKey<int> GroupMaxSize =
        Theme.Int("group.max.size", Medium).Default(int.MaxValue).AtLeast(1).ActedOn()
            .Doc("Largest number of members in a classic group.");

    public static readonly ConfigKey<int> GroupCoordinatorThreads =
        Theme.Int("group.coordinator.threads", High).Default(4).AtLeast(1).ActedOn()
            .Doc("Most threads that load groups, compute assignments, and take work off the network threads when a coordinator is busy.");

    public static readonly ConfigKey<int> GroupCoordinatorBackgroundThreads =
        Theme.Int("group.coordinator.background.threads", High).Default(2).AtLeast(1)
            .NotNeeded("the broker sizes this itself")
            .Doc("Threads for computing assignments and matching topic patterns.");

    public static readonly ConfigKey<int> GroupCoordinatorAppendLingerMs =
        Theme.Int("group.coordinator.append.linger.ms", Medium).Default(-1).AtLeast(-1)
            .NotNeeded("writes are batched without a timer")
            .Doc("How long the coordinator collects writes for one batch; -1 adapts to the load.");

    public static readonly ConfigKey<int> GroupCoordinatorCachedBufferMaxBytes =
        Theme.Int("group.coordinator.cached.buffer.max.bytes", Medium, ClusterWide).Default(1_048_588).AtLeast(524_288)
            .NotNeeded("the broker sizes this itself")
            .Doc("Largest write buffer that the coordinator keeps for reuse.");

    public static readonly ConfigKey<bool> GroupCoordinatorNewEnable =
        Theme.Boolean("group.coordinator.new.enable", Medium).Default(false).Internal().Only39()
            .Doc("Use the newer group coordinator of Kafka 3.x; always on here.");

    public static readonly ConfigKey<IReadOnlyList<string>> GroupCoordinatorRebalanceProtocols =
        Theme.List("group.coordinator.rebalance.protocols", Medium).Default("classic,consumer,streams")
            .DistinctNonEmpty("consumer", "classic", "share", "streams").ActedOn()
            .Doc("Group protocols offered to clients.");

    public static readonly ConfigKey<IReadOnlyList<string>> GroupConsumerAssignors =
        Theme.List("group.consumer.assignors", Medium).Default("uniform,range").DistinctNonEmpty().ActedOn()
            .Doc("Server-side assignors of consumer groups; the first is the default.");

    public static readonly ConfigKey<int> GroupConsumerAssignmentIntervalMs =
        Theme.Int("group.consumer.assignment.interval.ms", Medium, ClusterWide).Default(1000).AtLeast(0).ActedOn()
            .Doc("Shortest time between two assignments of a consumer group.");

    public static readonly ConfigKey<int> GroupConsumerMinAssignmentIntervalMs =
        Theme.Int("group.consumer.min.assignment.interval.ms", Medium).Default(0).AtLeast(0).ActedOn()
            .Doc("Smallest consumer.assignment.interval.ms that a group may set.");

    public static readonly ConfigKey<int> GroupConsumerMaxAssignmentIntervalMs =
        Theme.Int("group.consumer.max.assignment.interval.ms", Medium).Default(15_000).AtLeast(0).ActedOn()
            .Doc("Largest consumer.assignment.interval.ms that a group may set.");

    public static readonly ConfigKey<int> GroupConsumerHeartbeatIntervalMs =
        Theme.Int("group.consumer.heartbeat.interval.ms", Medium).Default(5000).AtLeast(1).ActedOn()
            .Doc("Heartbeat interval given to members of consumer groups.");

    public static readonly ConfigKey<int> GroupConsumerMinHeartbeatIntervalMs =
        Theme.Int("group.consumer.min.heartbeat.interval.ms", Medium).Default(5000).AtLeast(1).ActedOn()
            .Doc("Smallest consumer.heartbeat.interval.ms that a group may set.");

    public static readonly ConfigKey<int> GroupConsumerMaxHeartbeatIntervalMs =
        Theme.Int("group.consumer.max.heartbeat.interval.ms", Medium).Default(15_000).AtLeast(1).ActedOn()
            .Doc("Largest consumer.heartbeat.interval.ms that a group may set.");

    public static readonly ConfigKey<int> GroupConsumerSessionTimeoutMs =
        Theme.Int("group.consumer.session.timeout.ms", Medium).Default(45_000).AtLeast(1).ActedOn()
            .Doc("Time without a heartbeat after which a member of a consumer group is removed.");

    public static readonly ConfigKey<int> GroupConsumerMinSessionTimeoutMs =
        Theme.Int("group.consumer.min.session.timeout.ms", Medium).Default(45_000).AtLeast(1).ActedOn()
            .Doc("Smallest consumer.session.timeout.ms that a group may set.");

    public static readonly ConfigKey<int> GroupConsumerMaxSessionTimeoutMs =
        Theme.Int("group.consumer.max.session.timeout.ms", Medium).Default(60_000).AtLeast(1).ActedOn()
            .Doc("Largest consumer.session.timeout.ms that a group may set.");

    public static readonly ConfigKey<int> GroupConsumerMaxSize =
        Theme.Int("group.consumer.max.size", Medium).Default(int.MaxValue).AtLeast(1).ActedOn()
            .Doc("Largest number of members in a consumer group.");

    public static readonly ConfigKey<string> GroupConsumerMigrationPolicy =
        Theme.String("group.consumer.migration.policy", Medium).Default("bidirectional")
            .OneOfIgnoringCase("DISABLED", "DOWNGRADE", "UPGRADE", "BIDIRECTIONAL").ActedOn()
            .Doc("In which direction a group may switch between the classic and the consumer protocol.");

    public static readonly ConfigKey<int> GroupConsumerRegexRefreshIntervalMs =
        Theme.Int("group.consumer.regex.refresh.interval.ms", Medium).Default(600_000).AtLeast(10_000).Internal()
            .ActedOn()
            .Doc("Interval between evaluations of a group's topic pattern.");

    public static readonly ConfigKey<int> OffsetMetadataMaxBytes =
        Theme.Int("offset.metadata.max.bytes", High).Default(4096).ActedOn()
            .Doc("Longest metadata text that a client may store with an offset.");

    public static readonly ConfigKey<int> OffsetsCommitTimeoutMs =
        Theme.Int("offsets.commit.timeout.ms", High).Default(5000).AtLeast(1).ActedOn()
            .Doc("Longest wait until an offset commit is replicated.");

    public static readonly ConfigKey<short> OffsetsCommitRequiredAcks =
        Theme.Short("offsets.commit.required.acks", High).Default(-1).Only39()
            .Doc("Acknowledgements that an offset commit needs.");

    public static readonly ConfigKey<int> OffsetsLoadBufferSize =
        Theme.Int("offsets.load.buffer.size", High).Default(5_242_880).AtLeast(1).ActedOn()
            .Doc("The most bytes per read while offsets are loaded.");

    public static readonly ConfigKey<int> OffsetsRetentionMinutes =
        Theme.Int("offsets.retention.minutes", High).Default(10_080).AtLeast(1).ActedOn()
            .Doc("How long the offsets of an empty group are kept. Unless this is set, they stay as long as their topic keeps records, up to a year.");

    public static readonly ConfigKey<long> OffsetsRetentionCheckIntervalMs =
        Theme.Long("offsets.retention.check.interval.ms", High).Default(600_000).AtLeast(1).ActedOn()
            .Doc("Interval between checks for expired offsets.");

    public static readonly ConfigKey<int> OffsetsTopicNumPartitions =
        Theme.Int("offsets.topic.num.partitions", High).Default(50).AtLeast(1).ActedOn()
            .Doc("Partitions of __consumer_offsets; must never change.");

    public static readonly ConfigKey<short> OffsetsTopicReplicationFactor =
        Theme.Short("offsets.topic.replication.factor", High).Default(3).AtLeast(1).ActedOn()
            .Doc("Replicas of __consumer_offsets; unless set, one for each broker, up to three.");

    public static readonly ConfigKey<int> OffsetsTopicSegmentBytes =
        Theme.Int("offsets.topic.segment.bytes", High).Default(104_857_600).AtLeast(1).ActedOn()
            .Doc("Segment size of __consumer_offsets.");

    public static readonly ConfigKey<int> OffsetsTopicCompressionCodec =
        Theme.Int("offsets.topic.compression.codec", High).Default(0).ActedOn()
            .Doc("Compression codec of __consumer_offsets, by number.");

    public static readonly ConfigKey<bool> GroupConsumerAssignorOffloadEnable =
        Theme.Boolean("group.consumer.assignor.offload.enable", Medium, ClusterWide).Default(true).Internal()
            .Doc("Compute the assignments of consumer groups on a background thread.");
}
