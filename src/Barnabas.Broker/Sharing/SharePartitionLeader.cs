using Barnabas.Broker.Partitions;
using Barnabas.Broker.Sharing.DeadLetters;
using Barnabas.Coordination.ShareState;
using Barnabas.Coordination.Sharing;
using Barnabas.Metadata.Control;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Sharing;

/// <summary>
/// Runs one <see cref="SharePartition"/> for one leader epoch: loads it, carries out its writes and dead letters, keeps its one timer, and wakes its fetches.
/// It closes when the leadership ends, when the coordinator fences it, or when it has neither sessions nor work. Thread-safe, with one short lock: every event
/// changes the state under the lock, and <see cref="Proceed"/> then does what follows from it without the lock.
/// </summary>
internal sealed class SharePartitionLeader
{
    /// <summary>The pause after a failed write, unless an acknowledgement is waiting.</summary>
    private const int WriteRetryMs = 1000;

    private readonly Lock _gate = new();
    private readonly SharingContext _context;
    private readonly Action<SharePartitionLeader> _onClosed;
    private readonly int _leaderEpoch;
    private readonly FetchQueue _fetches = new();
    private readonly DeadLetterAttempts _deadLetters = new();
    private readonly DeadlineTimer _timer;
    private ShareGroupSettings _settings;
    private SharePartition? _state;
    private int _stateEpoch;
    private volatile Phase _phase;
    private ApiError _failure;
    private int _sessions = 1;
    private List<TaskCompletionSource<ApiError>>? _awaitingNextWrite;
    private long _writeNotBeforeMs = long.MinValue;

    /// <summary>Its first session is attached.</summary>
    public SharePartitionLeader(SharePartitionKey key, Partition partition, SharingContext context, Action<SharePartitionLeader> onClosed)
    {
        (Key, Partition, _context, _onClosed, _leaderEpoch) = (key, partition, context, onClosed, partition.LeaderEpoch);
        _settings = context.SettingsOf(key.GroupId, null);
        _timer = new(context.Time, _ => Review(hasTimerFired: true));
        partition.HighWatermarkMoved += OnReadable;
        partition.RoleOrStartChanged += ReviewSoon;
    }

    private enum Phase
    {
        NeedsLoad,
        Loading,
        Active,
        Closed,
    }

    public SharePartitionKey Key { get; }

    public Partition Partition { get; }

    /// <summary>Whether this broker no longer leads the partition in the epoch that this instance belongs to.</summary>
    public bool IsDeposed => Partition.Role is var role && (!role.IsLeader || role.LeaderEpoch != _leaderEpoch);

    private long ReadableEnd => _settings.IsReadCommitted ? Math.Min(Partition.Log.LastStableOffset, Partition.HighWatermark) : Partition.HighWatermark;

    private bool CanDeliver => _phase == Phase.Active && _state!.CanDeliver(ReadableEnd);

    private bool IsUnused => _sessions == 0 && _phase != Phase.Loading && !_deadLetters.IsRunning && _state?.IsIdle != false;

