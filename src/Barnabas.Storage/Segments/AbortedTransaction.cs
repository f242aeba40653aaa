namespace Barnabas.Storage.Segments;

/// <summary>An aborted transaction as it is stored in the transaction index. Immutable.</summary>
/// <param name="ProducerId">The producer of the transaction.</param>
/// <param name="FirstOffset">Its first offset.</param>
/// <param name="LastOffset">The offset of its abort marker.</param>
/// <param name="LastStableOffset">The last stable offset when the marker was appended.</param>
internal readonly record struct AbortedTransaction(long ProducerId, long FirstOffset, long LastOffset, long LastStableOffset);
