using Barnabas.Broker.Configuration.Constraints;
using Barnabas.Protocol.Copying;
using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.ConfigUpdateMode;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>Keys of a topic. If an entry names a broker key, that provides the default.</summary>
internal static class TopicConfigs
{
    public static readonly ThemeBuilder Theme = new("Topics");

    public static readonly ConfigKey<IReadOnlyList<string>> CleanupPolicy =
        Theme.List("cleanup.policy", Medium, ClusterWide).Default("delete").Distinct("compact", "delete")
            .From(LogsConfigs.LogCleanupPolicy).ActedOn()
            .Doc("What happens to old segments: delete, compact, or both.");

    public static readonly ConfigKey<string> CompressionType =
        Theme.String("compression.type", Medium, ClusterWide).Default("producer")
            .OneOf("uncompressed", "zstd", "lz4", "snappy", "gzip", "producer").From(LogsConfigs.CompressionType)
            .ActedOn()
            .Doc("Codec for stored batches; producer keeps the producer's codec.");

    public static readonly ConfigKey<int> CompressionGzipLevel =
        Theme.Int("compression.gzip.level", Medium, ClusterWide).Default(-1).Must(new GzipLevelConstraint())
            .From(LogsConfigs.CompressionGzipLevel).ActedOn()
            .Doc("Compression level when the broker uses gzip; -1 is zlib's default.");

    public static readonly ConfigKey<int> CompressionLz4Level =
        Theme.Int("compression.lz4.level", Medium, ClusterWide).Default(9).Between(1, 17)
            .From(LogsConfigs.CompressionLz4Level).ActedOn()
            .Doc("Compression level when the broker uses lz4.");

    public static readonly ConfigKey<int> CompressionZstdLevel =
        Theme.Int("compression.zstd.level", Medium, ClusterWide).Default(3).Between(-131_072, 22)
            .From(LogsConfigs.CompressionZstdLevel).ActedOn()
            .Doc("Compression level when the broker uses zstd.");

    public static readonly ConfigKey<bool> ConfluentKeySchemaValidation =
        Theme.Boolean("confluent.key.schema.validation", Medium, ClusterWide).Default(false).Internal().ActedOn()
            .Doc("Refuse a produced record unless its key is null or names a schema that is registered under the topic's subject.");

    public static readonly ConfigKey<string> ConfluentKeySubjectNameStrategy =
        Theme.String("confluent.key.subject.name.strategy", Medium, ClusterWide).Default(SchemaRules.StrategyNames[0])
            .OneOf(SchemaRules.StrategyNames).Internal().ActedOn()
            .Doc("How the subject for confluent.key.schema.validation is named.");

    public static readonly ConfigKey<bool> ConfluentValueSchemaValidation =
        Theme.Boolean("confluent.value.schema.validation", Medium, ClusterWide).Default(false).Internal().ActedOn()
            .Doc("Refuse a produced record unless its value is null or names a schema that is registered under the topic's subject.");

    public static readonly ConfigKey<string> ConfluentValueSubjectNameStrategy =
        Theme.String("confluent.value.subject.name.strategy", Medium, ClusterWide).Default(SchemaRules.StrategyNames[0])
            .OneOf(SchemaRules.StrategyNames).Internal().ActedOn()
            .Doc("How the subject for confluent.value.schema.validation is named.");

    public static readonly ConfigKey<long> DeleteRetentionMs =
        Theme.Long("delete.retention.ms", Medium, ClusterWide).Default(86_400_000).AtLeast(0)
            .From(CleaningConfigs.LogCleanerDeleteRetentionMs).ActedOn()
            .Doc("How long a tombstone is kept after its log has been compacted.");

    public static readonly ConfigKey<bool> ErrorsDeadLetterQueueGroupEnable =
        Theme.Boolean("errors.deadletterqueue.group.enable", Medium, ClusterWide).Default(false).ActedOn()
            .Doc("Let share groups use this topic for their dead letters.");

    public static readonly ConfigKey<long> FileDeleteDelayMs =
        Theme.Long("file.delete.delay.ms", Medium, ClusterWide).Default(60_000).AtLeast(0)
            .From(LogsConfigs.LogSegmentDeleteDelayMs).ActedOn()
            .Doc("How long a deleted file stays on disk under another name.");

