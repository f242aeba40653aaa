using Barnabas.Storage.Records;

namespace Barnabas.Storage.Compaction;

/// <summary>The limits of one cleaner run, with Kafka's names and defaults. Immutable.</summary>
internal sealed record CompactionOptions
{
    public static CompactionOptions Default { get; } = new();

    /// <summary>The largest size of the key table in bytes: one cleaner thread's share of <c>log.cleaner.dedupe.buffer.size</c>.</summary>
    public long KeyTableBytes { get; init; } = 128 * 1024 * 1024;

    /// <summary><c>log.cleaner.io.buffer.load.factor</c>: how full the key table may get, from 0 to 1.</summary>
    public double LoadFactor { get; init; } = 0.9;

    /// <summary><c>log.cleaner.io.buffer.size</c>: how many bytes are written at a time.</summary>
    public int BufferBytes { get; init; } = 512 * 1024;

    /// <summary>The size at which the output continues in another segment. Positions in a segment have 31 bits.</summary>
    internal int MaxSegmentBytes { get; init; } = int.MaxValue;

    /// <summary>
    /// Whether a run may remove the tombstones and markers of a partition that have expired. Called once the run has chosen its range, all of which is committed.
    /// </summary>
    internal Func<TopicPartition, bool> MayExpire { get; init; } = static _ => true;

    /// <summary>Called when a run has kept expired tombstones or markers because of <see cref="MayExpire"/>.</summary>
    internal Action<TopicPartition> OnExpiredKept { get; init; } = static _ => { };

    /// <summary>
    /// Called with the number of bytes just read or written. May block until it is cancelled, to keep to <c>log.cleaner.io.max.bytes.per.second</c>.
    /// </summary>
    public Action<long, CancellationToken> OnBytes { get; init; } = static (_, _) => { };
}
