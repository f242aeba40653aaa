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
    /// How many unsettled records a delivery is rounded up to. Each may need 40 bytes of stored state, with the settled
    /// records next to it, and a snapshot has to fit into one batch of 1 MB.
    /// </summary>
    public const int MaxRoundedInFlight = 20_000;

    /// <summary>The other half is for the largest <c>share.partition.max.record.locks</c>.</summary>
    public const int MaxWaiting = MaxRoundedInFlight / 2;

    /// <summary>A count stays here. It is stored in 16 bits, and other releases add to it without a check.</summary>
    public const short MaxDeliveryCount = 30_000;

    /// <summary>The ranges that a plan chooses from.</summary>
    [ThreadStatic]
    private static List<RecordRange>? _candidates;

    private readonly RecordRanges _ranges;
    private readonly RetryPace _pace = new();
    private readonly SharePartitionInvariants? _invariants = Invariants.AreChecked ? new() : null;
    private DroppedRecords _dropped;
    private RangeSurvey _survey;
    private long _nowMs;
    private long _logStart;
    private bool _hasQueuedChanges;
    private bool _isStartUnwritten;

    /// <summary>Continues from stored state. Offsets between its batches were in flight under an earlier leader, and are delivered again.</summary>
    public SharePartition(long startOffset, IEnumerable<StateBatch> stored, SharePartitionSettings settings, long nowMs = 0)
    {
        (_ranges, Settings, _nowMs) = (new(startOffset), settings, nowMs);
        foreach (var batch in stored)
        {
            _ranges.Append(new(_ranges.End, batch.FirstOffset - 1, RecordState.Available));
            _ranges.Append(StoredRanges.Read(batch, _ranges.End, settings, nowMs));
        }

        Compact();
    }

    /// <summary>A change applies to later decisions. Running locks and back-offs keep their ends.</summary>
    public SharePartitionSettings Settings { get; set; }

    /// <summary>Every record below this offset is settled.</summary>
    public long StartOffset => _ranges.Start;

    /// <summary>No record from this offset on has been delivered, as far as this leader knows.</summary>
    public long EndOffset => _ranges.End;

    /// <summary>The first record that has not ended its first delivery, or else the end offset.</summary>
    public long WindowStart => _survey.WindowStart;

    /// <summary>Whether new records have to wait for the record at <see cref="WindowStart"/>.</summary>
    public bool IsWindowFull => EndOffset - WindowStart >= Settings.MaxInFlight;

    /// <summary>Whether new records have to wait because too many have failed.</summary>
    public bool IsCrowded => Failed >= Settings.MaxWaiting;

    /// <summary>When <see cref="Advance"/> has something to do, or <see cref="RecordRange.Never"/>.</summary>
    public long NextDueMs { get; private set; }

    /// <summary>Whether a write has begun and not ended.</summary>
    public bool IsWriting { get; private set; }

    /// <summary>Whether there are changes that no write has taken yet.</summary>
    public bool NeedsWrite => _hasQueuedChanges || _isStartUnwritten;

    /// <summary>The first records whose dead letters have to be written.</summary>
    public RecordRange? NextDeadLetters => _survey.NextDeadLetters;

    /// <summary>Whether nothing is locked, delayed or left to write, so that dropping this instance loses nothing.</summary>
    public bool IsIdle => !IsWriting && !NeedsWrite && NextDueMs == RecordRange.Never && NextDeadLetters is null;

    /// <summary>How many ranges wait for another delivery. Each of them takes memory.</summary>
    public int WaitingRanges => _ranges.Waiting.Ranges.Count;

    /// <summary>Whether a record that keeps failing waits for another delivery.</summary>
    public bool HasFailingRecords => _ranges.Waiting.Failing > 0;

    /// <summary>The ranges that are not settled, in no order. Valid until the next change.</summary>
    public IEnumerable<RecordRange> Unsettled => _ranges.Unsettled;

    /// <summary>How many records have failed and are not settled.</summary>
    private long Failed => _ranges.Waiting.Count + _survey.Failed;

    private long FreeLocks => Settings.MaxInFlight - _survey.Locked;

    /// <summary>The offset after the last record that may have its first delivery.</summary>
    private long WindowEnd => IsCrowded ? EndOffset : Math.Max(EndOffset, WindowStart + Settings.MaxInFlight);

    /// <summary>Adds all ranges from the start offset to the end offset to a list. This takes time for each waiting record.</summary>
    public List<RecordRange> CopyRangesTo(List<RecordRange> copy)
    {
        _ranges.CopyTo(copy, StartOffset, EndOffset - 1);
        return copy;
    }

    /// <summary>Whether there is a record to deliver, if the log can be read up to <paramref name="readableEnd"/>.</summary>
    public bool CanDeliver(long readableEnd) => FreeLocks > 0 && (HasNew(readableEnd) || RetryInTurn(readableEnd) is not null);

    /// <summary>Returns the offsets to read from the log for the next delivery; null if there is nothing to deliver.</summary>
    public DeliveryPlan? Plan(long readableEnd, int maxRecords, bool hasCompany = false)
    {
        var plan = RetryInTurn(readableEnd) is { } retry
            ? Choose(Math.Min(retry, _survey.FirstNew), readableEnd, maxRecords, hasCompany)
            : null;
        return plan ?? (HasNew(readableEnd) ? Choose(_survey.FirstNew, readableEnd, maxRecords, hasCompany) : null);
    }

    /// <summary>Lets new records pass a retry that cannot be read yet. Returns whether that changes the plan.</summary>
    public bool PutOffRetry(long readableEnd)
    {
        if (NextRetry(readableEnd) is null || !_pace.GoesFirst(_nowMs) || !HasNew(readableEnd))
        {
            return false;
        }

        _pace.PutOff(_nowMs);
        return true;
    }

    /// <summary>Returns the records that were given up on without a dead letter since the last call, if any.</summary>
    public List<GivenUp>? TakeDropped() => _dropped.Take();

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
    /// <param name="hasCompany">Whether the response has other records, which rules out a record that travels alone.</param>
    public List<Delivery> Acquire(
        LockHolder holder, long readFrom, ReadOnlySpan<LogBatch> batches, int maxRecords, bool roundsUp, long nowMs, bool hasCompany = false)
    {
        List<Delivery> deliveries = [];
        _nowMs = Math.Max(_nowMs, nowMs);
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
                    long bound = batch.IsAborted ? batch.Last : WindowStart + MaxRoundedInFlight - Failed - 1;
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
                range.Reason = type == AcknowledgeType.Reject ? GiveUpReason.Rejected : default;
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
        _nowMs = Math.Max(_nowMs, nowMs);
        if (nowMs < NextDueMs)
        {
            return 0;
        }

        long expired = 0;
        foreach (ref var range in _ranges.All)
        {
            if (range is { State: RecordState.Acquired, Next: null } && range.DueMs <= nowMs)
            {
                expired += range.Length;
                TakeAway(ref range);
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

    /// <summary>Gives up records for an operator, also if a member holds them. They must be unsettled, and have no next state.</summary>
    public void Abandon(List<RecordRange> records)
    {
        foreach (var some in records)
        {
            foreach (ref var range in _ranges.Cover(some.First, some.Last))
            {
                range.Reason = GiveUpReason.Operator;
                range.Next = GiveUp(range);
                range.Holder = null;
                range.DueMs = RecordRange.Never;
            }
        }

        Compact();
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
        long complete = -_ranges.Waiting.Count;
        foreach (ref var range in _ranges.All)
        {
            complete += (range.Next ?? range.State) is RecordState.Acknowledged or RecordState.Archived ? range.Length : 0;
            if (range.Next is not null)
            {
                range.IsWriting = true;
                StoredRanges.Write(batches, range, StartOffset + Settings.MaxInFlight);
            }
        }

        (IsWriting, _hasQueuedChanges, _isStartUnwritten) = (true, false, false);
        _invariants?.Check(this, _logStart, _nowMs);
        return new(stateEpoch, leaderEpoch, StartOffset, (int)Math.Min(complete, int.MaxValue), batches);
    }

    /// <summary>If the write has failed, acknowledged records return to their holders, and the broker's own changes wait for the next write.</summary>
    public void EndWrite(bool isCommitted, long nowMs)
    {
        _nowMs = Math.Max(_nowMs, nowMs);
        if (isCommitted)
        {
            NoteRetries();
        }

        foreach (ref var range in _ranges.All)
        {
            if (range.IsWriting)
            {
                range = isCommitted ? Committed(range, nowMs)
                    : range.Holder is null ? range with { IsWriting = false }
                    : range with { IsWriting = false, Next = null, Reason = default };
            }
        }

        IsWriting = false;
        _isStartUnwritten |= !isCommitted && _logStart > 0;
        Compact();
    }

    private bool HasNew(long readableEnd) => _survey.FirstNew < Math.Min(readableEnd, WindowEnd);

    /// <summary>Retries go in the order in which their back-offs have ended, so that none starves.</summary>
    private long? NextRetry(long readableEnd) => _ranges.Waiting.FirstDue(_nowMs) is { } first && first < readableEnd ? first : null;

    /// <summary>A retry that is out of turn goes only if no new records are in sight. A running write may move a full window on.</summary>
    private long? RetryInTurn(long readableEnd)
    {
        bool expectsNew = HasNew(readableEnd) || (IsWriting && !IsCrowded && _survey.FirstNew < readableEnd);
        return _pace.GoesFirst(_nowMs) || !expectsNew ? NextRetry(readableEnd) : null;
    }

    /// <summary>A delivery spans one window at most, because the batches between its records are read too.</summary>
    private DeliveryPlan? Choose(long from, long end, int maxRecords, bool hasCompany)
    {
        end = Math.Min(Math.Min(end, WindowEnd), from + Settings.MaxInFlight);
        var candidates = _candidates ??= [];
        _ranges.CopyTo(candidates, from, end - 1);
        if (end > EndOffset)
        {
            candidates.Add(new RecordRange(EndOffset, end - 1, RecordState.Available));
        }

        int minThrottled = Settings.GivesUp ? 1 : Math.Max(_pace.Recovered, 1);
        var plan = DeliveryPlan.Choose(
            CollectionsMarshal.AsSpan(candidates), Settings, from, end, Math.Min(maxRecords, FreeLocks), minThrottled, _nowMs);
        candidates.Clear();
        return hasCompany && plan?.ThrottledCount >= Settings.DeliveryLimit - 1 ? null : plan;
    }

    private RecordState GiveUp(in RecordRange range)
    {
        if (Settings.HasDeadLetters)
        {
            return RecordState.Archiving;
        }

        _dropped.Add(GivenUp.Of(range));
        return RecordState.Archived;
    }

    private RecordState AfterRelease(in RecordRange range) =>
        Settings.GivesUp && range.DeliveryCount >= Settings.DeliveryLimit ? GiveUp(range) : RecordState.Available;

    /// <summary>An outage is not the records' fault, so the delivery to a paused member does not count.</summary>
    private void TakeAway(ref RecordRange range)
    {
        range.IsExcused = range.Holder!.IsPaused;
        range.DeliveryCount -= (short)(range.IsExcused && range.DeliveryCount < MaxDeliveryCount ? 1 : 0);
        range.Next = range.IsExcused ? RecordState.Available : AfterRelease(range);
        range.Holder = null;
        range.DueMs = RecordRange.Never;
    }

    /// <summary>Tells the pace how the retries in a committed write have ended.</summary>
    private void NoteRetries()
    {
        bool hasFailure = false;
        foreach (ref readonly var range in _ranges.All)
        {
            if (range is { IsWriting: true, HasFailed: true })
            {
                hasFailure |= range is { Next: RecordState.Available, IsExcused: false };
                _pace.OnRecovered(range.Next == RecordState.Acknowledged && range.DeliveryCount >= Settings.DeliveryLimit ? range.Length : 0);
            }
        }

        if (hasFailure)
        {
            _pace.OnFailed(_nowMs);
        }
    }

    private RecordRange Committed(in RecordRange range, long nowMs) => range.Next switch
    {
        RecordState.Available when range.DeliveryCount == 0 => new(range.First, range.Last, RecordState.Available),
        RecordState.Available => new(range.First, range.Last, RecordState.Available)
        {
            DeliveryCount = range.DeliveryCount,
            DeliverySize = range.DeliverySize,
            DueMs = range.IsExcused ? nowMs : Settings.Backoff.EndMs(range.DeliveryCount, nowMs),
            FailingSinceMs = Math.Min(range.FailingSinceMs, nowMs),
        },
        RecordState.Archiving => new(range.First, range.Last, RecordState.Archiving)
        {
            DeliveryCount = range.DeliveryCount,
            Reason = range.Reason,
            FailingSinceMs = range.FailingSinceMs,
        },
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
        var ranges = _ranges.Cover(plan.First, plan.Last);
        long size = 0;
        foreach (ref readonly var range in ranges)
        {
            size += range.IsDeliverable(_nowMs) && plan.Takes(range, Settings) ? range.Length : 0;
        }

        foreach (ref var range in ranges)
        {
            if (range.IsDeliverable(_nowMs) && plan.Takes(range, Settings))
            {
                if (range.HasFailed)
                {
                    _pace.OnDelivered(_nowMs);
                }

                (range.State, range.Holder, range.DueMs) = (RecordState.Acquired, holder, nowMs + Settings.LockDurationMs);
                range.DeliveryCount += (short)(range.DeliveryCount < MaxDeliveryCount ? 1 : 0);
                range.DeliverySize = (int)Math.Min(size, int.MaxValue);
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
        foreach (ref var range in _ranges.Cover(first, last))
        {
            range.Next = range.IsFree ? RecordState.Archived : range.Next;
        }
    }

    /// <summary>Ends every change: drops deleted records, merges ranges, and notes what the owner has to do next.</summary>
    private void Compact()
    {
        if (_logStart > StartOffset)
        {
            foreach (ref var range in _ranges.Cover(StartOffset, _logStart - 1))
            {
                if (range is { Next: null, State: RecordState.Available or RecordState.Acquired })
                {
                    _dropped.Add(new GivenUp(range.First, range.Last, GiveUpReason.Expired));
                    range = RecordRange.Settled(range.First, range.Last);
                    _isStartUnwritten = true;
                }
            }
        }

        _ranges.Compact();
        _survey = new RangeSurvey(_ranges);
        _hasQueuedChanges = _survey.HasQueuedChanges;
        NextDueMs = Math.Min(_survey.NextExpiryMs, _ranges.Waiting.NextDueMs(_nowMs));
        _invariants?.Check(this, _logStart, _nowMs);
    }
}
