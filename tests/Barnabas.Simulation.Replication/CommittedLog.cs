namespace Barnabas.Simulation.Replication;

/// <summary>The records that were ever committed in a partition, and what follows from them for transactions and compaction.</summary>
internal sealed class CommittedLog(bool hasTombstones)
{
    private const int FrequentKeys = 8, RareKeys = 200;

    private readonly List<LogEntry> _entries = [];
    private readonly Dictionary<long, int> _offsets = [];
    private readonly Dictionary<long, Transaction> _transactionOfRecord = [];
    private readonly Dictionary<long, Transaction> _transactionOfMarker = [];
    private readonly List<(Transaction Transaction, int FirstOffset)> _open = [];
    private readonly Dictionary<byte, List<int>> _offsetsOfKey = [];

    /// <summary>The offsets of each transaction's records, by the offset of its first marker.</summary>
    private readonly Dictionary<int, int[]> _endedBy = [];

    /// <summary>The last stable offset for each high watermark.</summary>
    private readonly List<int> _stable = [0];

    public int End => _entries.Count;

    public LogEntry this[int offset] => _entries[offset];

    /// <summary>Most records are replaced soon, and a few stay for long.</summary>
    public static byte KeyOf(long value) => (byte)(value % 11 == 0 ? FrequentKeys + (value % RareKeys) : value * value / 7 % FrequentKeys);

    public bool IsTombstone(long value) => hasTombstones && value % 3 == 0;

    public void OnTransactionalRecord(long value, Transaction transaction) => _transactionOfRecord.Add(value, transaction);

    public void OnMarker(long value, Transaction transaction) => _transactionOfMarker.Add(value, transaction);

    /// <summary>Returns null for a marker, and for a record outside of transactions.</summary>
    public Transaction? TransactionOf(long value) => _transactionOfRecord.GetValueOrDefault(value);

    /// <summary>Where a record was committed, or -1.</summary>
    public int OffsetOf(long value) => _offsets.GetValueOrDefault(value, -1);

    /// <summary>The first offset of a transaction that has no marker below the high watermark, or else the high watermark. Never falls as that rises.</summary>
    public int StableOffsetAt(int highWatermark) => _stable[highWatermark];

    public void Add(LogEntry entry)
    {
        int offset = End;
        _entries.Add(entry);
        _offsets.Add(entry.Value, offset);
        if (_transactionOfMarker.TryGetValue(entry.Value, out var ended))
        {
            foreach (var (_, first) in _open.Where(open => open.Transaction == ended))
            {
                _endedBy[offset] = [.. Enumerable.Range(first, offset - first).Where(other => TransactionOf(_entries[other].Value) == ended)];
            }

            _open.RemoveAll(open => open.Transaction == ended);
        }
        else
        {
            _offsetsOfKey.TryAdd(KeyOf(entry.Value), []);
            _offsetsOfKey[KeyOf(entry.Value)].Add(offset);
            if (TransactionOf(entry.Value) is { } transaction && !_open.Exists(open => open.Transaction == transaction))
            {
                _open.Add((transaction, offset));
            }
        }

        _stable.Add(_open.Count == 0 ? End : _open[0].FirstOffset);
    }

    /// <summary>Whether compaction may remove a record: it was aborted, or a later one replaces it.</summary>
    public bool IsObsolete(int offset)
    {
        long value = _entries[offset].Value;
        return !_transactionOfMarker.ContainsKey(value)
            && (TransactionOf(value) is { IsCommit: false }
                || _offsetsOfKey[KeyOf(value)].FindLast(other => TransactionOf(_entries[other].Value) is null or { IsCommit: true }) > offset);
    }

    /// <summary>Whether an offset has a tombstone or a marker, in a run in which those expire.</summary>
    public bool MayExpire(int offset) =>
        hasTombstones && (_transactionOfMarker.ContainsKey(_entries[offset].Value) || IsTombstone(_entries[offset].Value));

    /// <summary>Returns the records that must not outlive a tombstone or a marker: the values that it deletes, or the transaction that it ends.</summary>
    public IEnumerable<int> DependentOn(int offset)
    {
        long value = _entries[offset].Value;
        if (_transactionOfMarker.ContainsKey(value))
        {
            return _endedBy.GetValueOrDefault(offset) ?? [];
        }

        return _offsetsOfKey[KeyOf(value)].Where(other =>
            other < offset && !IsTombstone(_entries[other].Value) && TransactionOf(_entries[other].Value) is not { IsCommit: false });
    }
}
