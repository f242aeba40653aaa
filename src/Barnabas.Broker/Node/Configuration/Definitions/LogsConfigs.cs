using Barnabas.Broker.Configuration.Constraints;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Rules;
using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.ConfigUpdateMode;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>Log directories, segments, flushing and retention.</summary>
internal static class LogsConfigs
{
    public static readonly ThemeBuilder Theme = new("Logs");

    public static readonly ConfigKey<IReadOnlyList<string>> LogDir =
        Theme.List("log.dir", High).Default("/tmp/kafka-logs").DistinctNonEmpty().ActedOn()
            .Doc("Directory of the partition logs if log.dirs is not set. "
                + "The default applies only if it has data; otherwise the user's data directory does.");

    public static readonly ConfigKey<IReadOnlyList<string>?> LogDirs =
        Theme.List("log.dirs", High).DistinctNonEmpty().ActedOn()
            .Doc("Directories of the partition logs, separated by commas.");

    public static readonly ConfigKey<long> LogDirFailureTimeoutMs =
        Theme.Long("log.dir.failure.timeout.ms", Low).Default(30_000).AtLeast(1).ActedOn()
            .Doc("Stop a KRaft broker that for this long cannot hand a partition in a failed directory to another in-sync replica. "
                + "Hand over the partitions of a disk that has hung for this long.");

    public static readonly ConfigKey<IReadOnlyList<string>> CordonedLogDirs =
        Theme.List("cordoned.log.dirs", Medium, PerBroker).Default("").Distinct().ActedOn()
            .Doc("Directories that receive no new partitions.");

    public static readonly ConfigKey<int> LogSegmentBytes =
        Theme.Int("log.segment.bytes", High, ClusterWide).Default(1_073_741_824).AtLeast(1_048_576).ActedOn()
            .Doc("Roll a segment that would grow past this size.");

    public static readonly ConfigKey<long?> LogRollMs =
        Theme.Long("log.roll.ms", High, ClusterWide).ActedOn()
            .Doc("Roll a segment at this age, even if it is not full; unless set, sooner if the retention is short.");

    public static readonly ConfigKey<int> LogRollHours =
        Theme.Int("log.roll.hours", High).Default(168).AtLeast(1).ActedOn()
            .Doc("log.roll.ms in hours.");

    public static readonly ConfigKey<long?> LogRollJitterMs =
        Theme.Long("log.roll.jitter.ms", High, ClusterWide).ActedOn()
            .Doc("Largest random amount subtracted from log.roll.ms, so that partitions do not all roll at once.");

    public static readonly ConfigKey<int> LogRollJitterHours =
        Theme.Int("log.roll.jitter.hours", High).Default(0).AtLeast(0).ActedOn()
            .Doc("log.roll.jitter.ms in hours.");

    public static readonly ConfigKey<long?> LogRetentionMs =
        Theme.Long("log.retention.ms", High, ClusterWide).ActedOn()
            .Doc("Delete records older than this; -1 keeps them forever.");

    public static readonly ConfigKey<int?> LogRetentionMinutes =
        Theme.Int("log.retention.minutes", High).ActedOn()
            .Doc("log.retention.ms in minutes.");

    public static readonly ConfigKey<int> LogRetentionHours =
        Theme.Int("log.retention.hours", High).Default(168).ActedOn()
            .Doc("log.retention.ms in hours.");

    public static readonly ConfigKey<long> LogRetentionBytes =
        Theme.Long("log.retention.bytes", High, ClusterWide).Default(-1).ActedOn()
            .Doc("Delete the oldest segments of a partition above this size; -1 means no limit.");

    public static readonly ConfigKey<long> LogRetentionCheckIntervalMs =
        Theme.Long("log.retention.check.interval.ms", Medium).Default(300_000).AtLeast(1).ActedOn()
            .Doc("Interval between checks for segments to delete.");

    public static readonly ConfigKey<bool> LogKeepLateRecords =
        Theme.Boolean(Retention.LateRecords, Low, ClusterWide).Default(true).Internal().ActedOn()
            .Doc("Count a record's age from its append if its timestamp is earlier. With false, only timestamps count.");

