using Barnabas.Coordination.ShareState;

namespace Barnabas.Broker.Sharing;

/// <summary>
/// The start offset of stored state, and the offset after its last batch. Writes never lower either. That tells a
/// group's state from that of a later group with the same id, whose state epochs begin again.
/// </summary>
internal readonly record struct StoredExtent(long Start, long End)
{
    public static StoredExtent Of(long start, IReadOnlyList<StateBatch> batches)
    {
        long end = start;
        for (int i = 0; i < batches.Count; i++)
        {
            end = Math.Max(end, batches[i].LastOffset + 1);
        }

        return new StoredExtent(start, end);
    }

    public StoredExtent After(StoredExtent write) => new(Math.Max(Start, write.Start), Math.Max(End, write.End));

    public bool CanFollow(StoredExtent earlier) => Start >= earlier.Start && End >= earlier.End;
}