    public static readonly ConfigKey<bool> FlushBeforeAck =
        Theme.Boolean("barnabas.flush.before.ack", Medium, ClusterWide).Default(true)
            .From(LogsConfigs.FlushBeforeAck).Internal().ActedOn()
            .Doc("Flush each write to disk before it is acknowledged or read. With false, a power failure can lose it.");

    public static readonly ConfigKey<long> FlushMessages =
        Theme.Long("flush.messages", Medium, ClusterWide).Default(long.MaxValue).AtLeast(1)
            .From(LogsConfigs.LogFlushIntervalMessages).ActedOn()
            .Doc("Number of new records in a partition that triggers a flush, if barnabas.flush.before.ack is false.");

    public static readonly ConfigKey<long> FlushMs =
        Theme.Long("flush.ms", Medium, ClusterWide).Default(long.MaxValue).AtLeast(0)
            .From(LogsConfigs.LogFlushIntervalMs).ActedOn()
            .Doc("Longest time that a record may stay unflushed, if barnabas.flush.before.ack is false.");

    public static readonly ConfigKey<IReadOnlyList<string>> FollowerReplicationThrottledReplicas =
        Theme.List("follower.replication.throttled.replicas", Medium, ClusterWide).Default("")
            .Must(new ThrottledReplicasConstraint()).ActedOn()
            .Doc("Follower replicas whose fetching is throttled, as partition:broker pairs or *.");

    public static readonly ConfigKey<int> IndexIntervalBytes =
        Theme.Int("index.interval.bytes", Medium, ClusterWide).Default(4096).AtLeast(0)
            .From(LogsConfigs.LogIndexIntervalBytes).ActedOn()
            .Doc("Bytes of log between two entries of the offset index.");

    public static readonly ConfigKey<int?> InternalSegmentBytes =
        Theme.Int("internal.segment.bytes", Medium, ClusterWide).Internal().ActedOn()
            .Doc("Segment size without a lower limit, for tests.");

    public static readonly ConfigKey<IReadOnlyList<string>> LeaderReplicationThrottledReplicas =
        Theme.List("leader.replication.throttled.replicas", Medium, ClusterWide).Default("")
            .Must(new ThrottledReplicasConstraint()).ActedOn()
            .Doc("Leader replicas whose sending is throttled, as partition:broker pairs or *.");

    public static readonly ConfigKey<long> LocalRetentionBytes =
        Theme.Long("local.retention.bytes", Medium, ClusterWide).Default(-2).AtLeast(-2)
            .From(TieredStorageConfigs.LogLocalRetentionBytes).ActedOn()
            .Doc("Size above which segments that are in remote storage are deleted from the local disk; -2 follows retention.bytes.");

    public static readonly ConfigKey<long> LocalRetentionMs =
        Theme.Long("local.retention.ms", Medium, ClusterWide).Default(-2).AtLeast(-2)
            .From(TieredStorageConfigs.LogLocalRetentionMs).ActedOn()
            .Doc("Age at which a segment that is in remote storage is deleted from the local disk; -2 follows retention.ms.");

    public static readonly ConfigKey<long> MaxCompactionLagMs =
        Theme.Long("max.compaction.lag.ms", Medium, ClusterWide).Default(long.MaxValue).AtLeast(1)
            .From(CleaningConfigs.LogCleanerMaxCompactionLagMs).ActedOn()
            .Doc("Maximum age of a record before it must be compacted.");

    public static readonly ConfigKey<bool> CheckRecords =
        Theme.Boolean("barnabas.check.records", Medium, ClusterWide).Default(true).From(LogsConfigs.CheckRecords).Internal().ActedOn()
            .Doc("Check every record of a produced batch. With false, header and checksum suffice unless the topic needs more.");

    public static readonly ConfigKey<string> Mirror =
        Theme.String(MirrorSetting.Key, Low, ClusterWide).Default("").Must(new MirrorConstraint()).Internal().ActedOn()
            .Doc("Set by barnabas mirror and barnabas restore. While it begins with copying, the topic refuses every other writer.");

