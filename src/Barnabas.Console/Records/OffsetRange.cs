namespace Barnabas.WebConsole.Records;

/// <summary>The unread part of a partition. The browser holds it between pages, so the node keeps nothing.</summary>
/// <param name="Partition">The partition's number.</param>
/// <param name="Low">The first offset.</param>
/// <param name="High">The offset after the last.</param>
/// <param name="Time">The timestamp that reading has reached, which decides the order in which partitions are read.</param>
/// <param name="Window">How many offsets the next step backwards covers.</param>
/// <param name="TopicId">Reveals a topic that was created again between two pages.</param>
/// <param name="Pass">Null for a range that is read only once, whatever compaction has removed.</param>
internal readonly record struct OffsetRange(
    int Partition, long Low, long High, double? Time = null, int Window = RecordSearch.PageSize, Guid? TopicId = null, ReadPass? Pass = null)
{
    /// <summary>The same range, with what its reader has learnt about compaction.</summary>
    public OffsetRange After(PartitionReader reader) =>
        reader.HasMetCompaction && Pass is { } pass ? this with { Pass = pass with { IsCompacted = true } } : this;
}
