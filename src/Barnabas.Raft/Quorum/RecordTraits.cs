namespace Barnabas.Raft.Quorum;

/// <summary>What a record means for the comparison of two histories. Immutable.</summary>
/// <param name="UniqueId">An id that no other history has; null if the record has none.</param>
/// <param name="IsIrreplaceable">False for a record that the nodes would write again by themselves. Of one id, the last record counts.</param>
internal sealed record RecordTraits(string? UniqueId, bool IsIrreplaceable);
