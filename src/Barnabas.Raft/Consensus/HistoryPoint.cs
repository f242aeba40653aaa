namespace Barnabas.Raft.Consensus;

/// <summary>The end of a log or a snapshot, with what is known there about its history. Pure.</summary>
/// <param name="Offset">The offset after the last record.</param>
/// <param name="Timestamp">When that record was appended, or 0 if that is unknown.</param>
/// <param name="Origin">The <see cref="Log.MetadataLog.Origin"/>.</param>
internal sealed record HistoryPoint(long Offset, long Timestamp, long? Origin)
{
    /// <summary>Whether a leader's point belongs to the same history. Null if the two points do not show that.</summary>
    public bool? SharesHistoryWith(HistoryPoint leader) => this switch
    {
        { Origin: not null } when leader.Origin is not null => Origin == leader.Origin,
        { Timestamp: > 0 } when leader.Origin > Timestamp => false,
        { Timestamp: > 0 } when (leader.Offset, leader.Timestamp) == (Offset, Timestamp) => true,
        _ => null,
    };

    /// <summary>Whether this point is the earlier one by both its offset and its time.</summary>
    public bool Precedes(HistoryPoint other) => Offset < other.Offset && Timestamp <= other.Timestamp;
}