    public static readonly ConfigKey<bool> LogCleanupPaused =
        Theme.Boolean(OwnKey.CleanupPaused, Low, ClusterWide).Default(false).Internal().ActedOn()
            .Doc("Neither retention nor compaction removes records of any topic. A recovery of the quorum sets this.");

    public static readonly ConfigKey<long> LogSegmentDeleteDelayMs =
        Theme.Long("log.segment.delete.delay.ms", High, ClusterWide).Default(60_000).AtLeast(0).ActedOn()
            .Doc("How long a deleted file stays on disk under another name.");

    public static readonly ConfigKey<IReadOnlyList<string>> LogCleanupPolicy =
        Theme.List("log.cleanup.policy", Medium, ClusterWide).Default("delete").Distinct("compact", "delete").ActedOn()
            .Doc("What happens to old segments: delete, compact, or both.");

    public static readonly ConfigKey<int> LogIndexSizeMaxBytes =
        Theme.Int("log.index.size.max.bytes", Medium, ClusterWide).Default(10_485_760).AtLeast(4).ActedOn()
            .Doc("Largest size of an offset index; a full index rolls the segment.");

    public static readonly ConfigKey<int> LogIndexIntervalBytes =
        Theme.Int("log.index.interval.bytes", Medium, ClusterWide).Default(4096).AtLeast(0).ActedOn()
            .Doc("Bytes of log between two entries of the offset index.");

    public static readonly ConfigKey<bool> FlushBeforeAck =
        Theme.Boolean("barnabas.flush.before.ack", High, ClusterWide).Default(true).Internal().ActedOn()
            .Doc("Flush each write to disk before it is acknowledged or read. With false, a power failure can lose it.");

    public static readonly ConfigKey<long> LogFlushIntervalMessages =
        Theme.Long("log.flush.interval.messages", High, ClusterWide).Default(long.MaxValue).AtLeast(1).ActedOn()
            .Doc("Number of new records in a partition that triggers a flush, if barnabas.flush.before.ack is false.");

    public static readonly ConfigKey<long?> LogFlushIntervalMs =
        Theme.Long("log.flush.interval.ms", High, ClusterWide).ActedOn()
            .Doc("Longest time that a record may stay unflushed, if barnabas.flush.before.ack is false.");

    public static readonly ConfigKey<long> LogFlushSchedulerIntervalMs =
        Theme.Long("log.flush.scheduler.interval.ms", High).Default(long.MaxValue).ActedOn()
            .Doc("Used as log.flush.interval.ms if that is not set.");

    public static readonly ConfigKey<int> LogFlushOffsetCheckpointIntervalMs =
        Theme.Int("log.flush.offset.checkpoint.interval.ms", High).Default(60_000).AtLeast(0).ActedOn()
            .Doc("Interval between checkpoints of the recovery points.");

    public static readonly ConfigKey<int> LogFlushStartOffsetCheckpointIntervalMs =
        Theme.Int("log.flush.start.offset.checkpoint.interval.ms", High).Default(60_000).AtLeast(0).ActedOn()
            .Doc("Interval between checkpoints of the log start offsets.");

    public static readonly ConfigKey<long> LogCacheBytes =
        Theme.Long("barnabas.log.cache.bytes", Low).Default(-1).AtLeast(-1).Internal().ActedOn()
            .Doc("How much of the newest log data, over all partitions, stays in the page cache; -1 leaves that to the operating system.");

    public static readonly ConfigKey<long> LogFollowerCacheBytes =
        Theme.Long("barnabas.log.follower.cache.bytes", Low).Default(-1).AtLeast(-1).Internal().ActedOn()
            .Doc("Most bytes copied from leaders that stay in the page cache, which leaves the rest of it to the logs that consumers read. -1 for no limit. Not applied if replica.selector.class lets consumers read from followers.");

    public static readonly ConfigKey<long> LogInitialTaskDelayMs =
        Theme.Long("log.initial.task.delay.ms", Low).Default(30_000).AtLeast(0).Internal().ActedOn()
            .Doc("Delay before the periodic log tasks first run.");

