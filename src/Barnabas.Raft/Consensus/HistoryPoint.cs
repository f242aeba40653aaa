using Barnabas.Raft.Snapshots;

namespace Barnabas.Raft.Consensus;

/// <summary>What a node knows about one of its records, and the rules that compare a leader's history with that. Pure.</summary>
/// <param name="Offset">The record's offset.</param>
/// <param name="Epoch">The record's epoch.</param>
/// <param name="Timestamp">When the record was appended, or null if that is unknown.</param>
internal sealed record HistoryPoint(long Offset, int Epoch, long? Timestamp)
{
    /// <summary>A controller dates its snapshot by the start of its last decision, and the batch by that decision's end.</summary>
    private const long UsualDecisionMs = 1_000;

    /// <summary>Covers the slowest decision, and corrections of the clocks.</summary>
    private const long MaxDisorderMs = 60 * 60_000;

    /// <summary>False if the timestamp is that of a snapshot without a <see cref="Lineage"/>.</summary>
    public required bool IsExact { get; init; }

    /// <summary>The <see cref="EpochSpan.Timestamp"/> of the record's epoch, if it is known.</summary>
    public long? Election { get; init; }

    /// <summary>The epochs of this node's own log.</summary>
    public Lineage Own { get; init; } = Lineage.None;

    /// <summary>Compares the leader's batch that has the same offset.</summary>
    public HistoryMatch MatchBatch(int epoch, long timestamp) =>
        epoch != Epoch ? HistoryMatch.Unknown
        : IsExact ? Verdict(timestamp == Timestamp)
        : IsCloseTo(timestamp) ? HistoryMatch.Same
        : timestamp < Timestamp ? HistoryMatch.Different
        : MatchOrder(timestamp);

    /// <summary>
    /// Compares an earlier batch, after <see cref="MatchBatch"/> has found the leader's batch too new. A slow decision explains
    /// that if the leader's epoch had begun before. Another history begins that epoch later.
    /// </summary>
    public HistoryMatch MatchEarlierBatch(int epoch, long timestamp) =>
        epoch != Epoch ? HistoryMatch.Different
        : timestamp <= Timestamp ? HistoryMatch.Same
        : HistoryMatch.Inconclusive;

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

            if (Election is not null)
            {
                return Verdict(span.Timestamp == Election);
            }
        }

        if (id == new OffsetAndEpoch(Offset + 1, Epoch)
            && (header.Lineage.LastTimestamp is { } exact ? MatchBatch(Epoch, exact) : MatchRoughly(header.Timestamp)) is var match
            && match != HistoryMatch.Inconclusive)
        {
            return match;
        }

        if (!IsExact && id.Offset <= Offset && header.Timestamp > 0 && MatchEarlierBatch(id.Epoch, header.Timestamp) == HistoryMatch.Same)
        {
            return HistoryMatch.Same;
        }

        // An uncommitted record may come from a leader that the other history has replaced, and whose clock was behind.
        return isCommitted && span?.Epoch <= Epoch && !HasElection(span) ? MatchOrder(span.Timestamp) : HistoryMatch.Inconclusive;
    }

    /// <summary>An election that this node has too came before this record, whatever the clocks of the two leaders said.</summary>
    private bool HasElection(EpochSpan span) => Own.Spans.Any(own => own.Epoch == span.Epoch && own.Timestamp == span.Timestamp);

    private static HistoryMatch Verdict(bool isSame) => isSame ? HistoryMatch.Same : HistoryMatch.Different;

    /// <summary>In one history, a batch at this offset or before it cannot be much newer than this record.</summary>
    private HistoryMatch MatchOrder(long timestamp) => timestamp - Timestamp > MaxDisorderMs ? HistoryMatch.Different : HistoryMatch.Inconclusive;

    /// <summary>A distant timestamp proves nothing: up to 0.5.0, a restore gave each node's snapshot another one.</summary>
    private HistoryMatch MatchRoughly(long timestamp) => IsCloseTo(timestamp) ? HistoryMatch.Same : HistoryMatch.Inconclusive;

    private bool IsCloseTo(long timestamp) => timestamp - Timestamp is >= -UsualDecisionMs and <= UsualDecisionMs;
}
