namespace Barnabas.Coordination.Sharing;

/// <summary>A record batch that was read from the log.</summary>
/// <param name="First">Its first offset.</param>
/// <param name="Last">Its last offset.</param>
/// <param name="IsAborted">Whether it belongs to an aborted transaction that the group must not see.</param>
/// <param name="EndPosition">Where it ends within the bytes that were read.</param>
internal readonly record struct LogBatch(long First, long Last, bool IsAborted = false, int EndPosition = 0);
