using System.Collections.Immutable;

namespace Barnabas.Coordination.Assignors;

/// <summary>Partitions of one topic in ascending order. Immutable.</summary>
internal readonly record struct TopicPartitions(Guid TopicId, ImmutableArray<int> Partitions);
