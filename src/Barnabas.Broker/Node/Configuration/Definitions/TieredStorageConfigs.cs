using Barnabas.Broker.Configuration.Constraints;
using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.ConfigUpdateMode;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>Tiered storage: segments in remote storage.</summary>
internal static class TieredStorageConfigs
{
    public static readonly ThemeBuilder Theme = new("Tiered storage");

    public static readonly ConfigKey<string> RemoteStorageUrl =
        Theme.String("barnabas.remote.storage.url", Medium).Default("").Must(new StoreUrlConstraint()).Internal().ActedOn()
            .Doc("Turns tiered storage on, with this store: file:///directory, s3://bucket/prefix or azure://container/prefix?account=name.");

    public static readonly ConfigKey<long> RemoteStorageCacheBytes =
        Theme.Long("barnabas.remote.storage.cache.bytes", Low).Default(1_073_741_824).AtLeast(0).Internal().ActedOn()
            .Doc("Disk space for cached remote records, in the first log directory; 0 keeps them only in memory.");

    public static readonly ConfigKey<long> RemoteStorageSweepIntervalMs =
        Theme.Long("barnabas.remote.storage.sweep.interval.ms", Low).Default(86_400_000).AtLeast(1).Internal().ActedOn()
            .Doc("Interval between listings of the whole remote store, which delete what abandoned uploads have left, and between erasures of expired records from the backup.");

    public static readonly ConfigKey<int> RemoteStorageBackupIntervalMs =
        Theme.Int("barnabas.remote.storage.backup.interval.ms", Low).Default(60_000).AtLeast(10).Internal().ActedOn()
            .Doc("How often a broker with a remote store saves the changes that barnabas restore needs. A restore loses at most twice this time.");

    public static readonly ConfigKey<string> RemoteStorageBackupRecords =
        Theme.String("barnabas.remote.storage.backup.records", Medium, ClusterWide).Default("auto").OneOf("auto", "true", "false")
            .Internal().ActedOn()
            .Doc("Save the records of all topics in the remote store. With auto, unless an earlier release or Apache Kafka's settings chose it.");

    public static readonly ConfigKey<IReadOnlyList<string>> RemoteStorageBackupExcludeTopics =
        Theme.List("barnabas.remote.storage.backup.exclude.topics", Medium, ClusterWide).Default("").Internal().ActedOn()
            .Doc("Topics whose records the backup leaves out; * stands for any characters.");

    public static readonly ConfigKey<long> RemoteStorageBackupDeletedRetentionMs =
        Theme.Long("barnabas.remote.storage.backup.deleted.retention.ms", Medium, ClusterWide).Default(604_800_000).AtLeast(0)
            .Internal().ActedOn()
            .Doc("How long the backup keeps a deleted or excluded topic, and the restore point from before a loss of records; 0 keeps neither.");

    public static readonly ConfigKey<long?> RemoteStorageBackupHistoryMs =
        Theme.Long("barnabas.remote.storage.backup.history.ms", Medium, ClusterWide).AtLeast(0).Internal().ActedOn()
            .Doc("How long the backup keeps earlier restore points, at most as long as deleted topics; 0 keeps none. "
                + "If not set: 24 hours, or 0 for a backup that release 0.5.0 has written.");

    public static readonly ConfigKey<bool> RemoteStorageBackupScramCredentials =
        Theme.Boolean("barnabas.remote.storage.backup.scram.credentials", Medium, ClusterWide).Default(false).Internal().ActedOn()
            .Doc("Save the salted SCRAM verifiers, so that users can log in after a restore. Readers of the store can then try to guess passwords.");

    public static readonly ConfigKey<int> RemoteStorageBackupShutdownTimeoutMs =
        Theme.Int("barnabas.remote.storage.backup.shutdown.timeout.ms", Low, ClusterWide).Default(5000).Between(0, 180_000)
            .Internal().ActedOn()
            .Doc("How long a clean shutdown waits for a last restore point; 0 requests none.");

    public static readonly ConfigKey<bool> RemoteLogStorageSystemEnable =
        Theme.Boolean("remote.log.storage.system.enable", Medium).Default(false).ActedOn()
            .Doc("Enable tiered storage on this broker.");

    public static readonly ConfigKey<string?> RemoteLogStorageManagerClassName =
        Theme.String("remote.log.storage.manager.class.name", Medium)
            .Must(new TextConstraint(EmptyAllowed: false, NullAllowed: true)).ActedOn()
            .Doc("Class that stores segments in remote storage.");

    public static readonly ConfigKey<string?> RemoteLogStorageManagerClassPath =
        Theme.String("remote.log.storage.manager.class.path", Medium).NotNeeded("the stores are built in")
            .Doc("Class path of the remote storage class.");

