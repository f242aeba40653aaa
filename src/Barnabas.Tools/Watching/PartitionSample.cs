namespace Barnabas.Tools.Watching;

/// <summary>A partition at one time. Immutable.</summary>
/// <param name="End">The offset after its last record, or null if its leader did not report it.</param>
/// <param name="Bytes">The size of its largest replica, or null if no broker reported one.</param>
/// <param name="Leader">The leader, or null if there is none.</param>
/// <param name="Replicas">The number of replicas.</param>
/// <param name="InSync">The number of replicas in sync.</param>
/// <param name="IsInternal">Whether it belongs to an internal topic.</param>
internal sealed record PartitionSample(long? End, long? Bytes, int? Leader, int Replicas, int InSync, bool IsInternal)
{
    public long? Start { get; init; } = 0;

    /// <summary>Markers and the gaps of compaction count too.</summary>
    public long? Records => End - Start is { } offsets ? Math.Max(offsets, 0) : null;
}
