using Barnabas.Broker.Configuration.Constraints;
using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.ConfigUpdateMode;
using static Barnabas.Broker.Configuration.Definitions.Declare;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>Keys of a topic. If an entry names a broker key, that provides the default.</summary>
internal static class TopicConfigs
{
    public static IReadOnlyList<ConfigDefinition> All { get; } =
    [
        List("cleanup.policy", Medium, ClusterWide).Default("delete").Distinct("compact", "delete").From("log.cleanup.policy").ActedOn()
            .Doc("What happens to old segments: delete, compact, or both."),
        String("compression.type", Medium, ClusterWide).Default("producer")
            .OneOf("uncompressed", "zstd", "lz4", "snappy", "gzip", "producer").From("compression.type").ActedOn()
            .Doc("Codec for stored batches; producer keeps the producer's codec."),
        Int("compression.gzip.level", Medium, ClusterWide).Default(-1).Must(new GzipLevelConstraint()).From("compression.gzip.level").ActedOn()
            .Doc("Compression level when the broker uses gzip; -1 is zlib's default."),
        Int("compression.lz4.level", Medium, ClusterWide).Default(9).Between(1, 17).From("compression.lz4.level").ActedOn()
            .Doc("Compression level when the broker uses lz4."),
        Int("compression.zstd.level", Medium, ClusterWide).Default(3).Between(-131_072, 22).From("compression.zstd.level").ActedOn()
            .Doc("Compression level when the broker uses zstd."),
        Boolean("confluent.key.schema.validation", Medium, ClusterWide).Default(false).Internal().ActedOn()
            .Doc("Refuse a produced record unless its key is null or names a schema that is registered under the topic's subject."),
        String("confluent.key.subject.name.strategy", Medium, ClusterWide).Default(SchemaRules.StrategyNames[0]).OneOf(SchemaRules.StrategyNames).Internal().ActedOn()
            .Doc("How the subject for confluent.key.schema.validation is named."),
        Boolean("confluent.value.schema.validation", Medium, ClusterWide).Default(false).Internal().ActedOn()
            .Doc("Refuse a produced record unless its value is null or names a schema that is registered under the topic's subject."),
        String("confluent.value.subject.name.strategy", Medium, ClusterWide).Default(SchemaRules.StrategyNames[0]).OneOf(SchemaRules.StrategyNames).Internal().ActedOn()
            .Doc("How the subject for confluent.value.schema.validation is named."),
        Long("delete.retention.ms", Medium, ClusterWide).Default(86_400_000).AtLeast(0).From("log.cleaner.delete.retention.ms").ActedOn()
            .Doc("How long a tombstone is kept after its log has been compacted."),
        Boolean("errors.deadletterqueue.group.enable", Medium, ClusterWide).Default(false).ActedOn()
            .Doc("Let share groups use this topic for their dead letters."),
        Long("file.delete.delay.ms", Medium, ClusterWide).Default(60_000).AtLeast(0).From("log.segment.delete.delay.ms").ActedOn()
            .Doc("How long a deleted file stays on disk under another name."),
        Long("flush.messages", Medium, ClusterWide).Default(long.MaxValue).AtLeast(1).From("log.flush.interval.messages").ActedOn()
            .Doc("Number of new records in a partition that triggers a flush to disk."),
        Long("flush.ms", Medium, ClusterWide).Default(long.MaxValue).AtLeast(0).From("log.flush.interval.ms").ActedOn()
            .Doc("Longest time that a record may stay in memory before it is flushed to disk."),
        List("follower.replication.throttled.replicas", Medium, ClusterWide).Default("").Must(new ThrottledReplicasConstraint()).ActedOn()
            .Doc("Follower replicas whose fetching is throttled, as partition:broker pairs or *."),
        Int("index.interval.bytes", Medium, ClusterWide).Default(4096).AtLeast(0).From("log.index.interval.bytes").ActedOn()
            .Doc("Bytes of log between two entries of the offset index."),
        Int("internal.segment.bytes", Medium, ClusterWide).Internal().ActedOn()
            .Doc("Segment size without a lower limit, for tests."),
        List("leader.replication.throttled.replicas", Medium, ClusterWide).Default("").Must(new ThrottledReplicasConstraint()).ActedOn()
            .Doc("Leader replicas whose sending is throttled, as partition:broker pairs or *."),
        Long("local.retention.bytes", Medium, ClusterWide).Default(-2).AtLeast(-2).From("log.local.retention.bytes")
            .Doc("Size above which segments that are in remote storage are deleted from the local disk; -2 follows retention.bytes."),
        Long("local.retention.ms", Medium, ClusterWide).Default(-2).AtLeast(-2).From("log.local.retention.ms")
            .Doc("Age at which a segment that is in remote storage is deleted from the local disk; -2 follows retention.ms."),
        Long("max.compaction.lag.ms", Medium, ClusterWide).Default(long.MaxValue).AtLeast(1).From("log.cleaner.max.compaction.lag.ms").ActedOn()
            .Doc("Maximum age of a record before it must be compacted."),
        Int("max.decompressed.message.bytes", Medium, ClusterWide).Default(2_147_483_639).Between(1, 2_147_483_639)
            .From("max.decompressed.message.bytes").ActedOn()
            .Doc("Largest record inside a compressed batch. Setting it makes the broker decompress every produced batch."),
        Int("max.message.bytes", Medium, ClusterWide).Default(1_048_588).AtLeast(0).From("message.max.bytes").ActedOn()
            .Doc("Largest record batch accepted, after compression."),
        Boolean("message.downconversion.enable", Low, ClusterWide).Default(true).From("log.message.downconversion.enable").Only39()
            .Doc("Down-convert batches for old clients."),
        String("message.format.version", Medium, ClusterWide).Default("3.0-IV1")
            .Must(new ReleaseConstraint(MetadataVersions.Names)).From("log.message.format.version").Only39()
            .Doc("Record format to write, for older versions; v2 is always written here."),
        Long("message.timestamp.after.max.ms", Medium, ClusterWide)
            .Default(3_600_000).AtLeast(0).From("log.message.timestamp.after.max.ms").ActedOn()
            .Doc("How far a creation timestamp may be ahead of the broker's clock."),
        Long("message.timestamp.before.max.ms", Medium, ClusterWide)
            .Default(long.MaxValue).AtLeast(0).From("log.message.timestamp.before.max.ms").ActedOn()
            .Doc("How far a creation timestamp may be behind the broker's clock."),
        Long("message.timestamp.difference.max.ms", Medium, ClusterWide)
            .Default(long.MaxValue).AtLeast(0).From("log.message.timestamp.difference.max.ms").Only39()
            .Doc("Older key that limits both timestamp differences at once."),
        String("message.timestamp.type", Medium, ClusterWide).Default("CreateTime")
            .OneOf("CreateTime", "LogAppendTime").From("log.message.timestamp.type").ActedOn()
            .Doc("Whether a record's timestamp is the time of its creation or of its append."),
        Double("min.cleanable.dirty.ratio", Medium, ClusterWide).Default(0.5).Between(0, 1).From("log.cleaner.min.cleanable.ratio").ActedOn()
            .Doc("Share of uncompacted data that makes a log worth compacting."),
        Long("min.compaction.lag.ms", Medium, ClusterWide).Default(0).AtLeast(0).From("log.cleaner.min.compaction.lag.ms").ActedOn()
            .Doc("Minimum age of a record before it may be compacted."),
        Int("min.insync.replicas", Medium, ClusterWide).Default(1).AtLeast(1).From("min.insync.replicas").ActedOn()
            .Doc("Smallest number of in-sync replicas for a write with acks=all."),
        Boolean("preallocate", Medium, ClusterWide).Default(false).From("log.preallocate").ActedOn()
            .Doc("Allocate the full size of a new segment at once."),
        Long("remote.copy.lag.bytes", Medium, ClusterWide).Default(-1).AtLeast(-1).From("log.remote.copy.lag.bytes")
            .Doc("How many bytes must follow a segment before it is copied to remote storage."),
        Long("remote.copy.lag.ms", Medium, ClusterWide).Default(0).AtLeast(-1).From("log.remote.copy.lag.ms")
            .Doc("How old a segment must be before it is copied to remote storage."),
        Boolean("remote.log.copy.disable", Medium, ClusterWide).Default(false)
            .Doc("Stop copying segments to remote storage."),
        Boolean("remote.log.delete.on.disable", Medium, ClusterWide).Default(false)
            .Doc("Delete the remote segments when tiered storage is disabled for the topic."),
        Boolean("remote.storage.enable", Medium, ClusterWide).Default(false)
            .Doc("Tiered storage. True is refused, and a topic that has it from Apache Kafka stays offline here."),
        Long("retention.bytes", Medium, ClusterWide).Default(-1).From("log.retention.bytes").ActedOn()
            .Doc("Delete the oldest closed segments of a partition above this size; -1 means no limit."),
        Long("retention.ms", Medium, ClusterWide).Default(604_800_000).AtLeast(-1).From("log.retention.ms").ActedOn()
            .Doc("Delete closed segments older than this; -1 keeps them forever."),
        Int("segment.bytes", Medium, ClusterWide).Default(1_073_741_824).AtLeast(1_048_576).From("log.segment.bytes").ActedOn()
            .Doc("Roll a segment that would grow past this size."),
        Int("segment.index.bytes", Medium, ClusterWide).Default(10_485_760).AtLeast(4).From("log.index.size.max.bytes").ActedOn()
            .Doc("Largest size of an offset index; a full index rolls the segment."),
        Long("segment.jitter.ms", Medium, ClusterWide).Default(0).AtLeast(0).From("log.roll.jitter.ms").ActedOn()
            .Doc("Largest random amount subtracted from segment.ms, so that partitions do not all roll at once."),
        Long("segment.ms", Medium, ClusterWide).Default(604_800_000).AtLeast(1).From("log.roll.ms").ActedOn()
            .Doc("Roll a segment at this age, even if it is not full."),
        Boolean("unclean.leader.election.enable", Medium, ClusterWide).Default(false).From("unclean.leader.election.enable").ActedOn()
            .Doc("Allow a replica outside the ISR to become leader, which may lose records."),
    ];
}
