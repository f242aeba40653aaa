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

    /// <summary>Reading a large log may outlast the fetch timeout. The probe then starts again, and must not repeat that work.</summary>
    private Contents? _own;

    /// <summary>Returns the value of <see cref="QuorumResponse.Match"/>.</summary>
    /// <exception cref="RaftStorageException">The leader's snapshot is damaged.</exception>
    public HistoryMatch Compare(QuorumRequest request, QuorumResponse response) => (request, response) switch
    {
        (FetchRequest { IsProbe: true } fetch, FetchResponse fetched) => CompareBatches(fetch.LogEnd.Offset, fetched.Batches),
        (FetchSnapshotRequest fetch, FetchSnapshotResponse { Error: ErrorCode.None } part) => ComparePart(fetch.Snapshot, part),
        _ => HistoryMatch.Unknown,
    };

    private static long TimestampOf(ReplicatedBatch batch) => new RecordBatchHeader(batch.Bytes.Span).MaxTimestamp;

    private HistoryMatch CompareBatches(long from, IReadOnlyList<ReplicatedBatch> batches)
    {
        HistoryPoint end = log.EndPoint();
        return batches
            .TakeWhile(batch => batch.BaseOffset < end.Offset)
            .Select(batch => CompareBatch(end, Math.Max(from, batch.BaseOffset), batch))
            .FirstOrDefault(static match => match != HistoryMatch.Unknown);
    }

    private HistoryMatch CompareBatch(HistoryPoint end, long offset, ReplicatedBatch batch)
    {
        long timestamp = TimestampOf(batch);
        if (log.BatchAt(offset) is { } own)
        {
            // An election may have replaced this node's batch.
            return own.Epoch != batch.Epoch ? HistoryMatch.Unknown
                : TimestampOf(own) == timestamp ? HistoryMatch.Same
                : HistoryMatch.Different;
        }

        if (offset + 1 == log.LatestSnapshot?.Offset && log.SnapshotPoint()?.BatchTimestamp is { } recorded)
        {
            return recorded == timestamp ? HistoryMatch.Same : HistoryMatch.Different;
        }

        var point = new HistoryPoint(batch.EndOffset, timestamp, batch.BaseOffset == 0 ? timestamp : null);
        return CompareRecords(end, point, new BatchDecoder(VoterSetState.Static).Decode(batch.Bytes)?.Records ?? []);
    }

    private HistoryMatch ComparePart(OffsetAndEpoch id, FetchSnapshotResponse part)
    {
        SnapshotStream? snapshot = part.Position == 0 ? new SnapshotStream(id) : _snapshot;
        if (snapshot?.Id != id || snapshot.Position != part.Position)
        {
            return HistoryMatch.Unknown;
        }

        _snapshot = null;
        HistoryPoint end = log.EndPoint();
        List<ReadOnlyMemory<byte>> records = snapshot.Add(part.Bytes.Span);
        if (snapshot.Point is { } point && CompareRecords(end, point, records) is not HistoryMatch.Unknown and var match)
        {
            return match;
        }

        if (snapshot.IsComplete)
        {
            return OwnContents(end).IsIrreplaceable ? HistoryMatch.Unrelated : HistoryMatch.Replaceable;
        }

        if (snapshot.IsStuck || snapshot.Position >= part.Size)
        {
            throw new RaftStorageException(
                $"The snapshot {SnapshotFileName.Of(id)} of controller {part.Leader.LeaderId} is damaged, so this node cannot "
                + "compare its own metadata with it. Stop that controller, and start this node again.");
        }

        _snapshot = snapshot;
        return HistoryMatch.Unknown;
    }

    private HistoryMatch CompareRecords(HistoryPoint end, HistoryPoint leader, IEnumerable<ReadOnlyMemory<byte>> records)
    {
        HistoryMatch match = end.Match(leader);
        return match == HistoryMatch.Unknown && (traitsOf is null || TraitsIn(records).Any(IsShared)) ? HistoryMatch.Same : match;

        bool IsShared(RecordTraits traits) => traits.UniqueId is { } id && OwnContents(end).Ids.Contains(id);
    }

    private Contents OwnContents(HistoryPoint end)
    {
        if (_own?.End != end)
        {
            OffsetAndEpoch? latest = log.LatestSnapshot;
            IEnumerable<ReadOnlyMemory<byte>> earlier = latest is { } id ? log.ReadSnapshot(id).Records : [];
            IEnumerable<QuorumBatch> later = log.Read(latest?.Offset ?? log.StartOffset, VoterSetState.Static, static _ => { });
            var byId = TraitsIn(earlier.Concat(later.SelectMany(static batch => batch.Records))).ToLookup(static traits => traits.UniqueId);
            HashSet<string> ids = [.. byId.Select(static group => group.Key).OfType<string>()];

            // Without any id, no broker has ever joined this log's cluster.
            _own = new Contents(end, ids, ids.Count > 0 && byId.Any(static group => group.Last().IsIrreplaceable));
        }

        return _own;
    }

    private IEnumerable<RecordTraits> TraitsIn(IEnumerable<ReadOnlyMemory<byte>> records) =>
        records.Select(record => traitsOf?.Invoke(record)).OfType<RecordTraits>();

    private sealed record Contents(HistoryPoint End, HashSet<string> Ids, bool IsIrreplaceable);
}
