using Barnabas.Coordination.ShareState;
using Barnabas.Coordination.Sharing;

namespace Barnabas.Coordination.Tests.Sharing;

/// <summary>A share partition with one object per record, written for plainness.</summary>
internal sealed class PerRecordModel
{
    private readonly List<Entry> _records = [];
    private readonly RetryPace _pace = new();
    private long _logStart;
    private long _now;
    private bool _isWriting;

    public PerRecordModel(long start, IReadOnlyList<StateBatch> stored, SharePartitionSettings settings, long now)
    {
        (Settings, Start, _now) = (settings, start, now);
        for (long offset = 0; offset < Math.Max(start, stored.Count == 0 ? 0 : stored[^1].LastOffset + 1); offset++)
        {
            var batch = stored.FirstOrDefault(batch => batch.FirstOffset <= offset && offset <= batch.LastOffset);
            bool waits = batch is { DeliveryState: (sbyte)RecordState.Available, DeliveryCount: > 0 };
            _records.Add(new()
            {
                State = offset < start ? RecordState.Archived : (RecordState)batch.DeliveryState,
                Count = batch.DeliveryCount,
                Size = batch.LastOffset - batch.FirstOffset + 1,
                Due = waits ? now : null,
                HasFailed = waits || batch.DeliveryCount > 1,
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
        long firstNew = InFlight.Where(offset => this[offset] is { IsFree: true, HasFailed: false }).DefaultIfEmpty(End).First();
        var fresh = Choose(firstNew, end, max);
        List<long> due = [.. InFlight.Where(offset => this[offset].HasFailed && IsDue(offset)).OrderBy(offset => this[offset].Due)];
        bool isCrowded = InFlight.Count(offset => this[offset] is { HasFailed: true, IsSettled: false }) >= Settings.MaxWaiting;
        bool expectsNew = fresh.Count > 0 || (_isWriting && !isCrowded && firstNew < end);
        return due.Count > 0 && (!expectsNew || _pace.GoesFirst(_now)) ? Choose(Math.Min(due[0], firstNew), end, max) : fresh;
    }

    public List<(long Offset, short Count)> Acquire(LockHolder holder, long from, LogBatch[] batches, int max, bool roundsUp, long now)
    {
        if (batches[0].First > from)
        {
            Archive(from, batches[0].First - 1);
            return [];
        }

        var chosen = Choose(from, batches[^1].Last + 1, max);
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
        List<long> taken = [.. Offsets(chosen[0], last).Where(offset => IsDue(offset) && ClassOf(offset) == kind)];
        if (taken.Exists(offset => this[offset].HasFailed))
        {
            _pace.OnDelivered(now);
        }

        foreach (long offset in taken)
        {
            _records[(int)offset] = new()
            {
                State = RecordState.Acquired,
                Count = (short)(this[offset].Count + 1),
                Size = taken.Count,
                HasFailed = this[offset].HasFailed,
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

    public void Advance(long now)
    {
        _now = now;
        _records.Where(record => record.Holder is not null && record.Due <= now).ToList().ForEach(Expire);
    }

    public void FollowLogStart(long logStart)
    {
        _logStart = logStart;
        Grow(logStart - 1);
        Tidy();
    }

    public void OnDeadLettersWritten(long first, long last) => Offsets(first, last).ToList().ForEach(offset => this[offset].Next = RecordState.Archived);

    public List<(long Offset, sbyte State, short Count)> BeginWrite(bool isSent)
    {
        _isWriting = isSent;
        _records.ForEach(static record => record.IsWriting = record.Next is not null);
        return [.. InFlight.Where(offset => this[offset].IsWriting).Select(offset => (offset, (sbyte)this[offset].Next!, this[offset].Count))];
    }

    public void EndWrite(bool isCommitted, long now)
    {
        _isWriting = false;
        var retries = _records.FindAll(record => isCommitted && record is { IsWriting: true, HasFailed: true });
        _pace.OnRecovered(retries.Count(record => record.Next == RecordState.Acknowledged && record.Count >= Settings.DeliveryLimit));
        if (retries.Exists(static record => record.Next == RecordState.Available))
        {
            _pace.OnFailed(now);
        }

        foreach (var record in _records.Where(static record => record.IsWriting))
        {
            record.IsWriting = false;
            if (isCommitted)
            {
                record.Due = record.Next == RecordState.Available ? Settings.Backoff.EndMs(record.Count, now) : null;
                record.HasFailed |= record.Next == RecordState.Available;
                (record.State, record.Next, record.Holder) = (record.Next!.Value, null, null);
            }
            else if (record.Holder is not null)
            {
                record.Next = null;
            }
        }

        Tidy();
    }

    private bool IsDue(long offset) => this[offset].IsFree && !(this[offset].Due > _now);

    private List<long> Choose(long from, long end, long max)
    {
        List<long> open = [.. InFlight.Where(offset => !this[offset].IsSettled)];
        long window = open.Where(offset => !this[offset].HasFailed).DefaultIfEmpty(End).First() + Settings.MaxInFlight;
        bool isCrowded = open.Count(offset => this[offset].HasFailed) >= Settings.MaxWaiting;
        max = Math.Min(max, Settings.MaxInFlight - open.Count(offset => this[offset].State == RecordState.Acquired));
        List<long> chosen = [];
        foreach (long offset in Offsets(from, Math.Min(end, from + Settings.MaxInFlight) - 1)
            .Where(offset => offset < End ? IsDue(offset) : offset < window && !isCrowded))
        {
            if (chosen.Count == 0 && ClassOf(offset) > 0)
            {
                long size = this[offset].Count + 1 >= Settings.DeliveryLimit ? 1 : Math.Max(this[offset].Size / 2, 1);
                max = Math.Min(max, Math.Max(size, Settings.GivesUp ? 1 : _pace.Recovered));
            }

            if (chosen.Count >= max || (chosen.Count > 0 && ClassOf(offset) != ClassOf(chosen[0])))
            {
                break;
            }

            chosen.Add(offset);
        }

        return chosen;
    }

    /// <summary>Records travel together only within a class: 0 for ordinary ones, and the delivery count for those that have failed often.</summary>
    private int ClassOf(long offset) => offset < End && this[offset].Count >= Math.Ceiling(Settings.DeliveryLimit / 2.0) ? this[offset].Count : 0;

    private RecordState Returned(Entry record, bool isRejected) =>
        !isRejected && (!Settings.GivesUp || record.Count < Settings.DeliveryLimit) ? RecordState.Available
        : Settings.HasDeadLetters ? RecordState.Archiving : RecordState.Archived;

    private void Expire(Entry record)
    {
        if (record.Next is null)
        {
            (record.Next, record.Holder, record.Due) = (Returned(record, isRejected: false), null, null);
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

        public bool HasFailed { get; set; }

        public bool IsSettled => State is RecordState.Acknowledged or RecordState.Archived;

        public bool IsFree => State == RecordState.Available && Next is null;
    }
}
