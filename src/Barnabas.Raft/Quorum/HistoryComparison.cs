using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Log;
using Barnabas.Raft.Snapshots;

namespace Barnabas.Raft.Quorum;

/// <summary>Compares what a <see cref="HistoryProbe"/> has fetched with this node's files. Owned by the quorum's loop.</summary>
/// <param name="log">This node's log.</param>
/// <param name="traitsOf">See <see cref="ReplicatedQuorumOptions.TraitsOf"/>.</param>
internal sealed class HistoryComparison(MetadataLog log, Func<ReadOnlyMemory<byte>, RecordTraits?>? traitsOf)
{
    private SnapshotStream? _snapshot;
    private bool _snapshotHasIds;

    // Reading a large log may outlast the fetch timeout. The probe then starts again, and must not repeat that work.
    private HashSet<RecordTraits> _own = [];
    private HistoryPoint? _ownEnd;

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

        if (offset == 0)
        {
            return log.EndPoint().SharesHistoryWith(new HistoryPoint(1, timestamp, Origin: timestamp)) != false;
        }

        // A difference proves nothing, because the writer of a snapshot may have read its own clock.
        return log.SnapshotPoint() is { } snapshot && (snapshot.Offset, snapshot.Timestamp) == (offset + 1, timestamp) ? true : null;
    }

    private bool? ComparePart(OffsetAndEpoch id, FetchSnapshotResponse part)
    {
        SnapshotStream? snapshot = part.Position == 0 ? new SnapshotStream(id) : _snapshot;
        if (snapshot?.Id != id || snapshot.Position != part.Position)
        {
            return null;
        }

        _snapshotHasIds &= part.Position > 0;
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

        ReadOwn(end);
        RecordTraits[] ids = [.. TraitsIn(records).Where(static traits => traits.UniqueId is not null)];

        // Without any id, no broker has ever joined this log's cluster.
        bool wasInUse = _own.Any(static traits => traits.IsIrreplaceable) && _own.Any(static traits => traits.UniqueId is not null);
        if (!wasInUse || _own.Overlaps(ids))
        {
            return true;
        }

        // The leader may have written its snapshot before the first broker registered.
        _snapshotHasIds |= ids.Length > 0;
        return snapshot.IsComplete ? !_snapshotHasIds && point.Precedes(end) : null;
    }

    private void ReadOwn(HistoryPoint end)
    {
        if (traitsOf is not null && _ownEnd != end)
        {
            OffsetAndEpoch? latest = log.LatestSnapshot;
            IEnumerable<ReadOnlyMemory<byte>> earlier = latest is { } id ? log.ReadSnapshot(id).Records : [];
            IEnumerable<QuorumBatch> later = log.Read(latest?.Offset ?? log.StartOffset, VoterSetState.Static, static _ => { });
            _own = [.. TraitsIn(earlier.Concat(later.SelectMany(static batch => batch.Records)))];
            _ownEnd = end;
        }
    }

    private IEnumerable<RecordTraits> TraitsIn(IEnumerable<ReadOnlyMemory<byte>> records) =>
        records.Select(record => traitsOf?.Invoke(record)).OfType<RecordTraits>();
}
