using Barnabas.Storage.Context;

namespace Barnabas.Raft.Log;

/// <summary>Where the metadata log is and how much of it to keep, each setting with its Kafka name. Immutable.</summary>
internal sealed record MetadataLogOptions
{
    /// <summary>metadata.log.dir, or the first of log.dirs: the directory that contains <c>__cluster_metadata-0</c>.</summary>
    public required string LogDirectory { get; init; }

    public required StorageContext Storage { get; init; }

    /// <summary>metadata.log.segment.bytes</summary>
    public int SegmentBytes { get; init; } = 1024 * 1024 * 1024;

    /// <summary>metadata.log.segment.ms</summary>
    public long SegmentMs { get; init; } = 7 * 24 * 3600_000L;

    /// <summary>metadata.max.retention.bytes, for log and snapshots together; no limit if zero or negative.</summary>
    public long RetentionBytes { get; init; } = 100 * 1024 * 1024;

    /// <summary>metadata.max.retention.ms, for snapshots and the log below them; no limit if zero or negative.</summary>
    public long RetentionMs { get; init; } = 7 * 24 * 3600_000L;

    /// <summary>A voter must not forget what it has flushed, so its damaged log does not open. Any other node fetches the rest again.</summary>
    internal bool MayVote { get; init; } = true;
}