    public bool TryAttach()
    {
        lock (_gate)
        {
            if (_phase == Phase.Closed || IsDeposed)
            {
                return false;
            }

            // The group may have been empty in the meantime, and an operator may have reset its offsets.
            _phase = _sessions++ == 0 && _phase == Phase.Active ? Phase.NeedsLoad : _phase;
            return true;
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
        if (_phase == Phase.NeedsLoad || IsDeposed)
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
            plan = new(_failure, _phase == Phase.Active ? _state!.Plan(end, maxRecords) : null, end, _settings.IsReadCommitted, _state, _fetches.Version);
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
            if (_phase != Phase.Active || _state != plan.State || session.IsClosed || IsDeposed)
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
            if (_state is null || IsDeposed)
            {
                outcome = new(_failure.Code == ErrorCode.NotLeaderOrFollower ? _failure : ShareErrors.NothingHeld);
            }
            else if (_state.Acknowledge(holder, acknowledgements, now, out bool awaitsWrite) is { } refusal)
            {
                outcome = new(new ApiError(ErrorCode.InvalidRecordState, refusal));
            }
            else if (awaitsWrite)
            {
                (_awaitingNextWrite ??= []).Add(new());
                outcome = new(_awaitingNextWrite[^1].Task);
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
            return _phase == Phase.Closed || (seenVersion != _fetches.Version && CanDeliver) ? null : _fetches.Add(wait, seenVersion);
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

    /// <summary>Drops the state, and fails the waiting requests. A write in flight still reports its true outcome.</summary>
    public void Close(ApiError reason) => Close(reason, onlyIfUnused: false);

    private void Close(ApiError reason, bool onlyIfUnused)
    {
        List<WaitingFetch> fetches;
        List<TaskCompletionSource<ApiError>>? acknowledgements;
        lock (_gate)
        {
            if (_phase == Phase.Closed || (onlyIfUnused && !IsUnused))
            {
                return;
            }

            (_phase, _failure, _state) = (Phase.Closed, reason, null);
            (fetches, acknowledgements, _awaitingNextWrite) = (_fetches.TakeAll(), _awaitingNextWrite, null);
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

    /// <summary>Starts whatever the state asks for. Called after each event, with no lock held.</summary>
    private void Proceed()
    {
        if (IsDeposed)
        {
            Close(ShareErrors.NotLeader);
            return;
        }

        (SharePartition State, ShareStateWrite Write, List<TaskCompletionSource<ApiError>>? Waiting)? write = null;
        (SharePartition State, RecordRange Range)? deadLetters = null;
        WaitingFetch? woken;
        bool loads, isUnused;
        lock (_gate)
        {
            loads = _phase == Phase.NeedsLoad && _sessions > 0;
            _phase = loads ? Phase.Loading : _phase;
            if (_state is { } state)
            {
                long now = _context.Time.MonotonicMs;
                _timer.FireBy(state.NextDueMs, now);
                if (state is { NeedsWrite: true, IsWriting: false } && (_awaitingNextWrite is not null || _timer.HasReached(_writeNotBeforeMs, now)))
                {
                    (write, _awaitingNextWrite) = ((state, state.BeginWrite(_stateEpoch, _leaderEpoch), _awaitingNextWrite), null);
                }

                if (state.NextDeadLetters is { } range && !_deadLetters.IsRunning && _timer.HasReached(_deadLetters.NotBeforeMs, now))
                {
                    (deadLetters, _deadLetters.IsRunning) = ((state, range), true);
                }
            }

            woken = _fetches.CanWake && CanDeliver ? _fetches.TakeNext() : null;
            isUnused = IsUnused;
        }

        if (loads)
        {
            _ = WatchAsync(LoadAsync());
        }

        if (write is var (written, change, waiting))
        {
            _ = WatchAsync(WriteAsync(written, change, waiting));
        }

        if (deadLetters is var (source, records))
        {
            _ = WatchAsync(WriteDeadLettersAsync(source, records));
        }

        woken?.Wake();
        if (isUnused)
        {
            Close(ShareErrors.NotLeader, onlyIfUnused: true);
        }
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
            woken = _fetches.CanWake && CanDeliver ? _fetches.TakeNext() : null;
        }

        woken?.Wake();
    }

    private void ReviewSoon() => _context.Threads.Post(() => Review(hasTimerFired: false));

    private async Task LoadAsync()
    {
        var (stored, isNew) = await ShareStateLoading.LoadAsync(Key, Partition, _leaderEpoch, _context).ConfigureAwait(false);
        if (stored.Error != ErrorCode.None)
        {
            // Any client can name a group that has no state, again and again.
            var level = ShareErrors.IsTransient(stored.Error) ? LogLevel.Warning : LogLevel.Debug;
            _context.Logger.ShareStateNotLoaded(level, Key.GroupId, Partition.Id, stored.Error, stored.Message);
            Close(ShareErrors.OfLoad(stored));
            return;
        }

        lock (_gate)
        {
            if (_phase == Phase.Loading)
            {
                if (_state is null || isNew || stored.StateEpoch != _stateEpoch)
                {
                    (_state, _stateEpoch) = (new(stored.StartOffset, stored.Batches, _settings.Partition), stored.StateEpoch);
                }

                _phase = Phase.Active;
                Refresh();
                _fetches.Version++;
            }
        }

        Proceed();
    }

    private async Task WriteAsync(SharePartition state, ShareStateWrite write, List<TaskCompletionSource<ApiError>>? waiting)
    {
        var outcome = ShareErrors.Of(ErrorCode.UnknownServerError);
        bool yields;
        try
        {
            var writing = _context.Store.WriteAsync(Key, write);
            yields = writing.IsCompleted;
            var result = await writing.ConfigureAwait(false);
            outcome = ShareErrors.OfWrite(result);

            // A coordinator on this broker may commit within the call. The request that began this write must not carry out the next ones too.
            yields &= EndWrite(state, result);
            if (!yields)
            {
                Proceed();
            }
        }
        finally
        {
            waiting?.ForEach(acknowledgement => acknowledgement.SetResult(outcome));
        }

        if (yields)
        {
            ReviewSoon();
        }
    }

    /// <summary>Returns whether more changes are waiting.</summary>
    private bool EndWrite(SharePartition state, ShareStateResult result)
    {
        bool isCommitted = result.Error == ErrorCode.None, isCurrent, isFirstFailure, hasMore;
        lock (_gate)
        {
            long now = _context.Time.MonotonicMs;
            (isCurrent, isFirstFailure) = (state == _state, !isCommitted && _writeNotBeforeMs == long.MinValue);
            _writeNotBeforeMs = isCommitted || !isCurrent ? long.MinValue : now + WriteRetryMs;
            state.EndWrite(isCommitted, now);
            Refresh();
            hasMore = state.NeedsWrite;
            _fetches.Version++;
        }

        if (isCurrent && isFirstFailure)
        {
            _context.Logger.ShareStateNotWritten(Key.GroupId, Partition.Id, result.Error, result.Message);
        }

        if (isCurrent && !isCommitted && !ShareErrors.IsTransient(result.Error))
        {
            Close(ShareErrors.OfWrite(result));
        }

        return hasMore;
    }

    private async Task WriteDeadLettersAsync(SharePartition state, RecordRange range)
    {
        // An attempt may end at once, and the next must not deepen the stack.
        await _context.Threads.Yield().ConfigureAwait(false);
        bool hasTopic = _context.DeadLetters.IsEnabledFor(Key.GroupId);
        var reason = range.IsRejected ? DeadLetterReason.Rejected : DeadLetterReason.DeliveryLimitReached;
        var outcome = await _context.DeadLetters.WriteAsync(new(Key, range.First, range.Last, range.DeliveryCount, reason)).ConfigureAwait(false);
        lock (_gate)
        {
            long next = Math.Clamp(outcome.NextOffset, range.First, range.Last + 1);
            state.OnDeadLettersWritten(range.First, next - 1);
            _deadLetters.OnEnded(hasTopic ? next - range.First : 0, outcome.Failure, _context.Time.MonotonicMs);
        }

        Proceed();
    }

    private async Task WatchAsync(Task work)
    {
        try
        {
            await work.ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
    }

    private void Fail(Exception failure)
    {
        _context.Logger.SharePartitionFailed(failure, Key.GroupId, Partition.Id);
        Close(ShareErrors.Of(ErrorCode.UnknownServerError));
    }
}
