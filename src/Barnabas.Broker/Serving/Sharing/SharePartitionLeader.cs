using Barnabas.Broker.Partitions;
using Barnabas.Coordination.ShareState;
using Barnabas.Coordination.Sharing;
using Barnabas.Metadata.Control;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;

namespace Barnabas.Broker.Sharing;

/// <summary>
/// Runs one <see cref="SharePartition"/> for one leader epoch and one state epoch: it keeps the timer, wakes fetches, and decides which calls to start. It
/// closes when it is stale or fenced, or has neither sessions nor work. Thread-safe, with one short lock: every event changes the state under the lock, and
/// <see cref="Proceed"/> then does what follows from it without the lock.
/// </summary>
internal sealed class SharePartitionLeader
{
    private readonly Lock _gate = new();
    private readonly SharingContext _context;
    private readonly Action<SharePartitionLeader> _onClosed;
    private readonly SharePartitionCalls _calls;
    private readonly FetchQueue _fetches = new();
    private readonly QueuedWrites _writes;
    private readonly DeadLetterAttempts _deadLetters = new();
    private readonly DeadlineTimer _timer;
    private ShareGroupSettings _settings;
    private SharePartition? _state;
    private ApiError _failure;
    private int _sessions = 1;
    private volatile bool _needsRead = true;
    private bool _isReading;
    private bool _isDelivering;
    private volatile bool _isOutdated;

    /// <summary>Its first session is attached.</summary>
    public SharePartitionLeader(SharePartitionKey key, Partition partition, SharingContext context, Action<SharePartitionLeader> onClosed)
    {
        (Key, Partition, _context, _onClosed) = (key, partition, context, onClosed);
        (_calls, _writes) = (new(this, context), new(partition.LeaderEpoch));
        _settings = context.SettingsOf(key.GroupId, null);
        _timer = new(context.Time, _ => Review(hasTimerFired: true));
        partition.HighWatermarkMoved += OnReadable;
        partition.RoleOrStartChanged += ReviewSoon;
    }

    public SharePartitionKey Key { get; }

    public Partition Partition { get; }

    /// <summary>Whether the leader epoch has ended, or the stored state has been replaced. Sessions then attach to a new instance.</summary>
    public bool IsStale => _isOutdated || (Partition.Role is var role && (!role.IsLeader || role.LeaderEpoch != _writes.LeaderEpoch));

    private bool IsClosed => _failure.IsFailure;

    private long ReadableEnd => _settings.IsReadCommitted ? Math.Min(Partition.Log.LastStableOffset, Partition.HighWatermark) : Partition.HighWatermark;

    private bool CanDeliver => _isDelivering && _state!.CanDeliver(ReadableEnd);

    private bool IsUnused => _sessions == 0 && !_isReading && !_deadLetters.IsRunning && _state?.IsIdle != false;

    public bool TryAttach()
    {
        lock (_gate)
        {
            if (IsClosed || IsStale)
            {
                return false;
            }

            // The group may have been empty in the meantime, and an operator may have reset its offsets.
            if (_sessions++ == 0 && _state is not null)
            {
                (_needsRead, _isDelivering) = (true, false);
            }

            return true;
        }
    }

    /// <summary>
    /// Checks the stored state while deliveries go on. Sessions can outlive their members, so a group with sessions may have been reset too, and without
    /// records to deliver no write would ever notice.
    /// </summary>
    public void OnMemberJoined()
    {
        lock (_gate)
        {
            _needsRead |= _isDelivering;
        }
    }

    /// <summary>Releases the records of a session that has ended.</summary>
    public void Detach(LockHolder holder)
    {
        lock (_gate)
        {
            _sessions--;
            _state?.ReleaseAll(holder, Refresh());
        }

        Proceed();
    }

    /// <summary>Returns what a fetch should read from the log.</summary>
    public ReadPlan Plan(int maxRecords)
    {
        if (_needsRead || IsStale)
        {
            Proceed();
        }

        ReadPlan plan;
        bool hasNewWork;
        lock (_gate)
        {
            bool? neededWrite = _state?.NeedsWrite;
            Refresh();
            long end = ReadableEnd;
            plan = new(_failure, _isDelivering ? _state!.Plan(end, maxRecords) : null, end, _settings.IsReadCommitted, _fetches.Version);
            hasNewWork = _state?.NeedsWrite != neededWrite;
        }

        if (hasNewWork)
        {
            Proceed();
        }

        return plan;
    }

