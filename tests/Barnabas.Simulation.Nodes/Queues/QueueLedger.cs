using System.Runtime.InteropServices;

namespace Barnabas.Simulation.Nodes.Queues;

/// <summary>The deliveries and acknowledgements of one share group, and the promises that follow from them. An anomaly ends the run.</summary>
internal sealed class QueueLedger(World world, QueuePlan plan)
{
    private readonly Dictionary<(SourcePartition Partition, long Offset), RecordHistory> _records = [];
    private readonly Dictionary<(Process Process, string Member), SessionHistory> _sessions = [];
    private readonly Dictionary<SourcePartition, long> _firstDelivered = [];

    public QueuePlan Plan => plan;

    public int Confirmed { get; private set; }

    public string Work => $"{plan.Group}: {_records.Values.Sum(static record => record.Deliveries)} deliveries, {Confirmed} settled, "
        + $"{_records.Values.Count(static record => record.HasDeadLetter)} dead letters";

    private long LockTicks => plan.LockMs * TimeSpan.TicksPerMillisecond;

    public void Report(QueueAnomaly anomaly, string example) => world.Fail($"{anomaly}: in {plan.Group}, {example}.");

    /// <summary>Returns the session of a request that has just arrived.</summary>
    public SessionHistory SessionOf(ShareCall call, bool isNew)
    {
        ref SessionHistory? session = ref CollectionsMarshal.GetValueRefOrAddDefault(_sessions, (call.Process, call.Member), out _);
        return session = isNew || session is null ? new(call.Process, call.Member) : session;
    }

    /// <summary>An acknowledgement has arrived. Returns the member's lock, if it has one.</summary>
    public RecordLock? OnAcknowledging(SessionHistory session, SourcePartition partition, long offset, AcknowledgeType type)
    {
        RecordHistory record = HistoryOf(partition, offset);
        Count(record, type, 1);
        RecordLock? held = record.Locks.FindLast(held => held.Session == session);
        if (type != AcknowledgeType.Renew)
        {
            record.Locks.RemoveAll(held => held.Session.Process == session.Process && held.Session.Member == session.Member);
        }

        return held;
    }

    /// <summary>The broker has responded that an acknowledgement had no effect.</summary>
    public void OnRefused(SourcePartition partition, long offset, AcknowledgeType type) => Count(HistoryOf(partition, offset), type, -1);

    public void OnConfirmed(ShareCall call, SourcePartition partition, long offset, AcknowledgeType type, RecordLock? held)
    {
        RecordHistory record = HistoryOf(partition, offset);
        int epoch = ShareCall.EpochOf(call.Process, partition);

        // A leader confirms whatever is below its start offset. Retention moves that without a write, and so does the last expiry of a lock.
        if (epoch < 0 || offset < partition.MayStartAt() || (record.HighestCount >= plan.LastDelivery && !(held?.Until > world.Now)))
        {
            return;
        }

        if (LockOf(record, call, partition) is { } other && other.Session.Member != call.Member && other.Since < call.Began)
        {
            other.Session.BrokenLock ??= $"{call} could {type} {partition}@{offset} while {other.Session.Member} had its lock";
        }

        if (type == AcknowledgeType.Renew && held is not null && record.Locks.Remove(held))
        {
            record.Locks.Add(held with { Until = Math.Max(held.Until, call.Began + LockTicks) });
        }
        else if (type is AcknowledgeType.Accept or AcknowledgeType.Reject && held is not null && record.Confirmed is null)
        {
            record.Confirmed = (type, world.Now, epoch);
            Confirmed++;
            if (record.DeliveredIn > epoch)
            {
                Report(QueueAnomaly.Returned, $"{call} could {type} {partition}@{offset} in epoch {epoch} after its delivery in epoch {record.DeliveredIn}");
            }
        }
    }

    /// <summary>A leader responds with an acquired offset. The response may never reach the member.</summary>
    public void OnDelivered(ShareCall call, SessionHistory session, SourcePartition partition, long offset, int count)
    {
        RecordHistory record = HistoryOf(partition, offset);
        int epoch = call.Epochs[partition];
        record.Deliveries++;
        (record.HighestCount, record.DeliveredIn) = (Math.Max(record.HighestCount, count), Math.Max(record.DeliveredIn, epoch));
        _firstDelivered[partition] = Math.Min(offset, _firstDelivered.GetValueOrDefault(partition, offset));
        if (count < 1 || count > Math.Min(record.Deliveries, plan.LastDelivery))
        {
            Report(QueueAnomaly.WrongCount, $"{call} gets {partition}@{offset} with count {count} of {plan.LastDelivery} in delivery {record.Deliveries}");
        }

        // Acquiring is never written, so a deposed leader may deliver what its successor has settled. A slow response may predate the accept.
        if (record.Confirmed is var (type, time, confirmedIn) && (epoch > confirmedIn || (epoch == confirmedIn && call.Began > time)))
        {
            Report(QueueAnomaly.Returned, $"{call} gets {partition}@{offset} in leader epoch {epoch}, but its {type} was confirmed in epoch {confirmedIn}");
        }

        // If this lock may have expired already, it may have preceded the other one.
        if (call.Began + LockTicks <= world.Now)
        {
            return;
        }

        if (LockOf(record, call, partition) is { } other)
        {
            other.Session.BrokenLock ??= $"{call} got {partition}@{offset} while {other.Session.Member} had its lock";
        }

        record.Locks.RemoveAll(held => held.Session.Process == call.Process);
        record.Locks.Add(new(session, epoch, world.Now, call.Began + LockTicks));
    }

