namespace Barnabas.Client.Consuming.Positions;

/// <summary>An automatic move of a partition's position. Immutable.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Cause">Why it moves.</param>
/// <param name="Place">Where it moves.</param>
/// <param name="From">The position before; meaningless for <see cref="ResetCause.NoOffset"/>.</param>
internal sealed record PositionReset(TopicPartition Partition, ResetCause Cause, AutoOffsetReset Place, long From)
{
    /// <summary>The new position, once a broker has looked it up.</summary>
    public long To { get; init; }
}
