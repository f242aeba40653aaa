using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Log;
using Barnabas.Raft.Snapshots;

namespace Barnabas.Raft.Quorum;

/// <summary>Compares what a <see cref="HistoryProbe"/> has fetched with this node's files. Owned by the quorum's loop.</summary>
/// <param name="log">This node's log.</param>
/// <param name="uniqueIdOf">See <see cref="ReplicatedQuorumOptions.UniqueIdOf"/>.</param>
internal sealed class HistoryComparison(MetadataLog log, Func<ReadOnlyMemory<byte>, string?>? uniqueIdOf)
{
    private SnapshotStream? _snapshot;

    // Reading a large log may outlast the fetch timeout. The probe then starts again, and must not repeat that work.
    private HashSet<string>? _ownIds;
    private HistoryPoint? _ownIdsEnd;

    /// <summary>Returns the value of <see cref="QuorumResponse.SharesHistory"/>.</summary>
    /// <exception cref="RaftStorageException">The leader's snapshot is damaged.</exception>
    public bool? Compare(QuorumRequest request, QuorumResponse response) => (request, response) switch
    {
        (FetchRequest { IsProbe: true } fetch, FetchResponse { Batches: [var batch, ..] }) =>
            CompareBatch(fetch.LogEnd.Offset, new RecordBatchHeader(batch.Bytes.Span).MaxTimestamp),
        (FetchSnapshotRequest fetch, FetchSnapshotResponse { Error: ErrorCode.None } part) => ComparePart(fetch.Snapshot, part),
        _ => null,
    };

    private bool? CompareBatch(long offset, long timestamp)
    {
        if (log.TimestampAt(offset) is { } own)
        {
            return own == timestamp;
        }

        // At any other offset, retention has deleted this node's batch since the request.
        return offset == 0 ? log.EndPoint().SharesHistoryWith(new HistoryPoint(1, timestamp, Origin: timestamp)) != false : null;
    }

    private bool? ComparePart(OffsetAndEpoch id, FetchSnapshotResponse part)
    {
        SnapshotStream? snapshot = part.Position == 0 ? new SnapshotStream(id) : _snapshot;
        if (snapshot?.Id != id || snapshot.Position != part.Position)
        {
            return null;
        }

        bool? isShared = CompareRecords(snapshot, snapshot.Add(part.Bytes.Span));
        if (isShared is null && (snapshot.IsStuck || snapshot.Position >= part.Size))
        {
            throw new RaftStorageException(
                $"The snapshot {SnapshotFileName.Of(id)} of controller {part.Leader.LeaderId} is damaged, so this node cannot "
                + "compare its own metadata with it. Stop that controller, and start this node again.");
        }

        _snapshot = isShared is null ? snapshot : null;
        return isShared;
    }

    private bool? CompareRecords(SnapshotStream snapshot, List<ReadOnlyMemory<byte>> records)
    {
        if (snapshot.Point is not { } point)
        {
            return null;
        }

        HistoryPoint end = log.EndPoint();
        if (end.SharesHistoryWith(point) is { } isShared)
        {
            return isShared;
        }

        HashSet<string> own = uniqueIdOf is null ? [] : OwnIds(end);
        if (own.Count == 0 || own.Overlaps(IdsIn(records)))
        {
            return true;
        }

        // An earlier snapshot may be older than all the ids in this log.
        return snapshot.IsComplete ? point.Precedes(end) : null;
    }

    private HashSet<string> OwnIds(HistoryPoint end)
    {
        if (_ownIds is null || _ownIdsEnd != end)
        {
            OffsetAndEpoch? latest = log.LatestSnapshot;
            IEnumerable<ReadOnlyMemory<byte>> earlier = latest is { } id ? log.ReadSnapshot(id).Records : [];
            IEnumerable<QuorumBatch> later = log.Read(latest?.Offset ?? log.StartOffset, VoterSetState.Static, static _ => { });
            _ownIds = [.. IdsIn(earlier.Concat(later.SelectMany(static batch => batch.Records)))];
            _ownIdsEnd = end;
        }

        return _ownIds;
    }

    private IEnumerable<string> IdsIn(IEnumerable<ReadOnlyMemory<byte>> records) =>
        records.Select(record => uniqueIdOf?.Invoke(record)).OfType<string>();
}