    public static readonly ConfigKey<string> RemoteLogStorageManagerImplPrefix =
        Theme.String("remote.log.storage.manager.impl.prefix", Medium).Default("rsm.config.")
            .Must(new TextConstraint(EmptyAllowed: false, NullAllowed: true)).ActedOn()
            .Doc("Prefix of the keys that are passed to the remote storage class.");

    public static readonly ConfigKey<string> RemoteLogMetadataManagerClassName =
        Theme.String("remote.log.metadata.manager.class.name", Medium)
            .Default("org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager")
            .Must(new TextConstraint(EmptyAllowed: false, NullAllowed: true)).ActedOn()
            .Doc("Class that stores the metadata of remote segments.");

    public static readonly ConfigKey<string?> RemoteLogMetadataManagerClassPath =
        Theme.String("remote.log.metadata.manager.class.path", Medium).NotNeeded("the metadata manager is built in")
            .Doc("Class path of the remote metadata class.");

    public static readonly ConfigKey<string> RemoteLogMetadataManagerImplPrefix =
        Theme.String("remote.log.metadata.manager.impl.prefix", Medium).Default("rlmm.config.")
            .Must(new TextConstraint(EmptyAllowed: false, NullAllowed: true)).ActedOn()
            .Doc("Prefix of the keys that are passed to the remote metadata class.");

    public static readonly ConfigKey<string?> RemoteLogMetadataManagerListenerName =
        Theme.String("remote.log.metadata.manager.listener.name", Medium)
            .Must(new TextConstraint(EmptyAllowed: false, NullAllowed: true))
            .NotNeeded("brokers reach the metadata topic through the inter-broker listener")
            .Doc("Listener that the remote metadata class connects to.");

    public static readonly ConfigKey<int> RemoteLogMetadataCustomMetadataMaxBytes =
        Theme.Int("remote.log.metadata.custom.metadata.max.bytes", Low).Default(128).AtLeast(0)
            .Doc("Most bytes of custom metadata that the remote storage class may add to a segment.");

    public static readonly ConfigKey<long> RemoteLogIndexFileCacheTotalSizeBytes =
        Theme.Long("remote.log.index.file.cache.total.size.bytes", Low, ClusterWide).Default(1_073_741_824).AtLeast(1)
            .Doc("Disk space for cached indexes of remote segments.");

    public static readonly ConfigKey<long> RemoteLogIndexFileCacheTtlMs =
        Theme.Long("remote.log.index.file.cache.ttl.ms", Low).Default(900_000).AtLeast(-1).Internal()
            .Doc("Remove the index of a remote segment from the cache if it was not used for this long.");

    public static readonly ConfigKey<int> RemoteLogManagerThreadPoolSize =
        Theme.Int("remote.log.manager.thread.pool.size", Medium).Default(2).AtLeast(1)
            .Doc("Threads of the remote log manager.");

    public static readonly ConfigKey<int> RemoteLogManagerCopierThreadPoolSize =
        Theme.Int("remote.log.manager.copier.thread.pool.size", Medium, ClusterWide).Default(10).AtLeast(1).ActedOn()
            .Doc("Most segments that are uploaded at a time.");

    public static readonly ConfigKey<int> RemoteLogManagerExpirationThreadPoolSize =
        Theme.Int("remote.log.manager.expiration.thread.pool.size", Medium, ClusterWide).Default(10).AtLeast(1).ActedOn()
            .Doc("Most partitions whose remote segments are deleted at a time.");

    public static readonly ConfigKey<int> RemoteLogManagerFollowerThreadPoolSize =
        Theme.Int("remote.log.manager.follower.thread.pool.size", Medium, ClusterWide).Default(2).AtLeast(1)
            .Doc("Threads for the remote tasks of follower partitions.");

    public static readonly ConfigKey<long> RemoteLogManagerTaskIntervalMs =
        Theme.Long("remote.log.manager.task.interval.ms", Low).Default(30_000).AtLeast(1).ActedOn()
            .Doc("Interval between runs of a partition's remote tasks.");

    public static readonly ConfigKey<long> RemoteLogManagerTaskRetryBackoffMs =
        Theme.Long("remote.log.manager.task.retry.backoff.ms", Low).Default(500).AtLeast(1).Internal()
            .Doc("Initial back-off before a failed remote task is retried.");

    public static readonly ConfigKey<long> RemoteLogManagerTaskRetryBackoffMaxMs =
        Theme.Long("remote.log.manager.task.retry.backoff.max.ms", Low).Default(30_000).AtLeast(1).Internal()
            .Doc("Longest back-off before a failed remote task is retried.");

