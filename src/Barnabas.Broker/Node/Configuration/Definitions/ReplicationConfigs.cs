using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.ConfigUpdateMode;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>Followers, ISR and leadership.</summary>
internal static class ReplicationConfigs
{
    public static readonly ThemeBuilder Theme = new("Replication");

    public static readonly ConfigKey<int> MinInSyncReplicas =
        Theme.Int("min.insync.replicas", High, ClusterWide).Default(1).AtLeast(1).ActedOn()
            .Doc("Smallest number of in-sync replicas for a write; unless set, 2 with three replicas or more.");

    public static readonly ConfigKey<bool?> ReplicateBeforeAck =
        Theme.Boolean("barnabas.replicate.before.ack", High, ClusterWide).Internal().ActedOn()
            .Doc("Treat acks=1 like acks=all. With false, a new leader can lack acknowledged records. "
                + "Unless set, it follows barnabas.flush.before.ack.");

    public static readonly ConfigKey<bool> UncleanLeaderElectionEnable =
        Theme.Boolean("unclean.leader.election.enable", High, ClusterWide).Default(false).ActedOn()
            .Doc("Allow a replica outside the ISR to become leader, which may lose records.");

    public static readonly ConfigKey<long> UncleanLeaderElectionIntervalMs =
        Theme.Long("unclean.leader.election.interval.ms", Medium).Default(300_000).AtLeast(1).Internal().ActedOn()
            .Doc("Interval between checks for partitions that need an unclean election.");

    public static readonly ConfigKey<bool> EligibleLeaderReplicasEnable =
        Theme.Boolean("eligible.leader.replicas.enable", High).Default(false).Only39()
            .Doc("Keep a set of replicas that may become leader when the ISR is empty.");

    public static readonly ConfigKey<bool> SickBrokersBypassEnable =
        Theme.Boolean("barnabas.sick.brokers.bypass.enable", Medium, ClusterWide).Default(true).Internal().ActedOn()
            .Doc("Take a slow or hung broker out of the ISRs that can spare it, and move its leaderships, within seconds.");

    public static readonly ConfigKey<bool> AutoLeaderRebalanceEnable =
        Theme.Boolean("auto.leader.rebalance.enable", High).Default(true).ActedOn()
            .Doc("Return leadership to preferred replicas periodically.");

    public static readonly ConfigKey<long> LeaderImbalanceCheckIntervalSeconds =
        Theme.Long("leader.imbalance.check.interval.seconds", High).Default(300).AtLeast(1).ActedOn()
            .Doc("Interval between checks for partitions that are not led by their preferred replica.");

    public static readonly ConfigKey<int> LeaderImbalancePerBrokerPercentage =
        Theme.Int("leader.imbalance.per.broker.percentage", High).Default(10).Only39()
            .Doc("Percentage of leaders that are not preferred replicas, per broker, at which leadership is rebalanced.");

    public static readonly ConfigKey<long> ReplicaLagTimeMaxMs =
        Theme.Long("replica.lag.time.max.ms", High).Default(30_000).ActedOn()
            .Doc("A follower that has not caught up for this long leaves the ISR.");

    public static readonly ConfigKey<long> ReplicaHighWatermarkCheckpointIntervalMs =
        Theme.Long("replica.high.watermark.checkpoint.interval.ms", High).Default(5000).ActedOn()
            .Doc("Interval between checkpoints of the high watermarks.");

    public static readonly ConfigKey<int> NumReplicaFetchers =
        Theme.Int("num.replica.fetchers", High, ClusterWide).Default(1).AtLeast(1).ActedOn()
            .Doc("Fetcher threads for each source broker and each log directory.");

    public static readonly ConfigKey<int?> NumReplicaAlterLogDirsThreads =
        Theme.Int("num.replica.alter.log.dirs.threads", High).ActedOn()
            .Doc("Threads that move replicas between directories.");

    public static readonly ConfigKey<int> ReplicaFetchMaxBytes =
        Theme.Int("replica.fetch.max.bytes", Medium).Default(1_048_576).AtLeast(0).ActedOn()
            .Doc("Bytes that a follower requests per partition.");

    public static readonly ConfigKey<int> ReplicaFetchMinBytes =
        Theme.Int("replica.fetch.min.bytes", High).Default(1).ActedOn()
            .Doc("Bytes that a leader waits for before it answers a follower.");

    public static readonly ConfigKey<int> ReplicaFetchResponseMaxBytes =
        Theme.Int("replica.fetch.response.max.bytes", Medium).Default(10_485_760).AtLeast(0).ActedOn()
            .Doc("Bytes that a follower requests per fetch.");

    public static readonly ConfigKey<int> ReplicaFetchWaitMaxMs =
        Theme.Int("replica.fetch.wait.max.ms", High).Default(500).ActedOn()
            .Doc("How long a leader waits for replica.fetch.min.bytes at most.");

    public static readonly ConfigKey<int> ReplicaFetchBackoffMs =
        Theme.Int("replica.fetch.backoff.ms", Medium).Default(1000).AtLeast(0).ActedOn()
            .Doc("Back-off of a follower after a failed fetch.");

    public static readonly ConfigKey<int> ReplicaSocketTimeoutMs =
        Theme.Int("replica.socket.timeout.ms", High).Default(30_000).ActedOn()
            .Doc("Time limit for a follower's requests.");

    public static readonly ConfigKey<int> ReplicaSocketReceiveBufferBytes =
        Theme.Int("replica.socket.receive.buffer.bytes", High).Default(65_536).ActedOn()
            .Doc("SO_RCVBUF of a follower's connection.");

    public static readonly ConfigKey<string?> ReplicaSelectorClass =
        Theme.String("replica.selector.class", Medium).ActedOn()
            .Doc("Class that selects the replica from which a consumer should read.");

    public static readonly ConfigKey<int> FetchMaxBytes =
        Theme.Int("fetch.max.bytes", Medium).Default(57_671_680).AtLeast(1_024).ActedOn()
            .Doc("Most bytes in one fetch response.");

    public static readonly ConfigKey<int> MaxIncrementalFetchSessionCacheSlots =
        Theme.Int("max.incremental.fetch.session.cache.slots", Medium).Default(1000).AtLeast(0).ActedOn()
            .Doc("Most fetch sessions of consumers. Followers have ten times as many slots of their own.");

    public static readonly ConfigKey<int> FetchPurgatoryPurgeIntervalRequests =
        Theme.Int("fetch.purgatory.purge.interval.requests", Medium).Default(1000)
            .NotNeeded("a completed request leaves its wait list at once")
            .Doc("Completed fetches that may stay in purgatory before it is purged.");

    public static readonly ConfigKey<int> ProducerPurgatoryPurgeIntervalRequests =
        Theme.Int("producer.purgatory.purge.interval.requests", Medium).Default(1000)
            .NotNeeded("a completed request leaves its wait list at once")
            .Doc("Completed produce requests that may stay in purgatory before it is purged.");

    public static readonly ConfigKey<int> DeleteRecordsPurgatoryPurgeIntervalRequests =
        Theme.Int("delete.records.purgatory.purge.interval.requests", Medium).Default(1)
            .NotNeeded("a completed request leaves its wait list at once")
            .Doc("Completed DeleteRecords requests that may stay in purgatory before it is purged.");

    public static readonly ConfigKey<int> ShareFetchPurgatoryPurgeIntervalRequests =
        Theme.Int("share.fetch.purgatory.purge.interval.requests", Medium).Default(1000)
            .NotNeeded("a completed request leaves its wait list at once")
            .Doc("Completed share fetches that may stay in purgatory before it is purged.");
}
