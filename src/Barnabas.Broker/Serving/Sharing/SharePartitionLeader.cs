using Barnabas.Coordination.ShareState;
using Barnabas.Coordination.Sharing;
using Barnabas.Metadata.Control;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;

namespace Barnabas.Broker.Sharing;

/// <summary>
/// Leads one <see cref="SharePartition"/> for one leader epoch and one stored state, as a pure state machine. A step
/// is <see cref="Observe"/>, an event, and <see cref="TakeEffects"/>; <see cref="SharePartitionHost"/> carries the
/// effects out. It closes when it is deposed or fenced, or has neither sessions nor work nor anything to report. Not thread-safe.
/// </summary>
internal sealed class SharePartitionLeader(int leaderEpoch)
{
    /// <summary>How long the status shows jobs that keep failing after the last session, which such a job may have crashed.</summary>
    private const long ReportingMs = TimeSpan.MillisecondsPerHour;

    /// <summary>How often the leader checks meanwhile whether the group was reset or deleted.</summary>
    private const long ReportingReviewMs = TimeSpan.MillisecondsPerMinute;

    private readonly FetchQueue _fetches = new();
    private readonly QueuedWrites _writes = new(leaderEpoch);
    private readonly DeadLetterAttempts _deadLetters = new();
    private LeaderInputs _inputs;
    private SharePartition? _state;
    private int _sessions;
    private long _reportsUntilMs = long.MinValue;
    private bool _isVerificationDue;

    /// <summary>What was known to be stored when the running verification began; null if none runs.</summary>
    private StoredExtent? _verifying;

    public LeaderPhase Phase { get; private set; }

    /// <summary>Why the leader has closed.</summary>
    public ApiError Failure { get; private set; }

    /// <summary>Whether it has closed because the stored state was replaced.</summary>
    public bool IsOutdated { get; private set; }

    /// <summary>When <see cref="OnReview"/> is due, as of the last effects.</summary>
    public long DueMs { get; private set; } = RecordRange.Never;

    /// <inheritdoc cref="FetchQueue.Version"/>
    public long Version => _fetches.Version;

    /// <summary>Whether a write that fails now is the first in a row.</summary>
    public bool WritesSucceed => !IsClosed && !_writes.IsFailing;

    /// <inheritdoc cref="SharePartition.WaitingRanges"/>
    public int WaitingRanges => _state?.WaitingRanges ?? 0;

    private bool IsClosed => Phase is LeaderPhase.Closing or LeaderPhase.Closed;

    /// <summary>Whether the leader stays without sessions, so that the status shows its jobs that keep failing.</summary>
    private bool IsReporting => _sessions == 0 && _inputs.NowMs < _reportsUntilMs && _state is { HasFailingRecords: true };

    /// <summary>Follows the settings, the log and the time. Returns the number of locks that have expired.</summary>
    public long Observe(in LeaderInputs inputs)
    {
        _inputs = inputs;
        if (!inputs.IsLeader)
        {
            Close(ShareErrors.NotLeader);
        }

        if (_state is null)
        {
            return 0;
        }

        if (!ReferenceEquals(_state.Settings, inputs.Settings) || inputs.NowMs >= _state.NextDueMs)
        {
            _state.Settings = inputs.Settings;
            _fetches.Version++;
        }

        _state.FollowLogStart(inputs.LogStart);
        return _state.Advance(inputs.NowMs);
    }

    public bool TryAttach()
    {
        if (IsClosed)
        {
            return false;
        }

        VerifyIfUnattended();
        _sessions++;
        return true;
    }

    /// <summary>
    /// Verifies the state while deliveries go on. Sessions can outlive their members, so a group with sessions may
    /// have been reset too, and without records to deliver no write would ever notice.
    /// </summary>
    public void OnMemberJoined() => _isVerificationDue |= Phase == LeaderPhase.Serving;

    /// <summary>Releases the records of a session that has ended.</summary>
    public void Detach(LockHolder holder)
    {
        _sessions--;
        _reportsUntilMs = _inputs.NowMs + ReportingMs;
        _state?.ReleaseAll(holder, _inputs.NowMs);
    }

    /// <summary>The timer has fired, or the log's start or role has changed.</summary>
    public void OnReview()
    {
        _fetches.Version++;
        VerifyIfUnattended();
    }

    /// <summary>The log has grown, or remote records have arrived. Returns the fetch to wake, which is the only effect.</summary>
    public WaitingFetch? OnReadable(long readableEnd)
    {
        _fetches.Version++;
        return TakeFetchToWake(readableEnd);
    }

    public DeliveryPlan? Plan(int maxRecords, bool hasCompany) =>
        Phase == LeaderPhase.Serving ? _state!.Plan(_inputs.ReadableEnd, maxRecords, hasCompany) : null;

