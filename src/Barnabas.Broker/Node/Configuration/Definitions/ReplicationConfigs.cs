using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.ConfigUpdateMode;
using static Barnabas.Broker.Configuration.Definitions.Declare;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>Followers, ISR and leadership.</summary>
internal static class ReplicationConfigs
{
    public static IReadOnlyList<ConfigDefinition> All { get; } =
    [
        Int("min.insync.replicas", High, ClusterWide).Default(1).AtLeast(1).ActedOn()
            .Doc("Smallest number of in-sync replicas for a write with acks=all."),
        Boolean("unclean.leader.election.enable", High, ClusterWide).Default(false).ActedOn()
            .Doc("Allow a replica outside the ISR to become leader, which may lose records."),
        Long("unclean.leader.election.interval.ms", Medium).Default(300_000).AtLeast(1).Internal().ActedOn()
            .Doc("Interval between checks for partitions that need an unclean election."),
        Boolean("eligible.leader.replicas.enable", High).Default(false).Only39()
            .Doc("Keep a set of replicas that may become leader when the ISR is empty."),
        Boolean("auto.leader.rebalance.enable", High).Default(true).ActedOn()
            .Doc("Return leadership to preferred replicas periodically."),
        Long("leader.imbalance.check.interval.seconds", High).Default(300).AtLeast(1).ActedOn()
            .Doc("Interval between checks for partitions that are not led by their preferred replica."),
        Int("leader.imbalance.per.broker.percentage", High).Default(10).Only39()
            .Doc("Percentage of leaders that are not preferred replicas, per broker, at which leadership is rebalanced."),
        Long("replica.lag.time.max.ms", High).Default(30_000).ActedOn()
            .Doc("A follower that has not caught up for this long leaves the ISR."),
        Long("replica.high.watermark.checkpoint.interval.ms", High).Default(5000).ActedOn()
            .Doc("Interval between checkpoints of the high watermarks."),
        Int("num.replica.fetchers", High, ClusterWide).Default(1).AtLeast(1).ActedOn()
            .Doc("Fetcher threads per source broker."),
        Int("num.replica.alter.log.dirs.threads", High).ActedOn()
            .Doc("Threads that move replicas between directories."),
        Int("replica.fetch.max.bytes", Medium).Default(1_048_576).AtLeast(0).ActedOn()
            .Doc("Bytes that a follower requests per partition."),
        Int("replica.fetch.min.bytes", High).Default(1).ActedOn()
            .Doc("Bytes that a leader waits for before it answers a follower."),
        Int("replica.fetch.response.max.bytes", Medium).Default(10_485_760).AtLeast(0).ActedOn()
            .Doc("Bytes that a follower requests per fetch."),
        Int("replica.fetch.wait.max.ms", High).Default(500).ActedOn()
            .Doc("How long a leader waits for replica.fetch.min.bytes at most."),
        Int("replica.fetch.backoff.ms", Medium).Default(1000).AtLeast(0).ActedOn()
            .Doc("Back-off of a follower after a failed fetch."),
        Int("replica.socket.timeout.ms", High).Default(30_000).ActedOn()
            .Doc("Time limit for a follower's requests."),
        Int("replica.socket.receive.buffer.bytes", High).Default(65_536).ActedOn()
            .Doc("SO_RCVBUF of a follower's connection."),
        String("replica.selector.class", Medium).ActedOn()
            .Doc("Class that selects the replica from which a consumer should read."),
        Int("fetch.max.bytes", Medium).Default(57_671_680).AtLeast(1_024).ActedOn()
            .Doc("Most bytes in one fetch response."),
        Int("max.incremental.fetch.session.cache.slots", Medium).Default(1000).AtLeast(0).ActedOn()
            .Doc("Most fetch sessions kept at a time."),
        Int("fetch.purgatory.purge.interval.requests", Medium).Default(1000).NotNeeded("a completed request leaves its wait list at once")
            .Doc("Completed fetches that may stay in purgatory before it is purged."),
        Int("producer.purgatory.purge.interval.requests", Medium).Default(1000).NotNeeded("a completed request leaves its wait list at once")
            .Doc("Completed produce requests that may stay in purgatory before it is purged."),
        Int("delete.records.purgatory.purge.interval.requests", Medium).Default(1).NotNeeded("a completed request leaves its wait list at once")
            .Doc("Completed DeleteRecords requests that may stay in purgatory before it is purged."),
        Int("share.fetch.purgatory.purge.interval.requests", Medium).Default(1000).NotNeeded("a completed request leaves its wait list at once")
            .Doc("Completed share fetches that may stay in purgatory before it is purged."),
    ];
}
