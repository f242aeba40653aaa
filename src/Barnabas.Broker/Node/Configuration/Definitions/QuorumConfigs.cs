using Barnabas.Broker.Configuration.Constraints;
using static Barnabas.Broker.Configuration.ConfigImportance;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>The controller quorum and its metadata log.</summary>
internal static class QuorumConfigs
{
    public static readonly ThemeBuilder Theme = new("Quorum");

    public static readonly ConfigKey<IReadOnlyList<string>> ControllerQuorumVoters =
        Theme.List("controller.quorum.voters", High).Default("").Must(new AnyListConstraint()).ActedOn()
            .Doc("Voters of a static quorum, as id@host:port. If it is not set, a single node is its own quorum.");

    public static readonly ConfigKey<IReadOnlyList<string>> ControllerQuorumBootstrapServers =
        Theme.List("controller.quorum.bootstrap.servers", High).Default("").Must(new AnyListConstraint()).ActedOn()
            .Doc("Addresses through which a node finds a dynamic quorum.");

    public static readonly ConfigKey<bool> ControllerQuorumAutoJoinEnable =
        Theme.Boolean("controller.quorum.auto.join.enable", Low).Default(false).ActedOn()
            .Doc("Let a new controller add itself to the voters.");

    public static readonly ConfigKey<int> ControllerQuorumElectionTimeoutMs =
        Theme.Int("controller.quorum.election.timeout.ms", High).Default(1000).AtLeast(0).ActedOn()
            .Doc("How long a candidate waits for votes before it starts a new election.");

    public static readonly ConfigKey<int> ControllerQuorumElectionBackoffMaxMs =
        Theme.Int("controller.quorum.election.backoff.max.ms", High).Default(1000).AtLeast(0).ActedOn()
            .Doc("Longest random back-off between elections.");

    public static readonly ConfigKey<int> ControllerQuorumFetchTimeoutMs =
        Theme.Int("controller.quorum.fetch.timeout.ms", High).Default(2000).AtLeast(0).ActedOn()
            .Doc("How long a follower goes without a successful fetch from the leader before it starts an election.");

    public static readonly ConfigKey<int> ControllerQuorumRequestTimeoutMs =
        Theme.Int("controller.quorum.request.timeout.ms", Medium).Default(2000).AtLeast(0).ActedOn()
            .Doc("Longest wait for a response from another quorum member.");

    public static readonly ConfigKey<int> ControllerQuorumRetryBackoffMs =
        Theme.Int("controller.quorum.retry.backoff.ms", Low).Default(20).AtLeast(0).ActedOn()
            .Doc("Back-off before a failed quorum request is retried.");

    public static readonly ConfigKey<int> ControllerQuorumAppendLingerMs =
        Theme.Int("controller.quorum.append.linger.ms", Medium).Default(25).AtLeast(0)
            .NotNeeded("writes are batched without a timer")
            .Doc("How long the leader collects writes before it flushes them to disk.");

    public static readonly ConfigKey<int> ControllerQuorumFetchMaxBytes =
        Theme.Int("controller.quorum.fetch.max.bytes", Low).Default(1_048_576).AtLeast(1).NotNeeded("the size is fixed")
            .Doc("Most bytes in one fetch of the metadata log.");

    public static readonly ConfigKey<int> ControllerQuorumFetchSnapshotMaxBytes =
        Theme.Int("controller.quorum.fetch.snapshot.max.bytes", Low).Default(1_048_576).AtLeast(1)
            .NotNeeded("the size is fixed")
            .Doc("Most bytes in one fetch of a metadata snapshot.");

    public static readonly ConfigKey<int> ControllerSocketTimeoutMs =
        Theme.Int("controller.socket.timeout.ms", Medium).Default(30_000)
            .NotNeeded("request.timeout.ms limits these requests")
            .Doc("Time limit for requests between broker and controller.");

