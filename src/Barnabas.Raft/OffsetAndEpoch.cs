namespace Barnabas.Raft;

/// <summary>A position in the metadata log: an exclusive end offset, and the epoch of the record before it.</summary>
internal readonly record struct OffsetAndEpoch(long Offset, int Epoch) : IComparable<OffsetAndEpoch>
{
    public int CompareTo(OffsetAndEpoch other) => Epoch != other.Epoch ? Epoch.CompareTo(other.Epoch) : Offset.CompareTo(other.Offset);
}
