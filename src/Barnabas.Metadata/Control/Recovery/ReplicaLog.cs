using System.Collections.Immutable;
using Barnabas.Metadata.Images;

namespace Barnabas.Metadata.Control.Recovery;

/// <summary>What the log of a replica holds. Immutable.</summary>
/// <param name="End">The log end offset.</param>
/// <param name="Epochs">The latest leader epochs that have records, oldest first, each with its first offset.</param>
internal sealed record ReplicaLog(long End, ImmutableArray<(int Epoch, long Start)> Epochs)
{
    public const int MaxEpochs = 8;
    public const int MaxCovered = 4;

    private const int NoEpoch = -1;

    /// <summary>The broker runs, but has answered that it cannot open the log.</summary>
    public static ReplicaLog Unreadable { get; } = new(-1, []);

    /// <summary>The broker has no log, although all its disks work: the log's disk was replaced.</summary>
    public static ReplicaLog Gone { get; } = new(-2, []);

    /// <summary>The records below this offset were deleted on purpose; 0 if the broker does not say.</summary>
    public long DeletedBelow { get; init; }

    /// <summary>The latest deletion by a leader that the replica knows of, or null.</summary>
    public RecordDeletion? Deletion { get; init; }

    /// <summary>
    /// For an empty log: the epoch of its last deleted record, or of the leader that gave it its end. That end says nothing
    /// about the records of later epochs.
    /// </summary>
    public int? EmptiedInEpoch { get; init; }

    /// <summary>Whether its broker knows of a hole or a bad batch below the end.</summary>
    public bool IsDamaged { get; init; }

    /// <summary>
    /// Fenced brokers to which this replica has lost nothing: it has all that was committed when they left, and all that it
    /// has sent them.
    /// </summary>
    public ImmutableArray<(int BrokerId, long Epoch)> Covered { get; init; } = [];

    public bool IsReadable => End >= 0;

    /// <summary>The epoch of the last batch; -1 if there is none, or if its format has no epochs.</summary>
    public int LastEpoch => EpochOf(End - 1);

    /// <summary>Whether this log is the same as the other or continues it, as far as their epochs show.</summary>
    public bool Covers(ReplicaLog other)
    {
        if (End < other.End || EmptiedInEpoch < other.LastEpoch)
        {
            return false;
        }

        if (LastEpoch == NoEpoch || other.LastEpoch == NoEpoch)
        {
            return true;
        }

        int shared = EpochOf(other.End - 1);
        return shared == NoEpoch ? Epochs[0].Epoch >= other.LastEpoch : shared == other.LastEpoch;
    }

    /// <summary>Unlike a record's equality, this compares the arrays' elements.</summary>
    public bool IsSameAs(ReplicaLog other) =>
        Epochs.AsSpan().SequenceEqual(other.Epochs.AsSpan()) && Covered.AsSpan().SequenceEqual(other.Covered.AsSpan())
        && this == other with { Epochs = Epochs, Covered = Covered };

    /// <summary>Where this log would start after a deletion, which spares the records of later epochs.</summary>
    public long StartAfter(RecordDeletion deletion) => Math.Min(
        deletion.Offset, Epochs.FirstOrDefault(entry => entry.Epoch > deletion.Epoch, (Epoch: NoEpoch, Start: End)).Start);

    private int EpochOf(long offset)
    {
        for (int i = Epochs.Length - 1; i >= 0; i--)
        {
            if (Epochs[i].Start <= offset)
            {
                return Epochs[i].Epoch;
            }
        }

        return NoEpoch;
    }
}
