using System.Runtime.InteropServices;
using Barnabas.Coordination.ShareState;
using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Coordination.Sharing;

/// <summary>
/// The records of one partition that a share group has in flight (KIP-932), as a pure state machine: its owner supplies the time, reads the log, and carries
/// out the writes. Acquiring takes effect at once and is never stored. Every other change takes effect when its write has committed. Not thread-safe.
/// </summary>
internal sealed class SharePartition
{
    /// <summary>
    /// How far from the start offset a delivery is rounded up. Each record may need 20 bytes of stored state, and a
    /// snapshot has to fit into one batch of 1 MB.
    /// </summary>
    public const int MaxRoundedInFlight = 20_000;

    private readonly RecordRanges _ranges;
    private readonly SharePartitionInvariants? _invariants = Invariants.AreChecked ? new() : null;
    private List<GivenUp>? _dropped;
    private long _logStart;
    private long _firstDeliverable;
    private bool _hasQueuedChanges;
    private bool _isStartUnwritten;

    /// <summary>Continues from stored state. Offsets between its batches were in flight under an earlier leader, and are delivered again.</summary>
    public SharePartition(long startOffset, IEnumerable<StateBatch> stored, SharePartitionSettings settings)
    {
        (_ranges, Settings) = (new(startOffset), settings);
        foreach (var batch in stored)
        {
            _ranges.Append(new(_ranges.End, batch.FirstOffset - 1, RecordState.Available));
            var range = new RecordRange(_ranges.End, batch.LastOffset, RecordState.Available) { DeliveryCount = batch.DeliveryCount };
            _ranges.Append((RecordState)batch.DeliveryState switch
            {
                RecordState.Acknowledged or RecordState.Archived => RecordRange.Settled(range.First, range.Last),
                RecordState.Archiving => range with { State = RecordState.Archiving, IsRejected = batch.DeliveryCount < settings.DeliveryLimit },
                _ => range with { DeliverySize = (int)Math.Min(range.Length, int.MaxValue) },
            });
        }

        Compact();
    }

    /// <summary>A change applies to later decisions. Running locks and back-offs keep their ends.</summary>
    public SharePartitionSettings Settings { get; set; }

    /// <summary>Every record below this offset is settled.</summary>
    public long StartOffset => _ranges.Start;

    /// <summary>No record from this offset on has been delivered, as far as this leader knows.</summary>
    public long EndOffset => _ranges.End;

    /// <summary>Whether new records have to wait until the start offset moves.</summary>
    public bool IsFull => EndOffset - StartOffset >= Settings.MaxInFlight;

    /// <summary>When <see cref="Advance"/> has something to do, or <see cref="RecordRange.Never"/>.</summary>
    public long NextDueMs { get; private set; }

    /// <summary>Whether a write has begun and not ended.</summary>
    public bool IsWriting { get; private set; }

    /// <summary>Whether there are changes that no write has taken yet.</summary>
    public bool NeedsWrite => _hasQueuedChanges || _isStartUnwritten;

    /// <summary>The first records whose dead letters have to be written.</summary>
    public RecordRange? NextDeadLetters { get; private set; }

    /// <summary>Whether nothing is locked, delayed or left to write, so that dropping this instance loses nothing.</summary>
    public bool IsIdle => !IsWriting && !NeedsWrite && NextDueMs == RecordRange.Never && NextDeadLetters is null;

    public ReadOnlySpan<RecordRange> Ranges => _ranges.All;

    /// <summary>Whether there is a record to deliver, if the log can be read up to <paramref name="readableEnd"/>.</summary>
    public bool CanDeliver(long readableEnd) => _firstDeliverable < readableEnd && (_firstDeliverable < EndOffset || !IsFull);

    /// <summary>Returns the offsets to read from the log for the next delivery; null if there is nothing to deliver.</summary>
    public DeliveryPlan? Plan(long readableEnd, int maxRecords, bool hasCompany = false) =>
        Choose(_firstDeliverable, readableEnd, maxRecords, hasCompany);

    /// <summary>Returns the records that were given up on without a dead letter since the last call, if any.</summary>
    public List<GivenUp>? TakeDropped()
    {
        var dropped = _dropped;
        _dropped = null;
        return dropped;
    }

