namespace Barnabas.Cli.Restoring;

/// <summary>Notices the offsets that a pass over a topic lacks, because their records have been removed. Owned by one task.</summary>
internal sealed class OffsetGaps(int partitions)
{
    private readonly long[] _next = new long[partitions];
    private readonly long[] _skipped = new long[partitions];

    /// <summary>Counts offsets that exist although no consumer gets them: markers and aborted records.</summary>
    public void Skip(int partition, long count) => _skipped[partition] += count;

    /// <summary>Takes a partition's next record. If offsets are missing before it, returns the first that may be among them.</summary>
    public long? GapBefore(int partition, long offset)
    {
        long expected = _next[partition];
        bool hasGap = offset - expected > _skipped[partition];
        _next[partition] = offset + 1;
        _skipped[partition] = 0;
        return hasGap ? expected : null;
    }
}
