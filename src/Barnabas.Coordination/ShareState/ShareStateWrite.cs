namespace Barnabas.Coordination.ShareState;

/// <summary>A change of a share partition's stored state. Applying it twice has the same effect as applying it once.</summary>
/// <param name="StateEpoch">The state epoch that the leader read.</param>
/// <param name="LeaderEpoch">The leader epoch of the topic partition.</param>
/// <param name="StartOffset">The share partition's start offset. A lower one than is stored has no effect.</param>
/// <param name="DeliveryCompleteCount">The number of finished records at or above the start offset, or -1 if unknown.</param>
/// <param name="Batches">The ranges that changed. On overlap with a stored range the higher count wins, then the higher state.</param>
internal sealed record ShareStateWrite(int StateEpoch, int LeaderEpoch, long StartOffset, int DeliveryCompleteCount, IReadOnlyList<StateBatch> Batches);
