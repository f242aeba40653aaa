namespace Barnabas.Client.Consuming.Assignors;

/// <summary>
/// The partitions that a member says it had before. Immutable. <paramref name="Generation"/> is the generation in which they were assigned; -1 if the member
/// does not say.
/// </summary>
internal readonly record struct StickyMemory(IReadOnlyList<TopicPartition> Partitions, int Generation)
{
    public static StickyMemory Nothing { get; } = new([], -1);
}
