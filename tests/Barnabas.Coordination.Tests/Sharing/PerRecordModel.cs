using Barnabas.Coordination.ShareState;
using Barnabas.Coordination.Sharing;

namespace Barnabas.Coordination.Tests.Sharing;

/// <summary>A share partition with one object per record, written for plainness.</summary>
internal sealed class PerRecordModel
{
    private readonly List<Entry> _records = [];
    private long _logStart;

    public PerRecordModel(long start, IReadOnlyList<StateBatch> stored, SharePartitionSettings settings)
    {
        (Settings, Start) = (settings, start);
        for (long offset = 0; offset < Math.Max(start, stored.Count == 0 ? 0 : stored[^1].LastOffset + 1); offset++)
        {
            var batch = stored.FirstOrDefault(batch => batch.FirstOffset <= offset && offset <= batch.LastOffset);
            _records.Add(new()
            {
                State = offset < start ? RecordState.Archived : (RecordState)batch.DeliveryState,
                Count = batch.DeliveryCount,
                Size = batch.LastOffset - batch.FirstOffset + 1,
            });
        }

        Tidy();
    }

    public SharePartitionSettings Settings { get; set; }

    public long Start { get; private set; }

    public long End => _records.Count;

    public Entry this[long offset] => _records[(int)offset];

    public IEnumerable<long> InFlight => Offsets(Start, End - 1);

    public static IEnumerable<long> Offsets(long first, long last) => Enumerable.Range(0, (int)Math.Max(last - first + 1, 0)).Select(i => first + i);

    /// <summary>The records of the next delivery, before it is rounded up to a whole batch.</summary>
    public List<long> Choose(long end, long max)
    {
        List<long> chosen = [];
        foreach (long offset in Offsets(Start, end - 1).Where(offset => offset < End ? this[offset].IsFree : offset < Start + Settings.MaxInFlight))
        {
            if (chosen.Count == 0 && ClassOf(offset) > 0)
            {
                max = Math.Min(max, this[offset].Count + 1 >= Settings.DeliveryLimit ? 1 : Math.Max(this[offset].Size / 2, 1));
            }

            if (chosen.Count >= max || (chosen.Count > 0 && ClassOf(offset) != ClassOf(chosen[0])))
            {
                break;
            }

            chosen.Add(offset);
        }

        return chosen;
    }

    public List<(long Offset, short Count)> Acquire(LockHolder holder, long from, LogBatch[] batches, int max, bool roundsUp, long now)
    {
        if (batches[0].First > from)
        {
            Archive(from, batches[0].First - 1);
            return [];
        }

        var chosen = Choose(batches[^1].Last + 1, max);
        var (kind, last) = (ClassOf(chosen[0]), chosen[^1]);
        foreach (var batch in batches.Where(batch => batch.First <= chosen[^1]))
        {
            last = batch.IsAborted || (roundsUp && kind == 0) ? Math.Max(last, batch.Last) : last;
            if (batch.IsAborted)
            {
                Archive(batch.First, batch.Last);
            }
        }

        Grow(last);
        List<long> taken = [.. Offsets(chosen[0], last).Where(offset => this[offset].IsFree && ClassOf(offset) == kind)];
        foreach (long offset in taken)
        {
            _records[(int)offset] = new()
            {
                State = RecordState.Acquired,
                Count = (short)(this[offset].Count + 1),
                Size = taken.Count,
                Holder = holder,
                Due = now + Settings.LockDurationMs,
            };
        }

        return [.. taken.Select(offset => (offset, this[offset].Count))];
    }