    public static readonly ConfigKey<bool> LogPreallocate =
        Theme.Boolean("log.preallocate", Medium, ClusterWide).Default(false).ActedOn()
            .Doc("Allocate the full size of a new segment at once.");

    public static readonly ConfigKey<int> NumRecoveryThreadsPerDataDir =
        Theme.Int("num.recovery.threads.per.data.dir", High, ClusterWide).Default(2).AtLeast(1).ActedOn()
            .Doc("Threads per directory that load logs at start and flush them at shutdown.");

    public static readonly ConfigKey<bool> CheckRecords =
        Theme.Boolean("barnabas.check.records", Medium, ClusterWide).Default(true).Internal().ActedOn()
            .Doc("Check every record of a produced batch. With false, header and checksum suffice unless the topic needs more.");

    public static readonly ConfigKey<int> MaxDecompressedMessageBytes =
        Theme.Int("max.decompressed.message.bytes", Medium, ClusterWide).Default(2_147_483_639)
            .Between(1, 2_147_483_639).ActedOn()
            .Doc("Largest record inside a compressed batch.");

    public static readonly ConfigKey<int> MessageMaxBytes =
        Theme.Int("message.max.bytes", High, ClusterWide).Default(1_048_588).AtLeast(0).ActedOn()
            .Doc("Largest record batch accepted, after compression.");

    public static readonly ConfigKey<string> LogMessageTimestampType =
        Theme.String("log.message.timestamp.type", Medium, ClusterWide).Default("CreateTime")
            .OneOf("CreateTime", "LogAppendTime").ActedOn()
            .Doc("Whether a record's timestamp is the time of its creation or of its append.");

    public static readonly ConfigKey<long> LogMessageTimestampBeforeMaxMs =
        Theme.Long("log.message.timestamp.before.max.ms", Medium, ClusterWide).Default(long.MaxValue).AtLeast(0)
            .ActedOn()
            .Doc("How far a creation timestamp may be behind the broker's clock.");

    public static readonly ConfigKey<long> LogMessageTimestampAfterMaxMs =
        Theme.Long("log.message.timestamp.after.max.ms", Medium, ClusterWide).Default(3_600_000).AtLeast(0).ActedOn()
            .Doc("How far a creation timestamp may be ahead of the broker's clock.");

    public static readonly ConfigKey<long> LogMessageTimestampDifferenceMaxMs =
        Theme.Long("log.message.timestamp.difference.max.ms", Medium).Default(long.MaxValue).AtLeast(0).Only39()
            .Doc("Older key that limits both timestamp differences at once.");

    public static readonly ConfigKey<string> LogMessageFormatVersion =
        Theme.String("log.message.format.version", Medium).Default("3.0-IV1")
            .Must(new ReleaseConstraint(MetadataVersions.Names)).Only39()
            .Doc("Record format to write, for older versions; v2 is always written here.");

    public static readonly ConfigKey<bool> LogMessageDownconversionEnable =
        Theme.Boolean("log.message.downconversion.enable", Low, ClusterWide).Default(true).Only39()
            .Doc("Down-convert batches for old clients.");

    public static readonly ConfigKey<string> CompressionType =
        Theme.String("compression.type", High, ClusterWide).Default("producer")
            .OneOf("uncompressed", "zstd", "lz4", "snappy", "gzip", "producer").ActedOn()
            .Doc("Codec for stored batches; producer keeps the producer's codec.");

    public static readonly ConfigKey<int> CompressionGzipLevel =
        Theme.Int("compression.gzip.level", Medium, ClusterWide).Default(-1).Must(new GzipLevelConstraint()).ActedOn()
            .Doc("Compression level when the broker uses gzip; -1 is zlib's default.");

    public static readonly ConfigKey<int> CompressionLz4Level =
        Theme.Int("compression.lz4.level", Medium, ClusterWide).Default(9).Between(1, 17).ActedOn()
            .Doc("Compression level when the broker uses lz4.");

    public static readonly ConfigKey<int> CompressionZstdLevel =
        Theme.Int("compression.zstd.level", Medium, ClusterWide).Default(3).Between(-131_072, 22).ActedOn()
            .Doc("Compression level when the broker uses zstd.");
}
