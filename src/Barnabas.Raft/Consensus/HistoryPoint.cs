namespace Barnabas.Raft.Consensus;

/// <summary>The end of a log or a snapshot, with what is known there about its history. Pure.</summary>
/// <param name="Offset">The offset after the last record.</param>
/// <param name="Timestamp">When that record was appended, or 0 if that is unknown.</param>
/// <param name="Origin">The <see cref="Log.MetadataLog.Origin"/>.</param>
internal sealed record HistoryPoint(long Offset, long Timestamp, long? Origin)
{
    /// <summary>The timestamp in the header of a snapshot's last batch, if the writer has recorded it.</summary>
    public long? BatchTimestamp { get; init; }

    /// <summary>Different timestamps prove nothing, because a snapshot's timestamp is not always that of its last batch.</summary>
    public HistoryMatch Match(HistoryPoint leader) => this switch
    {
        { Origin: not null } when leader.Origin is not null => Origin == leader.Origin ? HistoryMatch.Same : HistoryMatch.Different,
        { Timestamp: > 0 } when (leader.Offset, leader.Timestamp) == (Offset, Timestamp) => HistoryMatch.Same,
        _ => HistoryMatch.Unknown,
    };
}