    public static readonly ConfigKey<long> ControllerPerformanceSamplePeriodMs =
        Theme.Long("controller.performance.sample.period.ms", Medium).Default(60_000).AtLeast(100).Internal()
            .NotNeeded("events are not sampled")
            .Doc("Period over which the controller samples the duration of its events.");

    public static readonly ConfigKey<long> ControllerPerformanceAlwaysLogThresholdMs =
        Theme.Long("controller.performance.always.log.threshold.ms", Medium).Default(2000).AtLeast(0).Internal()
            .NotNeeded("events are not sampled")
            .Doc("Controller events slower than this are always logged.");

    public static readonly ConfigKey<string?> MetadataLogDir =
        Theme.String("metadata.log.dir", High).ActedOn()
            .Doc("Directory of the metadata log; by default the first log directory.");

    public static readonly ConfigKey<int> MetadataLogSegmentBytes =
        Theme.Int("metadata.log.segment.bytes", High).Default(1_073_741_824).AtLeast(8_388_608).ActedOn()
            .Doc("Segment size of the metadata log.");

    public static readonly ConfigKey<int> MetadataLogSegmentMinBytes =
        Theme.Int("metadata.log.segment.min.bytes", High).Default(8_388_608).AtLeast(12).Internal().Only39()
            .Doc("Older key for the smallest metadata.log.segment.bytes, for tests.");

    public static readonly ConfigKey<long> MetadataLogSegmentMs =
        Theme.Long("metadata.log.segment.ms", High).Default(604_800_000).ActedOn()
            .Doc("Age at which a segment of the metadata log is rolled.");

    public static readonly ConfigKey<long> MetadataLogMaxRecordBytesBetweenSnapshots =
        Theme.Long("metadata.log.max.record.bytes.between.snapshots", High).Default(20_971_520).AtLeast(1).ActedOn()
            .Doc("Size of new metadata records that triggers a snapshot.");

    public static readonly ConfigKey<long> MetadataLogMaxSnapshotIntervalMs =
        Theme.Long("metadata.log.max.snapshot.interval.ms", High).Default(3_600_000).AtLeast(0).ActedOn()
            .Doc("Longest time between two metadata snapshots; 0 means no limit.");

    public static readonly ConfigKey<long> MetadataMaxRetentionBytes =
        Theme.Long("metadata.max.retention.bytes", High).Default(104_857_600).ActedOn()
            .Doc("Size of the metadata log and its snapshots above which old ones are deleted.");

    public static readonly ConfigKey<long> MetadataMaxRetentionMs =
        Theme.Long("metadata.max.retention.ms", High).Default(604_800_000).ActedOn()
            .Doc("Age at which metadata segments and snapshots are deleted.");

    public static readonly ConfigKey<int> MetadataMaxIdleIntervalMs =
        Theme.Int("metadata.max.idle.interval.ms", Low).Default(500).AtLeast(0)
            .NotNeeded("an idle controller writes nothing")
            .Doc("How long the active controller may be idle before it writes a no-op record; 0 turns this off.");

    public static readonly ConfigKey<int?> InternalMetadataLogSegmentBytes =
        Theme.Int("internal.metadata.log.segment.bytes", Low).Internal().ActedOn()
            .Doc("Segment size of the metadata log without a lower limit, for tests.");

    public static readonly ConfigKey<int> InternalMetadataMaxBatchSizeInBytes =
        Theme.Int("internal.metadata.max.batch.size.in.bytes", Low).Default(8_388_608).Internal()
            .NotNeeded("only Apache Kafka's tests set it")
            .Doc("Largest batch that is appended to the metadata log.");

    public static readonly ConfigKey<long> InternalMetadataDeleteDelayMillis =
        Theme.Long("internal.metadata.delete.delay.millis", Low).Default(60_000).Internal()
            .NotNeeded("only Apache Kafka's tests set it")
            .Doc("Delay before metadata files are removed.");
}