    public static readonly ConfigKey<int> MaxDecompressedMessageBytes =
        Theme.Int("max.decompressed.message.bytes", Medium, ClusterWide).Default(2_147_483_639)
            .Between(1, 2_147_483_639).From(LogsConfigs.MaxDecompressedMessageBytes).ActedOn()
            .Doc("Largest record inside a compressed batch.");

    public static readonly ConfigKey<int> MaxMessageBytes =
        Theme.Int("max.message.bytes", Medium, ClusterWide).Default(1_048_588).AtLeast(0)
            .From(LogsConfigs.MessageMaxBytes).ActedOn()
            .Doc("Largest record batch accepted, after compression.");

    public static readonly ConfigKey<bool> MessageDownconversionEnable =
        Theme.Boolean("message.downconversion.enable", Low, ClusterWide).Default(true)
            .From(LogsConfigs.LogMessageDownconversionEnable).Only39()
            .Doc("Down-convert batches for old clients.");

    public static readonly ConfigKey<string> MessageFormatVersion =
        Theme.String("message.format.version", Medium, ClusterWide).Default("3.0-IV1")
            .Must(new ReleaseConstraint(MetadataVersions.Names)).From(LogsConfigs.LogMessageFormatVersion).Only39()
            .Doc("Record format to write, for older versions; v2 is always written here.");

    public static readonly ConfigKey<long> MessageTimestampAfterMaxMs =
        Theme.Long("message.timestamp.after.max.ms", Medium, ClusterWide).Default(3_600_000).AtLeast(0)
            .From(LogsConfigs.LogMessageTimestampAfterMaxMs).ActedOn()
            .Doc("How far a creation timestamp may be ahead of the broker's clock.");

    public static readonly ConfigKey<long> MessageTimestampBeforeMaxMs =
        Theme.Long("message.timestamp.before.max.ms", Medium, ClusterWide).Default(long.MaxValue).AtLeast(0)
            .From(LogsConfigs.LogMessageTimestampBeforeMaxMs).ActedOn()
            .Doc("How far a creation timestamp may be behind the broker's clock.");

    public static readonly ConfigKey<long> MessageTimestampDifferenceMaxMs =
        Theme.Long("message.timestamp.difference.max.ms", Medium, ClusterWide).Default(long.MaxValue).AtLeast(0)
            .From(LogsConfigs.LogMessageTimestampDifferenceMaxMs).Only39()
            .Doc("Older key that limits both timestamp differences at once.");

    public static readonly ConfigKey<string> MessageTimestampType =
        Theme.String("message.timestamp.type", Medium, ClusterWide).Default("CreateTime")
            .OneOf("CreateTime", "LogAppendTime").From(LogsConfigs.LogMessageTimestampType).ActedOn()
            .Doc("Whether a record's timestamp is the time of its creation or of its append.");

    public static readonly ConfigKey<double> MinCleanableDirtyRatio =
        Theme.Double("min.cleanable.dirty.ratio", Medium, ClusterWide).Default(0.5).Between(0, 1)
            .From(CleaningConfigs.LogCleanerMinCleanableRatio).ActedOn()
            .Doc("Share of uncompacted data that makes a log worth compacting.");

    public static readonly ConfigKey<long> MinCompactionLagMs =
        Theme.Long("min.compaction.lag.ms", Medium, ClusterWide).Default(0).AtLeast(0)
            .From(CleaningConfigs.LogCleanerMinCompactionLagMs).ActedOn()
            .Doc("Minimum age of a record before it may be compacted.");

    public static readonly ConfigKey<int> MinInSyncReplicas =
        Theme.Int("min.insync.replicas", Medium, ClusterWide).Default(1).AtLeast(1)
            .From(ReplicationConfigs.MinInSyncReplicas).ActedOn()
            .Doc("Smallest number of in-sync replicas for a write; unless set, 2 with three replicas or more.");

    public static readonly ConfigKey<bool> Preallocate =
        Theme.Boolean("preallocate", Medium, ClusterWide).Default(false).From(LogsConfigs.LogPreallocate).ActedOn()
            .Doc("Allocate the full size of a new segment at once.");

