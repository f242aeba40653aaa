namespace Barnabas.Storage.Configuration;

/// <summary>
/// The topic-level settings that a partition log uses, with Kafka's names and defaults. Immutable;
/// <see cref="PartitionLog.UpdateConfig"/> replaces them at run time.
/// </summary>
internal sealed record LogConfig
{
    public static LogConfig Default { get; } = new();

    /// <summary><c>segment.bytes</c>: a new segment begins before the active one would grow beyond this size.</summary>
    public int SegmentBytes { get; init; } = 1024 * 1024 * 1024;

    /// <summary><c>segment.ms</c></summary>
    public long SegmentMs { get; init; } = 7 * 24 * 3600_000L;

    /// <summary><c>segment.jitter.ms</c>: the maximum random jitter that is subtracted from <see cref="SegmentMs"/> for each segment.</summary>
    public long SegmentJitterMs { get; init; }

    /// <summary><c>segment.index.bytes</c></summary>
    public int SegmentIndexBytes { get; init; } = 10 * 1024 * 1024;

    /// <summary><c>index.interval.bytes</c></summary>
    public int IndexIntervalBytes { get; init; } = 4096;

    /// <summary><c>retention.bytes</c>; -1 for no limit.</summary>
    public long RetentionBytes { get; init; } = -1;

    /// <summary><c>retention.ms</c>; -1 for no limit.</summary>
    public long RetentionMs { get; init; } = 7 * 24 * 3600_000L;

    /// <summary><c>log.retention.check.interval.ms</c></summary>
    internal long RetentionCheckMs { get; init; } = 300_000;

    /// <summary>Whether segments close early for a short retention. Not if somebody has chosen <see cref="SegmentMs"/>.</summary>
    internal bool RollsForRetention { get; init; }

    /// <summary><c>barnabas.log.keep.late.records</c>: a record's age counts from its append, if its timestamp is earlier.</summary>
    internal bool KeepsLateRecords { get; init; }

    /// <summary><c>file.delete.delay.ms</c></summary>
    public long FileDeleteDelayMs
    {
        get;

        // Limited so that it can be added to a time without overflow.
        init => field = Math.Min(value, long.MaxValue / 2);
    } = 60_000;

    /// <summary>Flush when this many records are unflushed: 1 with <c>barnabas.flush.before.ack</c>, else <c>flush.messages</c>.</summary>
    public long FlushMessages { get; init; } = long.MaxValue;

    /// <summary><c>flush.ms</c>: fsync when this much time has passed since the last flush.</summary>
    public long FlushMs { get; init; } = long.MaxValue;

    /// <summary><c>max.message.bytes</c>: the largest size of a batch.</summary>
    public int MaxMessageBytes { get; init; } = 1_048_588;

    /// <summary><c>max.decompressed.message.bytes</c>: the largest size of a produced record inside a compressed batch.</summary>
    internal int MaxDecompressedMessageBytes { get; init; } = 2_147_483_639;

    /// <summary><c>barnabas.check.records</c></summary>
    internal bool ChecksEveryRecord { get; init; } = true;

    /// <summary><c>barnabas.mirror</c>: null unless the log is a copy, which takes only the copy requests that carry this id.</summary>
    internal uint? MirrorId { get; init; }

    /// <summary>Whether the source of that copy is the backup.</summary>
    internal bool IsHeldByRestore { get; init; }

    /// <summary><c>preallocate</c></summary>
    public bool Preallocate { get; init; }

    /// <summary><c>message.timestamp.type</c></summary>
    public TimestampType MessageTimestampType { get; init; } = TimestampType.CreateTime;

    /// <summary><c>message.timestamp.before.max.ms</c></summary>
    public long MessageTimestampBeforeMaxMs { get; init; } = long.MaxValue;

    /// <summary><c>message.timestamp.after.max.ms</c></summary>
    public long MessageTimestampAfterMaxMs { get; init; } = 3600_000;

    /// <summary><c>compression.type</c></summary>
    public TopicCompression CompressionType { get; init; } = TopicCompression.Producer;

    /// <summary><c>compression.gzip.level</c></summary>
    public int CompressionGzipLevel { get; init; } = -1;

    /// <summary><c>compression.lz4.level</c></summary>
    public int CompressionLz4Level { get; init; } = 9;

    /// <summary><c>compression.zstd.level</c></summary>
    public int CompressionZstdLevel { get; init; } = 3;

    /// <summary><c>cleanup.policy</c></summary>
    public CleanupPolicy CleanupPolicy { get; init; } = CleanupPolicy.Delete;

    /// <summary><c>delete.retention.ms</c></summary>
    public long DeleteRetentionMs { get; init; } = 24 * 3600_000L;

    /// <summary><c>min.compaction.lag.ms</c></summary>
    public long MinCompactionLagMs { get; init; }

    /// <summary><c>max.compaction.lag.ms</c></summary>
    public long MaxCompactionLagMs { get; init; } = long.MaxValue;

    /// <summary><c>min.cleanable.dirty.ratio</c></summary>
    public double MinCleanableDirtyRatio { get; init; } = 0.5;

    /// <summary>Whether the cleaner closes the active segment as soon as that is worth compacting.</summary>
    internal bool RollsForCompaction { get; init; }

    /// <summary>Null unless <c>remote.storage.enable</c> is set. Retention then counts both tiers.</summary>
    internal TieringConfig? Tiering { get; init; }

    /// <summary>
    /// Whether these settings only stand in for the topic's, which are not known for certain. Retention then removes
    /// nothing above the log start, and the log is not compacted.
    /// </summary>
    internal bool IsProvisional { get; init; }

    /// <summary><c>barnabas.log.cleanup.paused</c>: retention and compaction remove nothing above the log start.</summary>
    internal bool IsCleanupPaused { get; init; }

    /// <summary>Whether records expire by <see cref="RetentionMs"/> and <see cref="RetentionBytes"/>.</summary>
    internal bool Expires => (CleanupPolicy & CleanupPolicy.Delete) != 0 && !IsCleanupPaused;

    /// <summary>Whether records leave soon after <see cref="RetentionMs"/>. A mirror or a restore keeps what its source has.</summary>
    internal bool ExpiresByAge => Expires && RetentionMs >= 0 && !IsProvisional && MirrorId is null;

    /// <summary>
    /// How long a record may stay readable after its expiry, so that the log start moves in few steps. With the wait for the next
    /// check, that is at most a tenth of the retention.
    /// </summary>
    internal long ExpiryGraceMs => Math.Clamp((RetentionMs / 10) - RetentionCheckMs, 0, RetentionMs / 20);

    /// <summary>The time that a segment's records may span, and so the time for which their bytes may outlast their expiry.</summary>
    internal long SegmentSpanMs => Math.Max(RetentionMs / 4, TimeSpan.MillisecondsPerHour);

    /// <summary>The same for a segment whose records stay readable until the last has expired: a tiered one, or one with late records.</summary>
    internal long WholeSegmentSpanMs => Math.Max(RetentionMs / 20, RetentionCheckMs / 5);

    /// <summary>Whether the log may start below its first segment.</summary>
    internal bool MayBeTiered => Tiering is not null || IsProvisional;

    public bool IsCompacted => (CleanupPolicy & CleanupPolicy.Compact) != 0;

    /// <summary>
    /// How long a segment stays active. In a compacted log that is at most <see cref="MaxCompactionLagMs"/>, because only closed segments are compacted.
    /// </summary>
    public long EffectiveSegmentMs => IsCompacted ? Math.Min(MaxCompactionLagMs, SegmentMs) : SegmentMs;
}
