namespace Barnabas.Simulation.Nodes.Transactions;

/// <summary>Compares what producers were promised with what readers find. Keeps the first example of each anomaly.</summary>
internal sealed class TransactionLedger(World world)
{
    private readonly List<Attempt> _attempts = [];
    private readonly SortedDictionary<Anomaly, string> _found = [];

    /// <summary>The transaction of each record, by the record's value.</summary>
    private readonly List<Attempt> _records = [];
    private readonly HashSet<int> _read = [];
    private readonly Dictionary<(int Partition, long ProducerId), (Attempt Attempt, bool IsDelivered)> _open = [];
    private readonly HashSet<(int Partition, Attempt Attempt)> _ended = [];
    private readonly long[] _acknowledgedEnds = new long[Routes.Partitions];
    private readonly List<KeyValuePair<long, int>>[] _committed =
        [.. Enumerable.Range(0, Routes.Partitions).Select(static _ => new List<KeyValuePair<long, int>>())];

    /// <summary>How many attempts are from before a restore, which may have moved their offsets.</summary>
    private int _inherited;

    /// <summary>Whether transactional ids expire during the run, so that a producer may find its id unknown.</summary>
    public bool IdsExpire { get; init; }

    public string Work => $"{_attempts.Count(static attempt => attempt.IsCommitted)} of {_attempts.Count} transactions committed";

    public string? Failure => _found.Count == 0 ? null : string.Join(' ', _found.Select(static found => $"{found.Key}: {found.Value}."));

    public IReadOnlyList<Attempt> Attempts => _attempts;

    /// <summary>Begins with the transactions of the cluster that this one was restored from, none of which is read yet.</summary>
    public void Inherit(TransactionLedger old, Func<Attempt, bool> mustSurvive)
    {
        _attempts.AddRange(old._attempts.Select(attempt => new Attempt(attempt.Number, attempt.TransactionalId)
        {
            Sent = attempt.Sent,
            MayCommit = attempt.MayCommit,
            IsCommitted = mustSurvive(attempt),
        }));
        _records.AddRange(old._records.Select(attempt => _attempts[attempt.Number]));
        _inherited = _attempts.Count;
    }

    public void Report(Anomaly anomaly, string example)
    {
        world.Trace.Line(world.Now, "ledger", $"{anomaly}: {example}");
        _found.TryAdd(anomaly, example);
    }

    public Attempt Begin(string transactionalId)
    {
        _attempts.Add(new(_attempts.Count, transactionalId));
        return _attempts[^1];
    }

    /// <summary>Returns the value of a transaction's next record.</summary>
    public int NewRecord(Attempt attempt)
    {
        attempt.Sent++;
        _records.Add(attempt);
        return _records.Count - 1;
    }

    public Attempt AttemptOf(int value) => _records[value];

    /// <summary>Returns the offsets and values of the committed records that the readers have found so far, in order.</summary>
    public IEnumerable<KeyValuePair<long, int>> CommittedRecords(int partition) => _committed[partition];

    public void OnAcknowledged(int partition, long offset) => _acknowledgedEnds[partition] = Math.Max(_acknowledgedEnds[partition], offset + 1);

    public long AcknowledgedEnd(int partition) => _acknowledgedEnds[partition];

    /// <summary>A reader has come to a record, and delivers it unless the broker lists its transaction as aborted.</summary>
    public void OnRecord(int partition, long offset, long producerId, int value, bool isDelivered)
    {
        Attempt attempt = _records[value];
        string place = $"offset {offset} of partition {partition}";
        if (!_read.Add(value))
        {
            Report(Anomaly.Duplicate, $"a record of {attempt} comes again at {place}");
        }

        if (isDelivered && !attempt.MayCommit)
        {
            Report(Anomaly.AbortedRead, $"{attempt} is read at {place}");
        }

        if (attempt.MayCommit && _ended.Contains((partition, attempt)))
        {
            Report(Anomaly.DoubledMarker, $"{attempt} goes on after a marker, at {place}");
        }

        if (_open.TryGetValue((partition, producerId), out var open) && open.Attempt != attempt)
        {
            Report(Anomaly.StuckStableOffset, $"{open.Attempt} is still open when {attempt} writes at {place}");
        }

        if (isDelivered)
        {
            attempt.Delivered++;
            _committed[partition].Add(new(offset, value));
        }

        _open[(partition, producerId)] = (attempt, isDelivered);
    }

    /// <summary>A reader has come to a marker. One that ends nothing is a repetition, which Kafka allows.</summary>
    public void OnMarker(int partition, long offset, long producerId, bool isCommit)
    {
        if (!_open.Remove((partition, producerId), out var open))
        {
            return;
        }

        _ended.Add((partition, open.Attempt));
        if (isCommit && !open.Attempt.MayCommit)
        {
            Report(Anomaly.LateEnd, $"{open.Attempt} is committed unasked at offset {offset} of partition {partition}");
        }
        else if (!isCommit && open.IsDelivered)
        {
            Report(Anomaly.AbortedRead, $"{open.Attempt} was read, and is aborted at offset {offset} of partition {partition}");
        }
    }

    /// <summary>The lowest stable offset that a producer's group can have from now on.</summary>
    public long LeastOffset(string transactionalId) =>
        _attempts.FindLast(attempt => attempt.TransactionalId == transactionalId && attempt.HasOffset && (attempt.IsCommitted || attempt.Delivered > 0))?.Number ?? -1;

    /// <summary>A producer has fetched its group's stable offset, which was at least <paramref name="least"/> when it asked.</summary>
    public void OnOffset(string transactionalId, long offset, long least)
    {
        if (offset < least)
        {
            Report(Anomaly.StaleOffset, $"the group of {transactionalId} has offset {offset} after the commit of {least}");
        }
        else if (offset >= _inherited)
        {
            Attempt attempt = _attempts[(int)offset];
            attempt.IsOffsetRead = true;
            if (!attempt.MayCommit)
            {
                Report(Anomaly.AbortedRead, $"the offset of {attempt} is read");
            }
        }
    }

    /// <summary>Checks that each transaction is whole, once the readers are at the end of all partitions.</summary>
    public void OnAllRead()
    {
        foreach (Attempt attempt in _attempts.Where(static attempt => attempt.Delivered < attempt.Sent))
        {
            if (attempt.Delivered > 0 || attempt.IsOffsetRead)
            {
                Report(Anomaly.TornTransaction, $"{attempt.Delivered} of the {attempt.Sent} records of {attempt} were read");
            }
            else if (attempt.IsCommitted)
            {
                Report(Anomaly.LostCommit, $"nothing of {attempt} was read");
            }
        }
    }
}
