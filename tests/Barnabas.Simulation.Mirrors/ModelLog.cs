using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Simulation.Mirrors;

/// <summary>A partition as its leader has it, with real batches, transactions, retention and compaction.</summary>
internal sealed class ModelLog
{
    private readonly List<Batch> _batches = [];
    private readonly List<(long Producer, long First, long Marker)> _aborted = [];

    /// <summary>The first offset of each open transaction, by producer.</summary>
    private readonly SortedDictionary<long, long> _open = [];

    public long Start { get; private set; }

    public long End { get; private set; }

    public long StableEnd => _open.Count == 0 ? End : Math.Max(Start, _open.Values.Min());

    public int Leader { get; set; }

    public int Epoch { get; set; }

    /// <summary>The last record that was appended, even if it is gone.</summary>
    public Entry? Tip { get; private set; }

    /// <summary>Set after a truncation, until a run has recorded a hold. Nothing can tell a cut whose traces are gone.</summary>
    public bool KeepsEvidence { get; set; }

    /// <summary>How often a reader has begun at the first offset.</summary>
    public int Scans { get; private set; }

    /// <summary>Called after each read, with the offset that follows it.</summary>
    public Action<long>? HasRead { get; set; }

    public IReadOnlyList<long> OpenProducers => [.. _open.Keys];

    public IEnumerable<Entry> Committed => _batches.SelectMany(static batch => batch.Entries).Where(entry => entry.IsCommitted && entry.Offset >= Start);

    /// <summary>Appends consecutive records, in a transaction if there is a producer.</summary>
    public void Append(Entry[] entries, long producer = -1)
    {
        if (producer >= 0)
        {
            _open.TryAdd(producer, End);
        }

        Add(new Batch(entries[0].Offset, entries[^1].Offset, producer, entries));
    }

    public void AppendCopy(long first, long last, Entry[] entries) =>
        Add(new Batch(first, last, -1, entries) { Marker = entries.Length == 0 ? ControlRecordType.Commit : null });

    public void EndTransaction(long producer, bool commits)
    {
        if (!_open.Remove(producer, out long first))
        {
            return;
        }

        foreach (Entry entry in _batches.Where(batch => batch.Producer == producer && batch.First >= first).SelectMany(static batch => batch.Entries))
        {
            entry.IsCommitted = commits;
        }

        if (!commits)
        {
            _aborted.Add((producer, first, End));
        }

        Add(new Batch(End, End, producer, []) { Marker = commits ? ControlRecordType.Commit : ControlRecordType.Abort });
    }

    public void DeleteBefore(long offset)
    {
        Start = Math.Max(Start, offset);
        _batches.RemoveAll(batch => batch.Last < Start);
    }

    /// <summary>Loses the last batches, as after an unclean election. No transaction is left without its marker.</summary>
    public void Truncate(int batches)
    {
        long end = Math.Min(StableEnd, _batches.Count > batches ? _batches[^batches].First : Start);
        while (_batches.Where(batch => batch is { Producer: >= 0, Marker: null } && batch.First < end)
            .FirstOrDefault(batch => !_batches.Exists(other => other.Producer == batch.Producer && other.Marker is not null && other.First < end)) is { } cut)
        {
            end = cut.First;
        }

        End = Math.Max(Start, end);
        _batches.RemoveAll(batch => batch.Last >= End);
        _open.Clear();
        _aborted.RemoveAll(transaction => transaction.Marker >= End);
        Tip = Tip?.History().FirstOrDefault(entry => entry.Offset < End);
    }

    /// <summary>A mirror topic's segments and epochs begin at its log end, so it also loses the gap before the lost batches.</summary>
    public void TruncateCopy(int batches)
    {
        Truncate(batches);
        End = _batches is [.., var last] ? last.Last + 1 : Start;
    }

    /// <summary>What a restore makes of an untiered topic.</summary>
    public ModelLog EmptyAtEnd() => new() { Start = End, End = End, Leader = Leader, Epoch = Epoch };

    /// <summary>Compacts all but the last batch, as far as transactions have ended.</summary>
    public void Compact(long nowMs, long tombstoneMs)
    {
        Batch[] closed = [.. _batches.SkipLast(1).Where(batch => batch.Marker is null && batch.Last < StableEnd)];
        HashSet<Entry> newest = [.. closed.SelectMany(static batch => batch.Entries).Where(static entry => entry.IsCommitted)
            .GroupBy(static entry => entry.Key).Select(static key => key.Last())];
        foreach (Batch batch in closed)
        {
            Entry[] kept = Array.FindAll(
                batch.Entries, entry => newest.Contains(entry) && !(entry.IsTombstone && nowMs - (entry.CleanedMs ??= nowMs) > tombstoneMs));
            batch.Entries.Except(kept).Where(newest.Contains).ToList().ForEach(static entry => entry.IsPurged = true);
            int index = _batches.IndexOf(batch);
            _batches.RemoveAt(index);
            _batches.InsertRange(index, kept.Length == 0 ? [] : [batch with { Entries = kept }]);
        }
    }

    public void Read(FetchResponse.PartitionData data, long offset, int maxBatches, bool isUncommitted)
    {
        Scans += offset == 0 ? 1 : 0;
        long limit = isUncommitted ? End : StableEnd;
        Batch[] batches = [.. _batches.Where(batch => batch.Last >= offset && batch.Last < limit).Take(maxBatches)];
        data.HighWatermark = End;
        data.LastStableOffset = StableEnd;
        data.LogStartOffset = Start;
        data.Records = new RecordData(batches.SelectMany(static batch => batch.Encode()).ToArray());
        data.AbortedTransactions = isUncommitted ? null :
        [
            .. _aborted.Where(transaction => transaction.Marker >= offset)
                .Select(static transaction => new FetchResponse.AbortedTransaction { ProducerId = transaction.Producer, FirstOffset = transaction.First }),
        ];
        HasRead?.Invoke(batches is [.., var last] ? last.Last + 1 : offset);
    }

    private void Add(Batch batch)
    {
        _batches.Add(batch);
        End = batch.Last + 1;
        Tip = batch.Entries.LastOrDefault() ?? Tip;
    }

    private sealed record Batch(long First, long Last, long Producer, Entry[] Entries)
    {
        public ControlRecordType? Marker { get; init; }

        public byte[] Encode()
        {
            using var builder = new RecordBatchBuilder(new RecordBatchOptions
            {
                BaseOffset = First,
                LastOffset = Last,
                ProducerId = Producer,
                ProducerEpoch = (short)(Producer < 0 ? -1 : 0),
                IsTransactional = Producer >= 0,
                IsControl = Marker is not null,
            });
            if (Marker is { } type)
            {
                builder.AppendControl(timestamp: 0, type, new EndTransactionMarker(type, 0).EncodeValue());
            }

            foreach (Entry entry in Entries)
            {
                ReadOnlyMemory<byte> key = new[] { entry.Key };
                builder.AppendAt(entry.Offset, entry.Serial, key, entry.IsTombstone ? default(ReadOnlyMemory<byte>?) : key);
            }

            return builder.ToArray();
        }
    }
}