    /// <summary>A member is leaving a broker, or starts a new session there, so its locks may end.</summary>
    public void EndSession(ShareCall call) => _sessions.Remove((call.Process, call.Member));

    /// <summary>The group is done with all records below an offset.</summary>
    public void OnStartOffset(SourcePartition partition, long startOffset)
    {
        foreach (var (offset, record) in Owed(partition).TakeWhile(owed => owed.Offset < startOffset))
        {
            if (record.Accepts == 0 && !MayBeDead(record))
            {
                Report(QueueAnomaly.Skipped, $"{partition}@{offset} was passed after {record.Deliveries} deliveries with counts up to {record.HighestCount}");
            }
        }
    }

    /// <summary>A broker says that it has dropped records, perhaps because of a delivery limit.</summary>
    public void OnDropReported(SourcePartition partition, long first, long count, bool blamesLimit)
    {
        if (blamesLimit && plan.LastDelivery == int.MaxValue)
        {
            Report(QueueAnomaly.Skipped, $"{partition}@{first} was given up at a delivery limit that nobody has set");
        }

        for (long offset = first; offset < first + count; offset++)
        {
            HistoryOf(partition, offset).IsReported = true;
        }
    }

    /// <summary>
    /// Returns a record that was not accepted, has no dead letter, and that no broker has reported; or null. Records
    /// that retention has deleted after a delivery count too. Call it when all records are finished.
    /// </summary>
    public string? FindSilentDrop() => _records
        .Where(static pair => pair.Value is { Deliveries: > 0, HasDeadLetter: false, IsReported: false })
        .Where(static pair => pair.Value.Accepts == 0 || pair.Value.Confirmed?.Type == AcknowledgeType.Reject)
        .Where(static pair => pair.Key.Partition.Records().Any(known => known.Key == pair.Key.Offset))
        .Select(static pair => $"{pair.Key.Partition}@{pair.Key.Offset} is gone without a trace")
        .FirstOrDefault();

    public void OnDeadLetter(SourcePartition partition, long offset, int? value)
    {
        RecordHistory record = HistoryOf(partition, offset);
        record.HasDeadLetter = true;
        if (!plan.HasDeadLetters || !MayBeDead(record) || record.Confirmed?.Type == AcknowledgeType.Accept)
        {
            Report(QueueAnomaly.WrongDeadLetter, $"{partition}@{offset} has a dead letter after {record.Accepts} accepts, at count {record.HighestCount}");
        }

        int? expected = partition.Records().Where(known => plan.CopiesRecords && known.Key == offset).Select(static known => (int?)known.Value).LastOrDefault();
        bool mayBeGone = plan.CopiesRecords && (expected is null || (value is null && offset < partition.MayStartAt()));
        if (value != expected && !mayBeGone)
        {
            Report(QueueAnomaly.WrongDeadLetter, $"the dead letter of {partition}@{offset} has the value '{value}' instead of '{expected}'");
        }
    }

    /// <summary>Returns a record that needs a dead letter and has none, or null. Call it when all records are finished.</summary>
    public string? FindMissingDeadLetter(SourcePartition partition) => Owed(partition)
        .Where(owed => plan.HasDeadLetters && !owed.Record.HasDeadLetter && (owed.Record.Accepts == 0 || owed.Record.Confirmed?.Type == AcknowledgeType.Reject))
        .Select(owed => $"{partition}@{owed.Offset} has no dead letter after {owed.Record.Rejects} rejects and counts up to {owed.Record.HighestCount}")
        .FirstOrDefault();

    private static void Count(RecordHistory record, AcknowledgeType type, int change)
    {
        record.Accepts += type == AcknowledgeType.Accept ? change : 0;
        record.Rejects += type == AcknowledgeType.Reject ? change : 0;
    }

    private bool MayBeDead(RecordHistory record) => record.Rejects > 0 || record.HighestCount >= plan.LastDelivery;

    /// <summary>Returns the records that the group has to finish.</summary>
    private IEnumerable<(long Offset, RecordHistory Record)> Owed(SourcePartition partition)
    {
        long first = Math.Max(partition.MayStartAt(), plan.StartsAtLatest ? _firstDelivered.GetValueOrDefault(partition, long.MaxValue) : 0);
        return partition.Records().Where(record => record.Key >= first).Select(record => (record.Key, HistoryOf(partition, record.Key)));
    }

    /// <summary>Returns the lock that the leader of a request cannot have ended yet, if it has led in one epoch since it gave the lock.</summary>
    private RecordLock? LockOf(RecordHistory record, ShareCall call, SourcePartition partition) => record.Locks.Find(held =>
        held.Until > world.Now
        && held.LeaderEpoch == ShareCall.EpochOf(call.Process, partition)
        && _sessions.GetValueOrDefault((call.Process, held.Session.Member)) == held.Session);

    private RecordHistory HistoryOf(SourcePartition partition, long offset) =>
        CollectionsMarshal.GetValueRefOrAddDefault(_records, (partition, offset), out _) ??= new();
}