    /// <inheritdoc cref="SharePartition.PutOffRetry"/>
    public bool PutOffRetry(long readableEnd) => _state?.PutOffRetry(readableEnd) == true;

    /// <summary>Returns null unless the leader is serving.</summary>
    public List<Delivery>? Acquire(
        LockHolder holder, long readFrom, ReadOnlySpan<LogBatch> batches, Demand demand, long nowMs, out bool isLast)
    {
        isLast = false;
        if (Phase != LeaderPhase.Serving)
        {
            return null;
        }

        _fetches.Version++;
        var deliveries =
            _state!.Acquire(holder, readFrom, batches, demand.MaxRecords, demand.RoundsUp, nowMs, demand.HasCompany);
        isLast = deliveries is [var first, ..] && first.DeliveryCount >= _state.Settings.DeliveryLimit;
        return deliveries;
    }

    /// <summary>Returns the refusal, if any. If a write is needed, the host gives its outcome to the task.</summary>
    public ApiError Acknowledge(LockHolder holder, ReadOnlySpan<Acknowledgement> ranges, out Task<ApiError>? written)
    {
        written = null;
        if (_state is null)
        {
            return Failure.Code == ErrorCode.NotLeaderOrFollower ? Failure : ShareErrors.NothingHeld;
        }

        if (_state.Acknowledge(holder, ranges, _inputs.NowMs, out bool awaitsWrite) is { } refusal)
        {
            return new ApiError(ErrorCode.InvalidRecordState, refusal);
        }

        written = awaitsWrite ? _writes.AwaitNext() : null;
        return default;
    }

    public bool HasLocksOf(LockHolder holder) => _state?.HasLocksOf(holder) == true;

    /// <summary>Queues a fetch that has found nothing. Returns null instead if it should read again at once.</summary>
    public LinkedListNode<QueuedFetch>? Enqueue(WaitingFetch wait, long seenVersion, long readableEnd) =>
        IsClosed || (seenVersion != Version && CanDeliver(readableEnd)) ? null : _fetches.Add(wait, seenVersion);

    public void EndTurn(LinkedListNode<QueuedFetch>? place)
    {
        if (place is not null)
        {
            _fetches.Remove(place);
        }
    }

    /// <summary>Returns null unless the state is loaded.</summary>
    public QueueStatus? Describe(SharePartitionKey key, string topic, long nowMs) =>
        _state is null ? null : QueueStatuses.Of(key.GroupId, topic, key.Partition, _state, _deadLetters, nowMs);

    /// <summary>Returns the records that keep failing among sorted offsets, and gives them up if asked to.</summary>
    public FoundJobs FindFailing((long First, long Last)[] chosen, bool givesUp)
    {
        var unchanged = Task.FromResult(Failure);
        if (Phase != LeaderPhase.Serving)
        {
            return new FoundJobs([], IsComplete: false, unchanged);
        }

        var jobs = FailingRecords.Among(_state!, chosen);
        if (!givesUp)
        {
            return new FoundJobs(jobs, IsComplete: true, unchanged);
        }

        bool isComplete = jobs.RemoveAll(static range => range.Next is not null) == 0;
        _state!.Abandon(jobs);
        return new FoundJobs(jobs, isComplete, jobs.Count > 0 ? _writes.AwaitNext() : unchanged);
    }

    public void OnLoaded(ShareStateResult stored)
    {
        if (stored.Error != ErrorCode.None)
        {
            Close(ShareErrors.OfLoad(stored));
        }
        else if (Phase == LeaderPhase.Loading)
        {
            Phase = LeaderPhase.Serving;
            _state = new SharePartition(stored.StartOffset, stored.Batches, _inputs.Settings, _inputs.NowMs);
            _state.FollowLogStart(_inputs.LogStart);
            _writes.OnLoaded(stored);
            _fetches.Version++;
        }
    }

    public void OnVerified(ShareStateResult stored)
    {
        StoredExtent known = _verifying!.Value;
        _verifying = null;
        if (IsClosed)
        {
            return;
        }

        if (!MayBeOurs(stored, known))
        {
            IsOutdated = true;
            Close(ShareErrors.NotLeader);
        }
        else if (!_isVerificationDue)
        {
            Phase = LeaderPhase.Serving;
            _fetches.Version++;
        }
    }

    /// <summary>Returns the number of locks that have run out during a write that has failed.</summary>
    public long OnWritten(ShareStateResult result)
    {
        bool isCommitted = result.Error == ErrorCode.None;
        if (!isCommitted && !ShareErrors.IsTransient(result.Error))
        {
            Close(ShareErrors.OfWrite(result));
        }

        _writes.OnEnded(isCommitted, _inputs.NowMs);
        _state?.EndWrite(isCommitted, _inputs.NowMs);
        _fetches.Version++;
        return _state?.Advance(_inputs.NowMs) ?? 0;
    }