    public bool Acknowledge(LockHolder holder, Acknowledgement[] acknowledgements, long now)
    {
        var all = acknowledgements
            .SelectMany(static one => Offsets(one.First, one.Last).Select(offset => (Offset: offset, one.Type)))
            .Where(one => one.Offset >= Math.Max(Start, _logStart))
            .ToList();
        if (all.Exists(one => one.Offset >= End || this[one.Offset].Holder != holder || this[one.Offset].Next is not null
            || (one.Type == AcknowledgeType.Renew && !Settings.AllowsRenewal)))
        {
            return false;
        }

        foreach (var (offset, type) in all)
        {
            var record = this[offset];
            record.Due = type == AcknowledgeType.Renew ? now + Settings.LockDurationMs : record.Due;
            record.Next = type switch
            {
                AcknowledgeType.Accept => RecordState.Acknowledged,
                AcknowledgeType.Gap => RecordState.Archived,
                AcknowledgeType.Release or AcknowledgeType.Reject => Returned(record, type == AcknowledgeType.Reject),
                _ => null,
            };
        }

        return true;
    }

    public void ReleaseAll(LockHolder holder, long now)
    {
        foreach (var record in _records.Where(record => record.Holder == holder))
        {
            record.Due = now;
            Expire(record);
        }
    }

    public void Advance(long now) => _records.Where(record => record.Due <= now).ToList().ForEach(Expire);

    public void FollowLogStart(long logStart)
    {
        _logStart = logStart;
        Grow(logStart - 1);
        Tidy();
    }

    public void OnDeadLettersWritten(long first, long last) => Offsets(first, last).ToList().ForEach(offset => this[offset].Next = RecordState.Archived);

    public List<(long Offset, sbyte State, short Count)> BeginWrite()
    {
        _records.ForEach(static record => record.IsWriting = record.Next is not null);
        return [.. InFlight.Where(offset => this[offset].IsWriting).Select(offset => (offset, (sbyte)this[offset].Next!, this[offset].Count))];
    }

    public void EndWrite(bool isCommitted, long now)
    {
        foreach (var record in _records.Where(static record => record.IsWriting))
        {
            record.IsWriting = false;
            if (isCommitted)
            {
                long delay = Math.Min(Settings.Backoff.FirstMs * (long)Math.Pow(2, record.Count - 1), Settings.Backoff.MaxMs);
                record.Due = record.Next == RecordState.Available && delay > 0 ? now + delay : null;
                (record.State, record.Next, record.Holder) = (record.Next!.Value, null, null);
            }
            else if (record.Holder is not null)
            {
                record.Next = null;
            }
        }

        Tidy();
    }

    /// <summary>Records travel together only within a class: 0 for ordinary ones, and the delivery count for those that have failed often.</summary>
    private int ClassOf(long offset) => offset < End && this[offset].Count >= Math.Ceiling(Settings.DeliveryLimit / 2.0) ? this[offset].Count : 0;

    private RecordState Returned(Entry record, bool isRejected) =>
        !isRejected && record.Count < Settings.DeliveryLimit ? RecordState.Available : Settings.HasDeadLetters ? RecordState.Archiving : RecordState.Archived;

    private void Expire(Entry record)
    {
        if (record.Next is null)
        {
            (record.Next, record.Holder, record.Due) = (record.Holder is null ? null : Returned(record, isRejected: false), null, null);
        }
    }

    private void Archive(long first, long last)
    {
        Grow(last);
        Offsets(first, last).Where(offset => this[offset].IsFree).ToList().ForEach(offset => this[offset].Next = RecordState.Archived);
    }

    private void Grow(long last) => _records.AddRange(Offsets(End, last).Select(static _ => new Entry()));

    private void Tidy()
    {
        foreach (long offset in Offsets(Start, _logStart - 1).Where(offset => this[offset] is { Next: null, State: not RecordState.Archiving }))
        {
            _records[(int)offset] = new() { State = RecordState.Archived };
        }

        while (Start < End && this[Start].IsSettled)
        {
            Start++;
        }
    }

    internal sealed class Entry
    {
        public RecordState State { get; set; }

        public RecordState? Next { get; set; }

        public bool IsWriting { get; set; }

        public short Count { get; init; }

        public long Size { get; init; }

        public LockHolder? Holder { get; set; }

        public long? Due { get; set; }

        public bool IsSettled => State is RecordState.Acknowledged or RecordState.Archived;

        public bool IsFree => State == RecordState.Available && Next is null && Due is null;
    }
}
