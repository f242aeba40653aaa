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
    /// <summary>The last snapshot that passed as a whole. Reading it may outlast the fetch timeout, which starts a new probe.</summary>
    private HistoryPoint? _passed;

    /// <summary>Returns the value of <see cref="QuorumResponse.SharesHistory"/>.</summary>
    public bool? Compare(QuorumRequest request, QuorumResponse response) => (request, response) switch
    {
        (FetchRequest { IsProbe: true } fetch, FetchResponse { Batches: [var batch, ..] }) =>
            CompareBatch(fetch.LogEnd.Offset, new RecordBatchHeader(batch.Bytes.Span).MaxTimestamp),
        (FetchSnapshotRequest fetch, FetchSnapshotResponse { Error: ErrorCode.None, Position: 0 } part)
            when Snapshot.PointIn(part.Bytes, fetch.Snapshot) is { } point => CompareHeader(point),
        _ => null,
    };

    /// <summary>Whether a leader's snapshot belongs to this log's history.</summary>
    public bool Shares(Snapshot snapshot)
    {
        var point = new HistoryPoint(snapshot.Id.Offset, snapshot.Timestamp, snapshot.Origin);

        // An earlier snapshot may be older than all the ids in this log.
        bool isShared = CompareHeader(point) ?? (SharesAnId(snapshot) || point.Precedes(log.EndPoint()));
        _passed = isShared ? point : null;
        return isShared;
    }

    private bool? CompareBatch(long offset, long timestamp)
    {
        if (log.TimestampAt(offset) is { } own)
        {
            return own == timestamp;
        }

        // At any other offset, retention has deleted this node's batch since the request.
        return offset == 0 ? log.EndPoint().SharesHistoryWith(new HistoryPoint(1, timestamp, Origin: timestamp)) != false : null;
    }

    private bool? CompareHeader(HistoryPoint point) =>
        log.EndPoint().SharesHistoryWith(point) ?? (point == _passed || uniqueIdOf is null ? true : null);

    private bool SharesAnId(Snapshot snapshot)
    {
        OffsetAndEpoch? latest = log.LatestSnapshot;
        IEnumerable<ReadOnlyMemory<byte>> earlier = latest is { } id ? log.ReadSnapshot(id).Records : [];
        IEnumerable<QuorumBatch> later = log.Read(latest?.Offset ?? log.StartOffset, VoterSetState.Static, static _ => { });
        HashSet<string> own = [.. IdsIn(earlier.Concat(later.SelectMany(static batch => batch.Records)))];
        return own.Count == 0 || own.Overlaps(IdsIn(snapshot.Records));
    }

    private IEnumerable<string> IdsIn(IEnumerable<ReadOnlyMemory<byte>> records) =>
        records.Select(record => uniqueIdOf?.Invoke(record)).OfType<string>();
}