    /// <summary>Archives the records between two offsets, both included, which need no more attempts.</summary>
    public void OnDeadLettersEnded(long first, long last, long written, string? problem)
    {
        _state?.OnDeadLettersWritten(first, last);
        _deadLetters.OnEnded(written, problem, _inputs.NowMs);
        if (last >= first)
        {
            VerifyIfUnattended();
        }
    }

    /// <summary>Drops the state. A write in flight still reports its true outcome.</summary>
    public void Close(ApiError reason)
    {
        if (!IsClosed)
        {
            Phase = LeaderPhase.Closing;
            Failure = reason;
            _state = null;
        }
    }

    /// <summary>Returns what follows from the events since the last call, and counts it as begun.</summary>
    public LeaderEffects TakeEffects()
    {
        LeaderEffects effects = new() { Dropped = _state?.TakeDropped() };
        DueMs = RecordRange.Never;
        if (_sessions == 0 && _verifying is null && !_deadLetters.IsRunning && _state is { IsIdle: true } && !IsReporting)
        {
            Close(ShareErrors.NotLeader);
        }

        switch (Phase)
        {
            case LeaderPhase.New:
                Phase = LeaderPhase.Loading;
                effects.Loads = true;
                break;
            case LeaderPhase.Serving or LeaderPhase.Verifying:
                BeginWork(_state!, ref effects);
                break;
            case LeaderPhase.Closing:
                Phase = LeaderPhase.Closed;
                effects.Closure = (Failure, _fetches.TakeAll());
                effects.Acknowledgements = _writes.TakeWaiting();
                break;
        }

        if (Invariants.AreChecked)
        {
            CheckInvariants();
        }

        return effects;
    }

    private void BeginWork(SharePartition state, ref LeaderEffects effects)
    {
        if (_isVerificationDue && _verifying is null)
        {
            _isVerificationDue = false;
            _verifying = _writes.Stored;
            effects.Verifies = true;
        }

        DueMs = Math.Min(state.NextDueMs, IsReporting ? _inputs.NowMs + ReportingReviewMs : RecordRange.Never);
        bool isServing = Phase == LeaderPhase.Serving;
        if (state is { NeedsWrite: true, IsWriting: false }
            && (_writes.IsAwaited || (isServing && HasReached(_writes.NotBeforeMs))))
        {
            effects.Write = _writes.Begin(state);
            effects.Acknowledgements = _writes.TakeWaiting();
        }

        if (isServing && state.NextDeadLetters is { } due && !_deadLetters.IsRunning && HasReached(_deadLetters.NotBeforeMs))
        {
            _deadLetters.Begin();
            effects.DeadLetters = due;
        }

        effects.Woken = TakeFetchToWake(_inputs.ReadableEnd);
    }

    /// <summary>Returns whether a time has come. If not, a review is due by then.</summary>
    private bool HasReached(long timeMs)
    {
        if (timeMs > _inputs.NowMs)
        {
            DueMs = Math.Min(DueMs, timeMs);
        }

        return timeMs <= _inputs.NowMs;
    }

    private void VerifyIfUnattended()
    {
        if (_sessions == 0 && _state is not null)
        {
            Phase = LeaderPhase.Verifying;
            _isVerificationDue = true;
        }
    }

    /// <summary>Without a response the state stays, because a new load could miss a write in flight.</summary>
    private bool MayBeOurs(ShareStateResult stored, StoredExtent known) => stored.Error != ErrorCode.None
        ? ShareErrors.IsTransient(stored.Error)
        : stored.StateEpoch == _writes.StateEpoch
            && stored.StartOffset <= _state!.StartOffset
            && StoredExtent.Of(stored.StartOffset, stored.Batches).CanFollow(known);

    private bool CanDeliver(long readableEnd) => Phase == LeaderPhase.Serving && _state!.CanDeliver(readableEnd);

    private WaitingFetch? TakeFetchToWake(long readableEnd) =>
        _fetches.CanWake && CanDeliver(readableEnd) ? _fetches.TakeNext() : null;

    private void CheckInvariants()
    {
        bool needsState = Phase is LeaderPhase.Serving or LeaderPhase.Verifying;
        Invariants.Require(needsState == _state is not null, $"The state does not fit the phase {Phase}.");
        Invariants.Require(IsClosed == Failure.IsFailure, $"The phase is {Phase}, but the failure is {Failure.Code}.");
        Invariants.Require(Phase != LeaderPhase.Verifying || _verifying is not null, $"No read will end {Phase}.");
    }
}