    /// <summary>Acquires records among the batches that were read for a plan. Returns null if the session or this leader has ended.</summary>
    public List<Delivery>? Acquire(ShareSession session, in ReadPlan plan, ReadOnlySpan<LogBatch> batches, int maxRecords, bool roundsUp)
    {
        lock (_gate)
        {
            if (!_isDelivering || session.IsClosed || IsStale)
            {
                return null;
            }

            _fetches.Version++;
            return _state!.Acquire(session.Holder, plan.Delivery!.Value.First, batches, maxRecords, roundsUp, _context.Time.MonotonicMs);
        }
    }

    /// <summary>Completes when the acknowledgements are stored, or have been rolled back.</summary>
    public ValueTask<ApiError> AcknowledgeAsync(LockHolder holder, ReadOnlySpan<Acknowledgement> acknowledgements)
    {
        ValueTask<ApiError> outcome = default;
        lock (_gate)
        {
            long now = Refresh();
            if (_state is null || IsStale)
            {
                outcome = new(_failure.Code == ErrorCode.NotLeaderOrFollower ? _failure : ShareErrors.NothingHeld);
            }
            else if (_state.Acknowledge(holder, acknowledgements, now, out bool awaitsWrite) is { } refusal)
            {
                outcome = new(new ApiError(ErrorCode.InvalidRecordState, refusal));
            }
            else if (awaitsWrite)
            {
                outcome = new(_writes.AwaitNext());
            }
        }

        Proceed();
        return outcome;
    }

    /// <summary>Queues a fetch that has found nothing. Returns null instead if it should read again at once.</summary>
    public LinkedListNode<QueuedFetch>? Enqueue(WaitingFetch wait, long seenVersion)
    {
        lock (_gate)
        {
            return IsClosed || (seenVersion != _fetches.Version && CanDeliver) ? null : _fetches.Add(wait, seenVersion);
        }
    }

    /// <summary>Ends a fetch's turn, and its place in the queue if it has one. Must follow <see cref="Acquire"/>.</summary>
    public void EndTurn(LinkedListNode<QueuedFetch>? place)
    {
        if (place is not null)
        {
            lock (_gate)
            {
                _fetches.Remove(place);
            }
        }

        Proceed();
    }

    /// <summary>Returns null unless the state is loaded.</summary>
    public QueueStatus? Describe()
    {
        lock (_gate)
        {
            return _state is null ? null : QueueStatuses.Of(Key.GroupId, Partition.Id.Topic, Key.Partition, _state, _deadLetters, _context.Time.MonotonicMs);
        }
    }

    public void OnLoaded(ShareStateResult stored)
    {
        lock (_gate)
        {
            if (!IsClosed)
            {
                (_state, _writes.StateEpoch) = (new(stored.StartOffset, stored.Batches, _settings.Partition), stored.StateEpoch);
            }
        }

        OnVerified(isCurrent: true);
    }

    public void OnVerified(bool isCurrent)
    {
        lock (_gate)
        {
            (_isReading, _isOutdated) = (false, !isCurrent);
            _isDelivering = isCurrent && !IsClosed && (_isDelivering || !_needsRead);
            Refresh();
            _fetches.Version++;
        }

        Proceed();
    }

    /// <summary>Also returns whether more changes are waiting. <see cref="Proceed"/> or <see cref="ReviewSoon"/> must follow.</summary>
    public (bool IsFirstFailure, bool HasMore) OnWritten(bool isCommitted)
    {
        lock (_gate)
        {
            long now = _context.Time.MonotonicMs;
            bool isFirstFailure = !isCommitted && !_writes.IsFailing && !IsClosed;
            _writes.OnEnded(isCommitted, now);
            _state?.EndWrite(isCommitted, now);
            Refresh();
            _fetches.Version++;
            return (isFirstFailure, _state?.NeedsWrite == true);
        }
    }

    /// <summary>Archives the records between two offsets, both included, which need no more attempts.</summary>
    public void OnDeadLettersEnded(long first, long last, long written, string? problem)
    {
        lock (_gate)
        {
            _state?.OnDeadLettersWritten(first, last);
            _deadLetters.OnEnded(written, problem, _context.Time.MonotonicMs);
        }

        Proceed();
    }

