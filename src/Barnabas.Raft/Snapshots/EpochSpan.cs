namespace Barnabas.Raft.Snapshots;

/// <summary>The records that one leader has written. Immutable.</summary>
/// <param name="Epoch">The leader's epoch, which another history may have used too.</param>
/// <param name="StartOffset">The offset of the first record.</param>
/// <param name="EndOffset">The offset after the last record.</param>
/// <param name="Timestamp">The timestamp of the first batch, which tells histories apart. A restore uses a negative number.</param>
internal sealed record EpochSpan(int Epoch, long StartOffset, long EndOffset, long Timestamp);
