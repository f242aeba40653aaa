using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Consensus;

/// <summary>How much of a leader's snapshot has arrived. Owned by whoever fetches the snapshot.</summary>
internal sealed class SnapshotDownload(OffsetAndEpoch id, ICollection<QuorumEffect> effects)
{
    private long _position;

    public OffsetAndEpoch Id => id;

    public FetchSnapshotRequest NextFetch(int epoch, ReplicaKey self) => new(epoch, self, id, _position);

    /// <summary>Has the part written if it is the next one. Returns whether it was the last one.</summary>
    public bool Completes(FetchSnapshotResponse part)
    {
        if (part.Position != _position)
        {
            return false;
        }

        effects.Add(new WriteSnapshotPart(id, part.Position, part.Bytes));
        _position += part.Bytes.Length;
        return _position >= part.Size;
    }
}
