namespace Barnabas.Operations.Records;

/// <summary>
/// The rule for a reader that promises every key of a partition. Compaction may remove a record before the reader gets there, because a
/// newer record lies beyond the reader's end. So a pass that has met removed offsets is followed by a pass up to the present end. The
/// result is complete when a pass meets none, or when the end has not moved. Stateless.
/// </summary>
internal static class ReadingOn
{
    /// <summary>Ends a reader that compaction keeps overtaking.</summary>
    public const int MaxPasses = 10;

    public static string Overtaken(int partition) => $"Partition {partition} is written and compacted faster than it is read, so keys may be missing.";
}
