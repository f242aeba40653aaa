using System.IO.Hashing;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Compaction;

/// <summary>
/// Decides what compaction keeps of a batch. A record is kept if it is the last one of its key. A tombstone (a record without a value) is kept for another
/// <c>delete.retention.ms</c> after the first compaction that finds it, so that a consumer that is still catching up learns of the deletion. The batch stores
/// that deadline as its delete horizon (KIP-534). For one run by one thread.
/// </summary>
internal sealed class BatchFilter(
    KeyOffsets keys, long end, TransactionTracker transactions, IReadOnlyDictionary<long, ProducerLastBatch> producers, BatchOpener opener, long now, long deleteRetentionMs)
    : IDisposable
{
    private readonly RecordBatchBuilder _builder = new();
    private readonly List<bool> _kept = [];

    /// <summary>Hashes of the keys in faulty batches. Those batches stay, so their keys would come back if the tombstones were removed.</summary>
    private readonly HashSet<ulong> _pinned = [];

    /// <summary>The highest leader epoch so far. It begins at 0, because no replica can have records of an epoch before that.</summary>
    private int _leaderEpoch;

    /// <summary>Whether the current batch is the first of its leader epoch.</summary>
    private bool _startsEpoch;

    /// <summary>
    /// Only tombstones and markers below this offset expire, because an earlier run has removed what they cancel. A replica that begins to copy the log during
    /// this run could otherwise get the record, but not its tombstone.
    /// </summary>
    public required long CleanEnd { get; init; }

    /// <summary>Only a delete horizon before this time counts as reached.</summary>
    public required long ExpiryLimitMs { get; init; }

    /// <summary>False while another copy of the log may lack a tombstone or marker.</summary>
    public required bool MayExpire { get; init; }

    /// <summary>Whether a tombstone or marker has stayed only because of <see cref="MayExpire"/>.</summary>
    public bool HasKeptExpired { get; private set; }

    /// <summary>Returns what is left of the batch: the same batch, a smaller one, one without records, or nothing. Valid until the next call.</summary>
    /// <param name="batch">One whole batch of format 2.</param>
    /// <param name="aborted">The entry that the transaction index needs for an abort marker that is kept, or null.</param>
    public ReadOnlyMemory<byte> Filter(ReadOnlyMemory<byte> batch, out AbortedTransaction? aborted)
    {
        aborted = null;
        var header = new RecordBatchHeader(batch.Span);
        RecordBatchAttributes attributes = header.Attributes;
        _startsEpoch = header.PartitionLeaderEpoch > _leaderEpoch;
        _leaderEpoch = Math.Max(_leaderEpoch, header.PartitionLeaderEpoch);
        bool isSpentMarker = attributes.IsControl && transactions.IsSpent(batch, out aborted);
        bool isExpired = attributes.HasDeleteHorizon && header.LastOffset < CleanEnd
            && header.BaseTimestamp <= now && header.BaseTimestamp < ExpiryLimitMs;
        if (isSpentMarker ? isExpired && MayExpire : !attributes.IsControl && transactions.IsAborted(header))
        {
            return WithoutRecords(batch);
        }

        try
        {
            return FilterRecords(batch, isSpentMarker, isExpired);
        }
        catch (InvalidRecordsException)
        {
            // The checksum is right, so the producer wrote this and all replicas have it. It was logged when its keys were read.
            return batch;
        }
    }

    public void Dispose() => _builder.Dispose();

    private ReadOnlyMemory<byte> FilterRecords(ReadOnlyMemory<byte> batch, bool isSpentMarker, bool isExpired)
    {
        var header = new RecordBatchHeader(batch.Span);
        RecordBatchAttributes attributes = header.Attributes;
        using BatchOpener.OpenBatch records = opener.Open(batch);
        RequireOrderOrPin(records, header);
        int kept = Choose(records, attributes.IsControl, isExpired && MayExpire, out bool hasTombstone);
        if (kept == 0)
        {
            return WithoutRecords(batch);
        }

        HasKeptExpired |= isExpired && !MayExpire && (hasTombstone || isSpentMarker);

        // The largest delete.retention.ms means forever, so it needs no horizon.
        bool needsHorizon = !attributes.HasDeleteHorizon && (hasTombstone || isSpentMarker) && deleteRetentionMs <= long.MaxValue - now;
        if (kept == _kept.Count && !needsHorizon)
        {
            return batch;
        }

        var options = RecordBatchOptions.Of(header);
        return Rebuild(needsHorizon ? options with { DeleteHorizon = now + deleteRetentionMs } : options, records);
    }

    private void RequireOrderOrPin(in BatchOpener.OpenBatch records, in RecordBatchHeader header)
    {
        try
        {
            records.RequireOrder(header);
        }
        catch (InvalidRecordsException)
        {
            foreach (Record record in records)
            {
                _pinned.Add(XxHash3.HashToUInt64(record.KeySpan));
            }

            throw;
        }
    }

    private bool IsPinned(in Record record) => _pinned.Count > 0 && _pinned.Contains(XxHash3.HashToUInt64(record.KeySpan));

    private int Choose(in BatchOpener.OpenBatch records, bool isControl, bool isPastHorizon, out bool hasTombstone)
    {
        int kept = 0;
        hasTombstone = false;
        _kept.Clear();
        var lookahead = new KeyLookahead(keys, records.GetEnumerator());
        foreach (Record record in records)
        {
            lookahead.Step();
            bool keep = isControl || record.Offset >= keys.End || (IsLast(record) && (record.HasValue || !isPastHorizon || IsPinned(record)));
            _kept.Add(keep);
            if (keep)
            {
                kept++;
                hasTombstone |= !record.HasValue;
            }
        }

        return kept;
    }

    /// <summary>
    /// False for a record without a key: it dates from before the topic was compacted, and no later record can
    /// replace it, so it is removed, as in Apache Kafka.
    /// </summary>
    private bool IsLast(in Record record) => record.HasKey && record.Offset >= keys.Get(record.KeySpan);

    private ReadOnlyMemory<byte> Rebuild(RecordBatchOptions options, in BatchOpener.OpenBatch records)
    {
        _builder.Reset(options);
        _builder.Reserve(records.Size);
        AppendKept(records);
        records.ReleaseRecords();
        return records.IsLarge ? _builder.BuildAndRelease() : _builder.Build();
    }

    private void AppendKept(in BatchOpener.OpenBatch records)
    {
        int i = 0;
        foreach (Record record in records)
        {
            if (_kept[i++])
            {
                _builder.Append(record);
            }
        }
    }

    /// <summary>
    /// Returns nothing, or only the batch header if that is the last trace of a producer in the log, the last batch of the run, or the first of a leader epoch.
    /// Without the last batch, a follower or consumer could never reach the end of a log whose active segment is empty. Without the first, a replica that copies
    /// this log would place the start of the epoch too late, and as the leader would let a returning replica keep records that were never committed.
    /// </summary>
    private ReadOnlyMemory<byte> WithoutRecords(ReadOnlyMemory<byte> batch)
    {
        var header = new RecordBatchHeader(batch.Span);
        bool isNeeded = header.HasProducerId && producers.TryGetValue(header.ProducerId, out ProducerLastBatch last) && last.Matches(header);
        return isNeeded || _startsEpoch || header.NextOffset == end ? RecordBatchStamp.WithoutRecords(batch.Span) : default(ReadOnlyMemory<byte>);
    }
}
