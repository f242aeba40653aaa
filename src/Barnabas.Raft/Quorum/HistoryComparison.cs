using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Log;
using Barnabas.Raft.Snapshots;

namespace Barnabas.Raft.Quorum;

/// <summary>Compares what a <see cref="HistoryProbe"/> has fetched with this node's files. Owned by the quorum's loop.</summary>
internal sealed class HistoryComparison(MetadataLog log)
{
    /// <summary>The beginning of the leader's snapshot, while its header is incomplete.</summary>
    private (OffsetAndEpoch Id, byte[] Bytes) _received = (default, []);

    /// <summary>Returns the value of <see cref="QuorumResponse.Match"/>.</summary>
    /// <exception cref="RaftStorageException">The leader's snapshot is damaged.</exception>
    public HistoryMatch Compare(LogOutline outline, QuorumRequest request, QuorumResponse response) => (request, response) switch
    {
        (FetchRequest { IsProbe: true } fetch, FetchResponse { Batches: [var batch, ..] }) => CompareBatch(outline, fetch.LogEnd.Offset, batch),
        (FetchSnapshotRequest fetch, FetchSnapshotResponse { Error: ErrorCode.None } part) when Receive(fetch.Snapshot, part) is { } header =>
            CompareSnapshot(outline, fetch.Snapshot, header),
        _ => HistoryMatch.Unknown,
    };

    private HistoryMatch CompareBatch(LogOutline outline, long offset, ReplicatedBatch batch)
    {
        long timestamp = new RecordBatchHeader(batch.Bytes.Span).MaxTimestamp;
        long committed = outline.KnownCommit - 1;
        return offset < committed
            ? PointAt(outline, committed).MatchEarlier(timestamp)
            : PointAt(outline, offset).MatchBatch(batch.Epoch, timestamp);
    }

    private HistoryMatch CompareSnapshot(LogOutline outline, OffsetAndEpoch id, SnapshotHeader header)
    {
        Lineage own = log.LineageUpTo(outline.EndOffset);
        HistoryMatch last = MatchAt(outline.EndOffset - 1);
        return last == HistoryMatch.Inconclusive ? MatchAt(outline.KnownCommit - 1) : last;

        HistoryMatch MatchAt(long offset)
        {
            long? election = own.Floor(offset) is { } span && offset < span.EndOffset ? span.Timestamp : null;
            HistoryPoint point = PointAt(outline, offset) with { Election = election };
            return point.MatchSnapshot(id, header, isCommitted: offset < outline.KnownCommit);
        }
    }

    private HistoryPoint PointAt(LogOutline outline, long offset)
    {
        long? exact = log.TimestampAt(offset);
        SnapshotHeader? snapshot = exact is null ? log.HeaderOfSnapshotAt(offset + 1) : null;
        exact ??= snapshot?.Lineage.LastTimestamp;
        long? rough = snapshot?.Timestamp > 0 ? snapshot.Timestamp : null;
        return new HistoryPoint(offset, outline.EpochAt(offset), exact ?? rough) { IsExact = exact is not null };
    }

    /// <summary>Returns the snapshot's header if this part completes it.</summary>
    private SnapshotHeader? Receive(OffsetAndEpoch id, FetchSnapshotResponse part)
    {
        byte[] before = part.Position > 0 && _received.Id == id ? _received.Bytes : [];
        if (before.Length != part.Position)
        {
            return null;
        }

        byte[] bytes = [.. before, .. part.Bytes.Span];
        var header = SnapshotHeader.Decode(bytes);
        if (header is null && bytes.Length >= Math.Min(part.Size, MetadataLog.MaxBatchBytes))
        {
            throw new RaftStorageException(
                $"The snapshot {SnapshotFileName.Of(id)} of controller {part.Leader.LeaderId} is damaged, so this node cannot "
                + "compare its own metadata with it. Stop that controller, and start this node again.");
        }

        _received = (id, header is null ? bytes : []);
        return header;
    }
}
