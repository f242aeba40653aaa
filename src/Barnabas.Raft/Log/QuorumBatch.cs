namespace Barnabas.Raft.Log;

/// <summary>A batch of records from the metadata log or a snapshot, without control records. Immutable; it owns the memory of its values.</summary>
/// <remarks><c>Timestamp</c> is when the batch was appended, in ms. <c>SizeInBytes</c> is its size in the file.</remarks>
internal sealed record QuorumBatch(long BaseOffset, int Epoch, long Timestamp, int SizeInBytes, IReadOnlyList<ReadOnlyMemory<byte>> Records)
{
    public long LastOffset => BaseOffset + Records.Count - 1;
}
