using System.Collections.Immutable;
using System.ComponentModel;

namespace Barnabas.Coordination.Assignors;

/// <summary>Partitions of one topic in ascending order. Immutable.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct TopicPartitions(Guid TopicId, ImmutableArray<int> Partitions);
