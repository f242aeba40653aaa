namespace Barnabas.Client.Consuming.Groups;

/// <summary>A change of a member's partitions for the application to apply: first it gives up the old ones, then it gets the new ones. Immutable.</summary>
/// <param name="Revoked">Partitions to give up, which no other member has yet.</param>
/// <param name="Lost">Partitions that are gone already.</param>
/// <param name="Assigned">New partitions; null if there is no new assignment yet to report to the application.</param>
internal sealed record Rebalance(IReadOnlyList<TopicPartition> Revoked, IReadOnlyList<TopicPartition> Lost, IReadOnlyList<TopicPartition>? Assigned);
