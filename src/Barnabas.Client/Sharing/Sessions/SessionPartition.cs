using Barnabas.Client.Errors;

namespace Barnabas.Client.Sharing.Sessions;

/// <summary>A partition in the session with one broker: its locks, and the acknowledgements that wait for a request. Guarded by the loop's lock.</summary>
internal sealed class SessionPartition(ShareSession session, PartitionId id, TopicPartition name)
{
    private readonly Dictionary<long, RecordLock> _locks = [];
    private List<RecordLock> _settled = [];
    private List<RecordLock> _renewals = [];
    private List<AcknowledgedRange> _others = [];

    public ShareSession Session => session;

    public PartitionId Id => id;

    public TopicPartition Name => name;

    /// <summary>Whether the partition is assigned to the member, and led by this broker.</summary>
    public bool IsWanted { get; set; }

    /// <summary>Whether the broker's side of the session has the partition.</summary>
    public bool IsInSession { get; set; }

    /// <summary>Consecutive fetch errors.</summary>
    public int Failures { get; set; }

    /// <summary>The fetch errors since the last records.</summary>
    public Outage? Outage { get; set; }

    /// <summary>A partition with an error is left out for a while, because the broker would answer every fetch at once.</summary>
    public long BackoffUntilMs { get; set; } = long.MinValue;

    public IReadOnlyCollection<RecordLock> Locks => _locks.Values;

    public bool HasSettlements => _settled.Count > 0 || _others.Count > 0;

    public bool HasRenewals => _renewals.Count > 0;

    public bool IsFetchable(long nowMs) => IsWanted && BackoffUntilMs <= nowMs;

    /// <summary>Returns the earlier lock of the same offset, which the broker has evidently ended.</summary>
    public RecordLock? Add(RecordLock held)
    {
        _locks.Remove(held.Record.Offset, out RecordLock? earlier);
        _locks.Add(held.Record.Offset, held);
        return earlier;
    }

    public void Queue(RecordLock settled) => _settled.Add(settled);

    public void Queue(List<AcknowledgedRange> others) => _others.AddRange(others);

    public void QueueRenewal(RecordLock held)
    {
        if (!held.IsRenewing)
        {
            held.IsRenewing = true;
            _renewals.Add(held);
        }
    }

    /// <summary>Leaves out lost locks: the broker would refuse the whole partition's acknowledgements, or apply them to a later delivery.</summary>
    public PartitionAcknowledgements? TakeSettlements()
    {
        var (locks, ranges) = (_settled, _others);
        (_settled, _others) = ([], []);
        locks.RemoveAll(static held => held.Failure is not null);
        foreach (RecordLock held in locks)
        {
            held.IsSent = true;
            ranges.Add(new(held.Record.Offset, held.Record.Offset, held.Settlement!.Value));
        }

        return ranges.Count == 0 ? null : new(this, locks, AcknowledgedRange.Merge(ranges));
    }

    /// <summary>Leaves out records that were settled in the meantime. Whoever awaits their renewal gets the result of the settlement.</summary>
    public PartitionAcknowledgements? TakeRenewals()
    {
        List<RecordLock> locks = _renewals;
        _renewals = [];
        locks.RemoveAll(static held => !held.IsOpen);
        List<AcknowledgedRange> ranges = locks.ConvertAll(static held => new AcknowledgedRange(held.Record.Offset, held.Record.Offset, AcknowledgeType.Renew));
        return locks.Count == 0 ? null : new(this, locks, AcknowledgedRange.Merge(ranges));
    }

    /// <summary>Returns false if the lock had already ended.</summary>
    public bool End(RecordLock held, KafkaException? failure)
    {
        if (_locks.GetValueOrDefault(held.Record.Offset) != held)
        {
            return false;
        }

        _locks.Remove(held.Record.Offset);
        held.End(failure);
        return true;
    }

    /// <summary>Drops everything that has not been sent, and returns the locks that this concerns. The caller ends them.</summary>
    public List<RecordLock> Abandon()
    {
        (_settled, _renewals, _others) = ([], [], []);
        return [.. _locks.Values.Where(static held => !held.IsSent)];
    }
}