    /// <summary>Starts whatever the state asks for. Called after each event, with no lock held.</summary>
    public void Proceed()
    {
        if (IsStale)
        {
            Close(ShareErrors.NotLeader);
            return;
        }

        (ShareStateWrite Write, List<TaskCompletionSource<ApiError>>? Waiting)? write = null;
        RecordRange? deadLetters = null;
        WaitingFetch? woken;
        bool reads, isLoaded, isUnused, hasDropped = false;
        lock (_gate)
        {
            (reads, isLoaded) = (_needsRead && !_isReading && _sessions > 0, _state is not null);
            (_needsRead, _isReading) = (_needsRead && !reads, _isReading || reads);
            if (_state is { } state)
            {
                long now = _context.Time.MonotonicMs;
                _timer.FireBy(state.NextDueMs, now);
                (write, deadLetters) = (_writes.TryBegin(state, _timer, now), _deadLetters.TryBegin(state, _timer, now));
                (hasDropped, state.HasDropped) = (state.HasDropped, false);
            }

            woken = TakeFetchToWake();
            isUnused = IsUnused;
        }

        if (hasDropped)
        {
            _context.Dropped.Report(Key.GroupId);
        }

        if (reads && isLoaded)
        {
            _calls.Verify(_writes.StateEpoch, _writes.LeaderEpoch);
        }
        else if (reads)
        {
            _calls.Load(_writes.LeaderEpoch);
        }

        if (write is var (change, waiting))
        {
            _calls.Write(change, waiting);
        }

        if (deadLetters is { } records)
        {
            _calls.WriteDeadLetters(records);
        }

        woken?.Wake();
        if (isUnused)
        {
            Close(ShareErrors.NotLeader, onlyIfUnused: true);
        }
    }

    public void ReviewSoon() => _context.Threads.Post(() => Review(hasTimerFired: false));

    public void Fail(Exception failure)
    {
        _context.Logger.SharePartitionFailed(failure, Key.GroupId, Partition.Id);
        Close(ShareErrors.Of(ErrorCode.UnknownServerError));
    }

    /// <summary>Drops the state, and fails the waiting requests. A write in flight still reports its true outcome.</summary>
    public void Close(ApiError reason) => Close(reason, onlyIfUnused: false);

    private void Close(ApiError reason, bool onlyIfUnused)
    {
        List<WaitingFetch> fetches;
        List<TaskCompletionSource<ApiError>>? acknowledgements;
        lock (_gate)
        {
            if (IsClosed || (onlyIfUnused && !IsUnused))
            {
                return;
            }

            (_failure, _state, _isDelivering, _needsRead) = (reason, null, false, false);
            (fetches, acknowledgements) = (_fetches.TakeAll(), _writes.TakeWaiting());
            _timer.Dispose();
        }

        Partition.HighWatermarkMoved -= OnReadable;
        Partition.RoleOrStartChanged -= ReviewSoon;
        _onClosed(this);
        acknowledgements?.ForEach(waiting => waiting.SetResult(reason));
        fetches.ForEach(static fetch => fetch.Wake());
    }

    /// <summary>Brings the state up to date with the settings, the log and the time, and returns the time. Called under the lock.</summary>
    private long Refresh()
    {
        long now = _context.Time.MonotonicMs;
        if (_state is not null)
        {
            var (settings, hasDeadLetters) = (_context.SettingsOf(Key.GroupId, _settings), _context.DeadLetters.IsEnabledFor(Key.GroupId));
            if (settings != _settings || hasDeadLetters != _state.Settings.HasDeadLetters)
            {
                (_settings, _state.Settings) = (settings, settings.Partition with { HasDeadLetters = hasDeadLetters });
                _fetches.Version++;
            }

            _fetches.Version += now >= _state.NextDueMs ? 1 : 0;
            _state.FollowLogStart(Partition.Log.LogStartOffset);
            _context.Metrics.OnExpired(_state.Advance(now));
        }

        return now;
    }

    /// <summary>Runs on the timer or the thread pool, where an exception would stop the process.</summary>
    private void Review(bool hasTimerFired)
    {
        try
        {
            lock (_gate)
            {
                if (hasTimerFired)
                {
                    _timer.OnFired();
                }

                Refresh();
                _fetches.Version++;
            }

            Proceed();
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
    }

    private void OnReadable()
    {
        WaitingFetch? woken;
        lock (_gate)
        {
            _fetches.Version++;
            woken = TakeFetchToWake();
        }

        woken?.Wake();
    }

    private WaitingFetch? TakeFetchToWake() => _fetches.CanWake && CanDeliver ? _fetches.TakeNext() : null;
}
