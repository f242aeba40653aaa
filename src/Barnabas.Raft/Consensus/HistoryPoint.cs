using Barnabas.Raft.Snapshots;

namespace Barnabas.Raft.Consensus;

/// <summary>What a node knows about one of its records, and the rules that compare a leader's history with that. Pure.</summary>
/// <param name="Offset">The record's offset.</param>
/// <param name="Epoch">The record's epoch.</param>
/// <param name="Timestamp">When the record was appended, or null if that is unknown.</param>
internal sealed record HistoryPoint(long Offset, int Epoch, long? Timestamp)
{
    /// <summary>
    /// False if the timestamp is that of a snapshot without a <see cref="Lineage"/>. An active controller may date such a snapshot
    /// earlier than its last batch, so another timestamp proves nothing.
    /// </summary>
    public required bool IsExact { get; init; }

    /// <summary>The epochs of this node's own log.</summary>
    public Lineage Own { get; init; } = Lineage.None;

    /// <summary>Compares the leader's batch that has the same offset.</summary>
    public HistoryMatch MatchBatch(int epoch, long timestamp) => epoch == Epoch ? MatchTime(timestamp, IsExact) : HistoryMatch.Unknown;

    /// <summary>Compares the leader's snapshot.</summary>
    /// <param name="id">The end of the snapshot.</param>
    /// <param name="header">The header of the snapshot.</param>
    /// <param name="isCommitted">False if an election may have replaced this record.</param>
    public HistoryMatch MatchSnapshot(OffsetAndEpoch id, SnapshotHeader header, bool isCommitted)
    {
        EpochSpan? span = header.Lineage.Floor(Offset);
        if (span is not null && Own.Spans.Any(own => own.Epoch == span.Epoch && own.Timestamp != span.Timestamp))
        {
            // One history elects only one leader in an epoch.
            return HistoryMatch.Different;
        }

        if (Offset < span?.EndOffset)
        {
            if (span.Epoch != Epoch)
            {
                return isCommitted ? HistoryMatch.Different : HistoryMatch.Inconclusive;
            }

            if (Own.HasElection(span.Epoch, span.Timestamp))
            {
                return HistoryMatch.Same;
            }
        }

        long? exact = header.Lineage.LastTimestamp;
        return id == new OffsetAndEpoch(Offset + 1, Epoch)
            ? MatchTime(exact ?? header.Timestamp, IsExact && exact is not null)
            : HistoryMatch.Inconclusive;
    }

    private HistoryMatch MatchTime(long timestamp, bool areBothExact)
    {
        if (timestamp == Timestamp)
        {
            return HistoryMatch.Same;
        }

        return areBothExact ? HistoryMatch.Different : HistoryMatch.Inconclusive;
    }
}
