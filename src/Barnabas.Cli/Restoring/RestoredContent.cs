namespace Barnabas.Cli.Restoring;

/// <summary>What retention would look at in a restored topic. Owned by one task.</summary>
internal sealed class RestoredContent(int partitions)
{
    private readonly long[] _bytes = new long[partitions];

    /// <summary>The earliest time from which a segment's age could count; <see cref="long.MaxValue"/> without records.</summary>
    public long OldestMs { get; private set; } = long.MaxValue;

    public long MaxPartitionBytes => _bytes.Max();

    /// <summary>Takes a batch. A segment without timestamps is as old as its file.</summary>
    public void Add(int partition, long bytes, long maxTimestamp)
    {
        _bytes[partition] += bytes;
        if (maxTimestamp >= 0)
        {
            OldestMs = Math.Min(OldestMs, maxTimestamp);
        }
    }
}