    public static readonly ConfigKey<bool?> ReplicateBeforeAck =
        Theme.Boolean("barnabas.replicate.before.ack", Medium, ClusterWide)
            .From(ReplicationConfigs.ReplicateBeforeAck).Internal().ActedOn()
            .Doc("Treat acks=1 like acks=all. With false, a new leader can lack acknowledged records. "
                + "Unless set, it follows barnabas.flush.before.ack.");

    public static readonly ConfigKey<long> RemoteCopyLagBytes =
        Theme.Long("remote.copy.lag.bytes", Medium, ClusterWide).Default(-1).AtLeast(-1)
            .From(TieredStorageConfigs.LogRemoteCopyLagBytes).ActedOn()
            .Doc("How many bytes must follow a segment before it is copied to remote storage.");

    public static readonly ConfigKey<long> RemoteCopyLagMs =
        Theme.Long("remote.copy.lag.ms", Medium, ClusterWide).Default(0).AtLeast(-1)
            .From(TieredStorageConfigs.LogRemoteCopyLagMs).ActedOn()
            .Doc("How old a segment must be before it is copied to remote storage.");

    public static readonly ConfigKey<bool> RemoteLogCopyDisable =
        Theme.Boolean("remote.log.copy.disable", Medium, ClusterWide).Default(false).ActedOn()
            .Doc("Stop copying segments to remote storage.");

    public static readonly ConfigKey<bool> RemoteLogDeleteOnDisable =
        Theme.Boolean("remote.log.delete.on.disable", Medium, ClusterWide).Default(false).ActedOn()
            .Doc("Allow switching remote.storage.enable off, which gives up the records that are only in the store.");

    public static readonly ConfigKey<bool> RemoteStorageEnable =
        Theme.Boolean("remote.storage.enable", Medium, ClusterWide).Default(false).ActedOn()
            .Doc("Upload older records to the remote store, so that the brokers need to keep only the newest.");

    public static readonly ConfigKey<long> RetentionBytes =
        Theme.Long("retention.bytes", Medium, ClusterWide).Default(-1).From(LogsConfigs.LogRetentionBytes).ActedOn()
            .Doc("Delete the oldest segments of a partition above this size; -1 means no limit.");

    public static readonly ConfigKey<long> RetentionMs =
        Theme.Long("retention.ms", Medium, ClusterWide).Default(604_800_000).AtLeast(-1)
            .From(LogsConfigs.LogRetentionMs).ActedOn()
            .Doc("Delete records older than this; -1 keeps them forever.");

    public static readonly ConfigKey<int> SegmentBytes =
        Theme.Int("segment.bytes", Medium, ClusterWide).Default(1_073_741_824).AtLeast(1_048_576)
            .From(LogsConfigs.LogSegmentBytes).ActedOn()
            .Doc("Roll a segment that would grow past this size.");

    public static readonly ConfigKey<int> SegmentIndexBytes =
        Theme.Int("segment.index.bytes", Medium, ClusterWide).Default(10_485_760).AtLeast(4)
            .From(LogsConfigs.LogIndexSizeMaxBytes).ActedOn()
            .Doc("Largest size of an offset index; a full index rolls the segment.");

    public static readonly ConfigKey<long> SegmentJitterMs =
        Theme.Long("segment.jitter.ms", Medium, ClusterWide).Default(0).AtLeast(0).From(LogsConfigs.LogRollJitterMs)
            .ActedOn()
            .Doc("Largest random amount subtracted from segment.ms, so that partitions do not all roll at once.");

    public static readonly ConfigKey<long> SegmentMs =
        Theme.Long("segment.ms", Medium, ClusterWide).Default(604_800_000).AtLeast(1).From(LogsConfigs.LogRollMs)
            .ActedOn()
            .Doc("Roll a segment at this age, even if it is not full; unless set, sooner if the retention is short.");

    public static readonly ConfigKey<bool> UncleanLeaderElectionEnable =
        Theme.Boolean("unclean.leader.election.enable", Medium, ClusterWide).Default(false)
            .From(ReplicationConfigs.UncleanLeaderElectionEnable).ActedOn()
            .Doc("Allow a replica outside the ISR to become leader, which may lose records.");
}