    public static readonly ConfigKey<double> RemoteLogManagerTaskRetryJitter =
        Theme.Double("remote.log.manager.task.retry.jitter", Low).Default(0.2).Between(0, 0.5m).Internal()
            .Doc("Random share of the back-off before a failed remote task is retried.");

    public static readonly ConfigKey<long> RemoteLogManagerCopyMaxBytesPerSecond =
        Theme.Long("remote.log.manager.copy.max.bytes.per.second", Medium, ClusterWide).Default(long.MaxValue)
            .AtLeast(1).ActedOn()
            .Doc("Most bytes copied to remote storage in a second.");

    public static readonly ConfigKey<int> RemoteLogManagerCopyQuotaWindowNum =
        Theme.Int("remote.log.manager.copy.quota.window.num", Medium).Default(11).AtLeast(1)
            .Doc("Samples kept for the limit on copying.");

    public static readonly ConfigKey<int> RemoteLogManagerCopyQuotaWindowSizeSeconds =
        Theme.Int("remote.log.manager.copy.quota.window.size.seconds", Medium).Default(1).AtLeast(1)
            .Doc("Length of a sample for the limit on copying.");

    public static readonly ConfigKey<long> RemoteLogManagerFetchMaxBytesPerSecond =
        Theme.Long("remote.log.manager.fetch.max.bytes.per.second", Medium, ClusterWide).Default(long.MaxValue)
            .AtLeast(1).ActedOn()
            .Doc("Most bytes read from remote storage in a second.");

    public static readonly ConfigKey<int> RemoteLogManagerFetchQuotaWindowNum =
        Theme.Int("remote.log.manager.fetch.quota.window.num", Medium).Default(11).AtLeast(1).ActedOn()
            .Doc("Samples kept for the limit on reading.");

    public static readonly ConfigKey<int> RemoteLogManagerFetchQuotaWindowSizeSeconds =
        Theme.Int("remote.log.manager.fetch.quota.window.size.seconds", Medium).Default(1).AtLeast(1).ActedOn()
            .Doc("Length of a sample for the limit on reading.");

    public static readonly ConfigKey<int> RemoteLogReaderThreads =
        Theme.Int("remote.log.reader.threads", Medium, ClusterWide).Default(10).AtLeast(1).ActedOn()
            .Doc("Most downloads from remote storage at a time. A change takes effect at the next start.");

    public static readonly ConfigKey<int> RemoteLogReaderMaxPendingTasks =
        Theme.Int("remote.log.reader.max.pending.tasks", Medium).Default(100).AtLeast(1).ActedOn()
            .Doc("Most remote reads that may be queued.");

    public static readonly ConfigKey<int> RemoteFetchMaxWaitMs =
        Theme.Int("remote.fetch.max.wait.ms", Medium, ClusterWide).Default(500).AtLeast(1).ActedOn()
            .Doc("Longest time that a fetch waits for a remote read.");

    public static readonly ConfigKey<long> RemoteListOffsetsRequestTimeoutMs =
        Theme.Long("remote.list.offsets.request.timeout.ms", Medium, ClusterWide).Default(30_000).AtLeast(1).ActedOn()
            .Doc("Longest time that ListOffsets waits for a remote look-up.");

    public static readonly ConfigKey<long> LogLocalRetentionMs =
        Theme.Long("log.local.retention.ms", Medium, ClusterWide).Default(-2).AtLeast(-2).ActedOn()
            .Doc("Age at which a segment that is in remote storage is deleted from the local disk; -2 follows log.retention.ms.");

    public static readonly ConfigKey<long> LogLocalRetentionBytes =
        Theme.Long("log.local.retention.bytes", Medium, ClusterWide).Default(-2).AtLeast(-2).ActedOn()
            .Doc("Size above which segments that are in remote storage are deleted from the local disk; -2 follows log.retention.bytes.");

    public static readonly ConfigKey<bool> FollowerFetchLastTieredOffsetEnable =
        Theme.Boolean("follower.fetch.last.tiered.offset.enable", Medium, ClusterWide).Default(false).ActedOn()
            .Doc("Let a new follower start at the last offset in remote storage.");

    public static readonly ConfigKey<long> LogRemoteCopyLagBytes =
        Theme.Long("log.remote.copy.lag.bytes", Medium, ClusterWide).Default(-1).AtLeast(-1).ActedOn()
            .Doc("How many bytes must follow a segment before it is copied to remote storage.");

    public static readonly ConfigKey<long> LogRemoteCopyLagMs =
        Theme.Long("log.remote.copy.lag.ms", Medium, ClusterWide).Default(0).AtLeast(-1).ActedOn()
            .Doc("How old a segment must be before it is copied to remote storage.");
}