    /// <summary>Whether a member holds records that it has not acknowledged.</summary>
    public bool HasLocksOf(LockHolder holder)
    {
        foreach (ref readonly var range in _ranges.All)
        {
            if (range.Holder == holder && range.Next is null)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Acquires records among the batches that were read for a plan, and archives those that nobody may get. Other members may have acquired some since.
    /// </summary>
    /// <param name="holder">The member.</param>
    /// <param name="readFrom">The first offset of the plan.</param>
    /// <param name="batches">The log's batches from that offset on; at least one.</param>
    /// <param name="maxRecords">How many records the member wants.</param>
    /// <param name="roundsUp">Whether the last batch is acquired whole (<c>batch_optimized</c>), beyond that number and the in-flight limit.</param>
    /// <param name="nowMs">The time.</param>
    /// <param name="hasCompany">Whether the response has other records, which rules out a last delivery.</param>
    public List<Delivery> Acquire(
        LockHolder holder, long readFrom, ReadOnlySpan<LogBatch> batches, int maxRecords, bool roundsUp, long nowMs, bool hasCompany = false)
    {
        List<Delivery> deliveries = [];
        if (batches[0].First > readFrom)
        {
            // Compaction has left a hole, which may be far larger than a delivery.
            Archive(readFrom, batches[0].First - 1);
        }
        else if (Choose(readFrom, batches[^1].Last + 1, maxRecords, hasCompany) is { } plan)
        {
            foreach (var batch in batches)
            {
                if (batch.First <= plan.Last && batch.Last > plan.Last && (batch.IsAborted || (roundsUp && plan.ThrottledCount is null)))
                {
                    long bound = batch.IsAborted ? batch.Last : StartOffset + MaxRoundedInFlight - 1;
                    plan = plan with { Last = Math.Clamp(bound, plan.Last, batch.Last) };
                }
            }

            ArchiveAborted(batches, plan);
            Lock(holder, plan, nowMs, deliveries);
        }

        Compact();
        return deliveries;
    }

    /// <summary>
    /// Applies all of a member's acknowledgements, which are in ascending order, or none. Those below the start offset are ignored. Returns null, or the reason
    /// for INVALID_RECORD_STATE. If <paramref name="awaitsWrite"/> is set, the outcome is that of the next write to begin.
    /// </summary>
    public string? Acknowledge(LockHolder holder, ReadOnlySpan<Acknowledgement> acknowledgements, long nowMs, out bool awaitsWrite)
    {
        awaitsWrite = false;
        long floor = Math.Max(StartOffset, _logStart);
        List<long> boundaries = new(2 * acknowledgements.Length);
        foreach (var (first, last, type) in acknowledgements)
        {
            if (last >= floor)
            {
                if (RefusalOf(holder, new(Math.Max(first, floor), last, type), boundaries.Count > 0 ? boundaries[^1] : floor) is { } refusal)
                {
                    return refusal;
                }

                boundaries.Add(Math.Max(first, floor));
                boundaries.Add(last + 1);
            }
        }

        _ranges.SplitAt(CollectionsMarshal.AsSpan(boundaries));
        foreach (var (first, last, type) in acknowledgements)
        {
            foreach (ref var range in _ranges.Overlapping(Math.Max(first, floor), last))
            {
                range.DueMs = type == AcknowledgeType.Renew ? nowMs + Settings.LockDurationMs : range.DueMs;
                range.IsRejected = type == AcknowledgeType.Reject;
                range.Next = type switch
                {
                    AcknowledgeType.Gap => RecordState.Archived,
                    AcknowledgeType.Accept => RecordState.Acknowledged,
                    AcknowledgeType.Release => AfterRelease(range),
                    AcknowledgeType.Reject => GiveUp(range),
                    _ => null,
                };
                awaitsWrite |= range.Next is not null;
            }
        }

        Compact();
        return null;
    }

    /// <summary>Releases the records of a session that has ended, also those whose acknowledgement is being written and then fails.</summary>
    public void ReleaseAll(LockHolder holder, long nowMs)
    {
        foreach (ref var range in _ranges.All)
        {
            if (range.Holder == holder)
            {
                range.DueMs = nowMs;
                if (range.Next is null)
                {
                    TakeAway(ref range);
                }
            }
        }

        Compact();
    }

    /// <summary>Expires the locks and ends the back-offs that are due. Returns the number of records whose locks have expired.</summary>
    public long Advance(long nowMs)
    {
        if (nowMs < NextDueMs)
        {
            return 0;
        }

        long expired = 0;
        foreach (ref var range in _ranges.All)
        {
            if (range.Next is null && range.DueMs <= nowMs)
            {
                range.DueMs = RecordRange.Never;
                if (range.State == RecordState.Acquired)
                {
                    expired += range.Length;
                    TakeAway(ref range);
                }
            }
        }

        Compact();
        return expired;
    }

    /// <summary>Gives up the records that retention has deleted. Dead letters that are due are still written.</summary>
    public void FollowLogStart(long logStart)
    {
        if (logStart > _logStart && logStart > StartOffset)
        {
            _logStart = logStart;
            _isStartUnwritten = true;
            Compact();
        }
    }

    /// <summary>Archives records whose dead letters have been written.</summary>
    public void OnDeadLettersWritten(long first, long last)
    {
        _ranges.SplitAt(first, last + 1);
        foreach (ref var range in _ranges.Overlapping(first, last))
        {
            range.Next ??= range.State == RecordState.Archiving ? RecordState.Archived : null;
        }

        Compact();
    }

    /// <summary>
    /// Takes all queued changes into one write. It carries the start offset from before these changes: if it were stored but reported as failed, a later write
    /// would move the start offset back over records whose state the coordinator has dropped.
    /// </summary>
    public ShareStateWrite BeginWrite(int stateEpoch, int leaderEpoch)
    {
        List<StateBatch> batches = [];
        long complete = 0;
        foreach (ref var range in _ranges.All)
        {
            complete += (range.Next ?? range.State) is RecordState.Acknowledged or RecordState.Archived ? range.Length : 0;
            if (range.Next is { } next)
            {
                range.IsWriting = true;
                var batch = new StateBatch(range.First, range.Last, (sbyte)next, range.DeliveryCount);
                if (batches.Count > 0 && batches[^1] == batch with { FirstOffset = batches[^1].FirstOffset, LastOffset = range.First - 1 })
                {
                    batches[^1] = batches[^1] with { LastOffset = range.Last };
                }
                else
                {
                    batches.Add(batch);
                }
            }
        }

        (IsWriting, _hasQueuedChanges, _isStartUnwritten) = (true, false, false);
        _invariants?.Check(this, _logStart);
        return new(stateEpoch, leaderEpoch, StartOffset, (int)Math.Min(complete, int.MaxValue), batches);
    }

    /// <summary>If the write has failed, acknowledged records return to their holders, and the broker's own changes wait for the next write.</summary>
    public void EndWrite(bool isCommitted, long nowMs)
    {
        foreach (ref var range in _ranges.All)
        {
            if (range.IsWriting)
            {
                range = isCommitted ? Committed(range, nowMs)
                    : range.Holder is null ? range with { IsWriting = false }
                    : range with { IsWriting = false, Next = null, IsRejected = false };
            }
        }

        IsWriting = false;
        _isStartUnwritten |= !isCommitted && _logStart > 0;
        Compact();
    }

    private DeliveryPlan? Choose(long from, long end, int maxRecords, bool hasCompany)
    {
        var plan = DeliveryPlan.Choose(_ranges, Settings, from, end, maxRecords);
        return hasCompany && plan?.ThrottledCount >= Settings.DeliveryLimit - 1 ? null : plan;
    }

    private RecordState GiveUp(in RecordRange range)
    {
        if (Settings.HasDeadLetters)
        {
            return RecordState.Archiving;
        }

        Drop(GivenUp.Of(range));
        return RecordState.Archived;
    }

    private void Drop(GivenUp records)
    {
        _dropped ??= [];
        if (_dropped is [.., var previous] && previous.Reason == records.Reason && previous.Last + 1 == records.First)
        {
            _dropped[^1] = previous with { Last = records.Last };
        }
        else
        {
            _dropped.Add(records);
        }
    }

    /// <summary>Gives up at the delivery limit, unless the holder writes its own dead letters. Such a member needs the record once more for that.</summary>
    private RecordState AfterRelease(in RecordRange range) =>
        range.DeliveryCount >= Settings.DeliveryLimit && !range.Holder!.WritesDeadLetters ? GiveUp(range) : RecordState.Available;

    /// <summary>An outage is not the records' fault, so the delivery to a paused member does not count.</summary>
    private void TakeAway(ref RecordRange range)
    {
        bool counts = !range.Holder!.IsPaused;
        range.DeliveryCount -= (short)(counts ? 0 : 1);
        range.Next = counts ? AfterRelease(range) : RecordState.Available;
        range.Holder = null;
        range.DueMs = RecordRange.Never;
    }

    private RecordRange Committed(in RecordRange range, long nowMs) => range.Next switch
    {
        RecordState.Available => new(range.First, range.Last, RecordState.Available)
        {
            DeliveryCount = range.DeliveryCount,
            DeliverySize = range.DeliverySize,
            DueMs = Settings.Backoff.DelayMs(range.DeliveryCount) is > 0 and var delayMs ? nowMs + delayMs : RecordRange.Never,
        },
        RecordState.Archiving => new(range.First, range.Last, RecordState.Archiving) { DeliveryCount = range.DeliveryCount, IsRejected = range.IsRejected },
        _ => RecordRange.Settled(range.First, range.Last),
    };

    private string? RefusalOf(LockHolder holder, Acknowledgement acknowledgement, long unacknowledgedFrom)
    {
        var (first, last, type) = acknowledgement;
        if (first < unacknowledgedFrom)
        {
            return $"Offset {first} is acknowledged twice.";
        }

        if (type == AcknowledgeType.Renew && !Settings.AllowsRenewal)
        {
            return "The group does not allow renewing locks. Set its share.renew.acknowledge.enable to true.";
        }

        foreach (ref readonly var range in _ranges.Overlapping(first, last))
        {
            if (range.Holder != holder || range.Next is not null)
            {
                return NotHeld(Math.Max(first, range.First));
            }
        }

        return last >= EndOffset ? NotHeld(Math.Max(first, EndOffset)) : null;

        static string NotHeld(long offset) =>
            $"The member does not hold the record at offset {offset}. Its lock has expired, the leader has changed, or it is acknowledged already.";
    }

    private void Lock(LockHolder holder, DeliveryPlan plan, long nowMs, List<Delivery> deliveries)
    {
        var ranges = Cover(plan.First, plan.Last);
        long size = 0;
        foreach (ref readonly var range in ranges)
        {
            size += range.IsDeliverable && plan.Takes(range, Settings) ? range.Length : 0;
        }

        foreach (ref var range in ranges)
        {
            if (range.IsDeliverable && plan.Takes(range, Settings))
            {
                (range.State, range.Holder, range.DueMs) = (RecordState.Acquired, holder, nowMs + Settings.LockDurationMs);
                (range.DeliveryCount, range.DeliverySize) = ((short)(range.DeliveryCount + 1), (int)Math.Min(size, int.MaxValue));
                if (deliveries.Count > 0 && deliveries[^1].Last + 1 == range.First && deliveries[^1].DeliveryCount == range.DeliveryCount)
                {
                    deliveries[^1] = deliveries[^1] with { Last = range.Last };
                }
                else
                {
                    deliveries.Add(new(range.First, range.Last, range.DeliveryCount));
                }
            }
        }
    }

    private void ArchiveAborted(ReadOnlySpan<LogBatch> batches, DeliveryPlan plan)
    {
        foreach (var batch in batches)
        {
            if (batch.IsAborted && batch.First <= plan.Last)
            {
                Archive(batch.First, batch.Last);
            }
        }
    }

    private void Archive(long first, long last)
    {
        foreach (ref var range in Cover(first, last))
        {
            range.Next = range.IsDeliverable ? RecordState.Archived : range.Next;
        }
    }

    /// <summary>Returns ranges that cover exactly these offsets, as far as they are above the start offset. Offsets that are new are available.</summary>
    private Span<RecordRange> Cover(long first, long last)
    {
        _ranges.Append(new(EndOffset, last, RecordState.Available));
        _ranges.SplitAt(first, last + 1);
        return _ranges.Overlapping(first, last);
    }

    /// <summary>Ends every change: drops deleted records, merges ranges, and notes what the owner has to do next.</summary>
    private void Compact()
    {
        if (_logStart > StartOffset)
        {
            foreach (ref var range in Cover(StartOffset, _logStart - 1))
            {
                if (range is { Next: null, State: RecordState.Available or RecordState.Acquired })
                {
                    Drop(new GivenUp(range.First, range.Last, GiveUpReason.Expired));
                    range = RecordRange.Settled(range.First, range.Last);
                    _isStartUnwritten = true;
                }
            }
        }

        _ranges.Compact();
        (_firstDeliverable, NextDueMs, NextDeadLetters, _hasQueuedChanges) = (EndOffset, RecordRange.Never, null, false);
        foreach (ref readonly var range in _ranges.All)
        {
            if (range.Next is not null)
            {
                _hasQueuedChanges |= !range.IsWriting;
            }
            else if (range.IsDeliverable)
            {
                _firstDeliverable = Math.Min(_firstDeliverable, range.First);
            }
            else if (range.State == RecordState.Archiving)
            {
                NextDeadLetters ??= range;
            }
            else
            {
                NextDueMs = Math.Min(NextDueMs, range.DueMs);
            }
        }

        _invariants?.Check(this, _logStart);
    }
}
