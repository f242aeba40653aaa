using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Log;
using Barnabas.Raft.Snapshots;
using Microsoft.Extensions.Logging;

namespace Barnabas.Raft.Quorum;

/// <summary>Compares what a <see cref="HistoryProbe"/> or an <see cref="OriginProbe"/> has fetched with this node's files. Owned by the quorum's loop.</summary>
internal sealed class HistoryComparison(MetadataLog log, ILogger logger)
{
    /// <summary>The beginning of the leader's snapshot, while its header is incomplete.</summary>
    private (OffsetAndEpoch Id, byte[] Bytes) _received = (default, []);

    /// <summary>How often in a row a leader has failed to serve one snapshot. Retention explains the first time.</summary>
    private (LeaderAndEpoch Leader, OffsetAndEpoch Id, int Count) _failures;

    /// <summary>Adds the <see cref="QuorumResponse.Match"/> to a response, or an error if either side is damaged.</summary>
    public QuorumResponse Compare(LogOutline outline, QuorumRequest request, QuorumResponse response) => (request, response) switch
    {
        (FetchRequest { IsProbe: true } fetch, FetchResponse { Batches: [var batch, ..] }) => CompareBatch(outline, fetch, response, batch),
        (FetchSnapshotRequest fetch, FetchSnapshotResponse { Error: ErrorCode.None } part) => ComparePart(outline, fetch.Snapshot, part),
        (FetchSnapshotRequest fetch, { Error: ErrorCode.SnapshotNotFound or ErrorCode.PositionOutOfRange }) => Report(fetch.Snapshot, response),
        _ => response,
    };

    private QuorumResponse CompareBatch(LogOutline outline, FetchRequest fetch, QuorumResponse response, ReplicatedBatch batch)
    {
        long timestamp = new RecordBatchHeader(batch.Bytes.Span).MaxTimestamp;
        if (fetch.LogEnd.Offset < outline.Start.Offset - 1)
        {
            // Only an OriginProbe asks for the first batch, of which this node has nothing left but the lineage.
            return response with { SharesHistory = log.LineageUpTo(outline.EndOffset).HasElection(batch.Epoch, timestamp) };
        }

        HistoryPoint own = PointAt(outline, fetch.LogEnd.Offset);
        if (!own.IsExact && own.Offset >= outline.Start.Offset)
        {
            return response with { Error = ErrorCode.CorruptMessage };
        }

        HistoryMatch match = own.MatchBatch(batch.Epoch, timestamp);
        return response with { Match = match, SharesHistory = match == HistoryMatch.Same };
    }

    private QuorumResponse ComparePart(LogOutline outline, OffsetAndEpoch id, FetchSnapshotResponse part)
    {
        byte[] before = part.Position > 0 && _received.Id == id ? _received.Bytes : [];
        if (before.Length != part.Position)
        {
            return part;
        }

        byte[] bytes = [.. before, .. part.Bytes.Span];
        _received = (id, []);
        if (SnapshotHeader.Decode(bytes) is { } header)
        {
            Lineage own = log.LineageUpTo(outline.EndOffset);
            bool sharesHistory = header.Lineage.Spans.Any(span => own.HasElection(span.Epoch, span.Timestamp))
                || log.TimestampAt(id.Offset - 1) == header.Timestamp;
            return part with { Match = CompareSnapshot(outline, own, id, header), SharesHistory = sharesHistory };
        }

        if (bytes.Length >= Math.Min(part.Size, MetadataLog.MaxBatchBytes))
        {
            return Report(id, part with { Error = ErrorCode.CorruptMessage });
        }

        _received = (id, bytes);
        return part;
    }

    private HistoryMatch CompareSnapshot(LogOutline outline, Lineage own, OffsetAndEpoch id, SnapshotHeader header)
    {
        HistoryMatch last = MatchAt(outline.EndOffset - 1);
        if (last != HistoryMatch.Inconclusive)
        {
            return last;
        }

        HistoryMatch committed = MatchAt(outline.KnownCommit - 1);
        return committed == HistoryMatch.Same && !outline.KnowsCommit ? HistoryMatch.Inconclusive : committed;

        HistoryMatch MatchAt(long offset) =>
            (PointAt(outline, offset) with { Own = own }).MatchSnapshot(id, header, isCommitted: offset < outline.KnownCommit);
    }

    private HistoryPoint PointAt(LogOutline outline, long offset)
    {
        long? exact = log.TimestampAt(offset);
        SnapshotHeader? snapshot = exact is null ? log.HeaderOfSnapshotAt(offset + 1) : null;
        exact ??= snapshot?.Lineage.LastTimestamp;
        long? rough = snapshot?.Timestamp > 0 ? snapshot.Timestamp : null;
        return new HistoryPoint(offset, outline.EpochAt(offset), exact ?? rough) { IsExact = exact is not null };
    }

    private QuorumResponse Report(OffsetAndEpoch id, QuorumResponse failure)
    {
        _failures = (failure.Leader, id, (_failures.Leader, _failures.Id) == (failure.Leader, id) ? _failures.Count + 1 : 1);
        if (_failures.Count == 2)
        {
            QuorumLog.SnapshotUnusable(logger, SnapshotFileName.Of(id), failure.Leader.LeaderId);
        }

        return failure;
    }
}
