using Barnabas.Broker.Configuration.Constraints;
using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.Definitions.Declare;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>The controller quorum and its metadata log.</summary>
internal static class QuorumConfigs
{
    public static IReadOnlyList<ConfigDefinition> All { get; } =
    [
        List("controller.quorum.voters", High).Default("").Must(new AnyListConstraint()).ActedOn()
            .Doc("Voters of a static quorum, as id@host:port. If it is not set, a single node is its own quorum."),
        List("controller.quorum.bootstrap.servers", High).Default("").Must(new AnyListConstraint()).ActedOn()
            .Doc("Addresses through which a node finds a dynamic quorum."),
        Boolean("controller.quorum.auto.join.enable", Low).Default(false).ActedOn()
            .Doc("Let a new controller add itself to the voters."),
        Int("controller.quorum.election.timeout.ms", High).Default(1000).AtLeast(0).ActedOn()
            .Doc("How long a candidate waits for votes before it starts a new election."),
        Int("controller.quorum.election.backoff.max.ms", High).Default(1000).AtLeast(0).ActedOn()
            .Doc("Longest random back-off between elections."),
        Int("controller.quorum.fetch.timeout.ms", High).Default(2000).AtLeast(0).ActedOn()
            .Doc("How long a follower goes without a successful fetch from the leader before it starts an election."),
        Int("controller.quorum.request.timeout.ms", Medium).Default(2000).AtLeast(0).ActedOn()
            .Doc("Longest wait for a response from another quorum member."),
        Int("controller.quorum.retry.backoff.ms", Low).Default(20).AtLeast(0).ActedOn()
            .Doc("Back-off before a failed quorum request is retried."),
        Int("controller.quorum.append.linger.ms", Medium).Default(25).AtLeast(0).NotNeeded("writes are batched without a timer")
            .Doc("How long the leader collects writes before it flushes them to disk."),
        Int("controller.quorum.fetch.max.bytes", Low).Default(1_048_576).AtLeast(1).NotNeeded("the size is fixed")
            .Doc("Most bytes in one fetch of the metadata log."),
        Int("controller.quorum.fetch.snapshot.max.bytes", Low).Default(1_048_576).AtLeast(1).NotNeeded("the size is fixed")
            .Doc("Most bytes in one fetch of a metadata snapshot."),
        Int("controller.socket.timeout.ms", Medium).Default(30_000).NotNeeded("request.timeout.ms limits these requests")
            .Doc("Time limit for requests between broker and controller."),
        Long("controller.performance.sample.period.ms", Medium).Default(60_000).AtLeast(100).Internal().NotNeeded("events are not sampled")
            .Doc("Period over which the controller samples the duration of its events."),
        Long("controller.performance.always.log.threshold.ms", Medium).Default(2000).AtLeast(0).Internal().NotNeeded("events are not sampled")
            .Doc("Controller events slower than this are always logged."),
        String("metadata.log.dir", High).ActedOn()
            .Doc("Directory of the metadata log; by default the first log directory."),
        Int("metadata.log.segment.bytes", High).Default(1_073_741_824).AtLeast(8_388_608).ActedOn()
            .Doc("Segment size of the metadata log."),
        Int("metadata.log.segment.min.bytes", High).Default(8_388_608).AtLeast(12).Internal().Only39()
            .Doc("Older key for the smallest metadata.log.segment.bytes, for tests."),
        Long("metadata.log.segment.ms", High).Default(604_800_000).ActedOn()
            .Doc("Age at which a segment of the metadata log is rolled."),
        Long("metadata.log.max.record.bytes.between.snapshots", High).Default(20_971_520).AtLeast(1).ActedOn()
            .Doc("Size of new metadata records that triggers a snapshot."),
        Long("metadata.log.max.snapshot.interval.ms", High).Default(3_600_000).AtLeast(0).ActedOn()
            .Doc("Longest time between two metadata snapshots; 0 means no limit."),
        Long("metadata.max.retention.bytes", High).Default(104_857_600).ActedOn()
            .Doc("Size of the metadata log and its snapshots above which old ones are deleted."),
        Long("metadata.max.retention.ms", High).Default(604_800_000).ActedOn()
            .Doc("Age at which metadata segments and snapshots are deleted."),
        Int("metadata.max.idle.interval.ms", Low).Default(500).AtLeast(0).NotNeeded("an idle controller writes nothing")
            .Doc("How long the active controller may be idle before it writes a no-op record; 0 turns this off."),
        Int("internal.metadata.log.segment.bytes", Low).Internal().ActedOn()
            .Doc("Segment size of the metadata log without a lower limit, for tests."),
        Int("internal.metadata.max.batch.size.in.bytes", Low).Default(8_388_608).Internal().NotNeeded("only Apache Kafka's tests set it")
            .Doc("Largest batch that is appended to the metadata log."),
        Long("internal.metadata.delete.delay.millis", Low).Default(60_000).Internal().NotNeeded("only Apache Kafka's tests set it")
            .Doc("Delay before metadata files are removed."),
    ];
}
