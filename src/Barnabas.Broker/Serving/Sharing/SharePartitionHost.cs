using Barnabas.Broker.Partitions;
using Barnabas.Broker.Sharing.DeadLetters;
using Barnabas.Coordination.ShareState;
using Barnabas.Coordination.Sharing;
using Barnabas.Memory;
using Barnabas.Metadata.Control;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Sharing;

/// <summary>
/// Connects a <see cref="SharePartitionLeader"/> to the clock, the log, the share coordinator and the writer of dead
/// letters. Thread-safe: each step runs under one short lock, and its effects are carried out after that, because a
/// call may end on the calling thread.
/// </summary>
internal sealed class SharePartitionHost
{
    /// <summary>The memory of a share partition with a call in flight. Both can outlive the session that began them.</summary>
    private const int Bytes = 3 * 1024;

    private readonly Lock _gate = new();
    private readonly MemoryLease _memory;
    private readonly WaitingMemory _waitingMemory;
    private readonly SharingContext _context;
    private readonly Action<SharePartitionHost> _onClosed;
    private readonly SharePartitionLeader _leader;
    private readonly DeadlineTimer _timer;
    private readonly int _leaderEpoch;
    private ShareGroupSettings _settings;
    private volatile bool _isOutdated;

    public SharePartitionHost(
        SharePartitionKey key, Partition partition, string owner, SharingContext context, Action<SharePartitionHost> onClosed)
    {
        Key = key;
        Partition = partition;
        _context = context;
        _onClosed = onClosed;

        // The session has been admitted. What this takes counts against its owner's next one.
        _memory = context.Memory.Open(owner, MemoryUse.ShareSessions);
        _memory.ForceGrow(Bytes);
        _waitingMemory = new WaitingMemory(context.Memory);
        Excerpts = new BatchExcerpts(context.Memory, owner);
        _leaderEpoch = partition.LeaderEpoch;
        _leader = new SharePartitionLeader(_leaderEpoch);
        _settings = context.SettingsOf(key.GroupId, null);
        _timer = new DeadlineTimer(context.Time, _ => Review(hasTimerFired: true));
        partition.HighWatermarkMoved += OnReadable;
        partition.RemoteReadEnded += OnReadable;
        partition.RoleOrStartChanged += ReviewSoon;
    }

    public SharePartitionKey Key { get; }

    public Partition Partition { get; }

    public BatchExcerpts Excerpts { get; }

    /// <summary>Whether the leader epoch has ended, or the stored state was replaced. Sessions then attach anew.</summary>
    public bool IsStale => _isOutdated || !IsLeader;

    private bool IsLeader => Partition.Role is { IsLeader: true } role && role.LeaderEpoch == _leaderEpoch && !Partition.IsDeposed;

    private long ReadableEnd => _settings.IsReadCommitted
        ? Math.Min(Partition.Log.LastStableOffset, Partition.HighWatermark)
        : Partition.HighWatermark;

    /// <summary>The caller holds other locks, so the effects wait for the session's first plan.</summary>
    public bool TryAttach()
    {
        lock (_gate)
        {
            return _leader.TryAttach();
        }
    }

    public void OnMemberJoined() => Apply(static leader => leader.OnMemberJoined());

    public void Detach(LockHolder holder) => Apply(leader => leader.Detach(holder));

    public void Close(ApiError reason) => Apply(leader => leader.Close(reason));

    public void ReviewSoon() => _context.Threads.Post(() => Review(hasTimerFired: false));

    /// <summary>Returns what a fetch should read from the log.</summary>
    public ReadPlan Plan(Demand demand)
    {
        // An effect that ends at once, such as a load from a coordinator on this broker, changes the plan.
        for (bool isFirst = true; ; isFirst = false)
        {
            ReadPlan plan;
            LeaderEffects effects;
            lock (_gate)
            {
                var inputs = BeginStep();
                var delivery = _leader.Plan(demand.MaxRecords, demand.HasCompany);
                plan = new ReadPlan(_leader.Failure, delivery, inputs.ReadableEnd, _settings.IsReadCommitted, _leader.Version);
                effects = EndStep(inputs);
            }

            CarryOut(effects);
            if (effects.IsEmpty || !isFirst)
            {
                return plan;
            }
        }
    }

    /// <summary>
    /// Acquires records among the batches that were read for a plan; null if the session or this leader has ended. The
    /// caller must not wait for the disk, so the effects wait for <see cref="EndTurn"/>.
    /// </summary>
    public List<Delivery>? Acquire(
        ShareSession session, in ReadPlan plan, ReadOnlySpan<LogBatch> batches, Demand demand, out bool isLast)
    {
        isLast = false;
        long first = plan.Delivery!.Value.First;
        lock (_gate)
        {
            return session.IsClosed || IsStale
                ? null
                : _leader.Acquire(session.Holder, first, batches, demand, _context.Time.MonotonicMs, out isLast);
        }
    }

    /// <summary>Ends a fetch's turn, and its place in the queue if it has one.</summary>
    public void EndTurn(LinkedListNode<QueuedFetch>? place) =>
        CarryOut(Step(place, static (leader, place) => leader.EndTurn(place)));

    /// <summary>Completes when the acknowledgements are stored, or have been rolled back.</summary>
    public ValueTask<ApiError> AcknowledgeAsync(LockHolder holder, ReadOnlySpan<Acknowledgement> acknowledgements)
    {
        Task<ApiError>? written;
        ApiError refusal;
        LeaderEffects effects;
        lock (_gate)
        {
            var inputs = BeginStep();
            refusal = _leader.Acknowledge(holder, acknowledgements, out written);
            effects = EndStep(inputs);
        }

        CarryOut(effects);
        return written is null ? new ValueTask<ApiError>(refusal) : new ValueTask<ApiError>(written);
    }

    /// <inheritdoc cref="SharePartitionLeader.Enqueue"/>
    public LinkedListNode<QueuedFetch>? Enqueue(WaitingFetch wait, long seenVersion)
    {
        lock (_gate)
        {
            return _leader.Enqueue(wait, seenVersion, ReadableEnd);
        }
    }

    /// <inheritdoc cref="SharePartition.PutOffRetry"/>
    public bool PutOffRetry()
    {
        lock (_gate)
        {
            return _leader.PutOffRetry(ReadableEnd);
        }
    }

    public bool HasLocksOf(LockHolder holder)
    {
        lock (_gate)
        {
            return _leader.HasLocksOf(holder);
        }
    }

    /// <inheritdoc cref="SharePartitionLeader.FindFailing"/>
    public FoundJobs FindFailing((long First, long Last)[] chosen, bool givesUp)
    {
        FoundJobs found = default;
        Apply(leader => found = leader.FindFailing(chosen, givesUp));
        return found;
    }

    /// <summary>Returns null unless the state is loaded.</summary>
    public QueueStatus? Describe()
    {
        lock (_gate)
        {
            return _leader.Describe(Key, Partition.Id.Topic, _context.Time.MonotonicMs);
        }
    }

    private void Apply(Action<SharePartitionLeader> happen) => CarryOut(Step(happen));

    private LeaderEffects Step(Action<SharePartitionLeader> happen) => Step(happen, static (leader, happen) => happen(leader));

    private LeaderEffects Step<T>(T argument, Action<SharePartitionLeader, T> happen)
    {
        lock (_gate)
        {
            var inputs = BeginStep();
            happen(_leader, argument);
            return EndStep(inputs);
        }
    }

    private LeaderInputs BeginStep()
    {
        _settings = _context.SettingsOf(Key.GroupId, _settings);
        var settings = _waitingMemory.TryCover(_leader.WaitingRanges) ? _settings.Partition : _settings.PartitionWithoutRoom;
        var inputs = new LeaderInputs(_context.Time.MonotonicMs, IsLeader, Partition.Log.LogStartOffset, ReadableEnd, settings);
        _context.Metrics.OnExpired(_leader.Observe(inputs));
        return inputs;
    }

    private LeaderEffects EndStep(in LeaderInputs inputs)
    {
        var effects = _leader.TakeEffects();
        _isOutdated = _leader.IsOutdated;
        _timer.FireBy(_leader.DueMs, inputs.NowMs);
        return effects;
    }

    private void CarryOut(in LeaderEffects effects, bool offloadsWrite = false)
    {
        if (effects.Dropped is { } dropped)
        {
            dropped.ForEach(records => Report(records, isDeadLetter: false));
        }

        if (effects.Loads)
        {
            Start("loading share state", LoadAsync);
        }

        if (effects.Verifies)
        {
            Start("verifying share state", VerifyAsync);
        }

        if (effects.Write is { } write)
        {
            StartWrite(write, effects.Acknowledgements, offloadsWrite);
        }

        if (effects.DeadLetters is { } range)
        {
            StartDeadLetters(range);
        }

        effects.Woken?.Wake();
        if (effects.Closure is var (reason, fetches))
        {
            OnClosed(reason, fetches, effects.Acknowledgements);
        }
    }

    private void OnClosed(ApiError reason, List<WaitingFetch> fetches, List<TaskCompletionSource<ApiError>>? waiting)
    {
        _timer.Dispose();
        _memory.Dispose();
        _waitingMemory.Dispose();
        Excerpts.Close();
        Partition.HighWatermarkMoved -= OnReadable;
        Partition.RemoteReadEnded -= OnReadable;
        Partition.RoleOrStartChanged -= ReviewSoon;
        _onClosed(this);
        waiting?.ForEach(acknowledgement => acknowledgement.SetResult(reason));
        fetches.ForEach(static fetch => fetch.Wake());
    }

    private async Task LoadAsync()
    {
        var stored = await ShareStateLoading.LoadAsync(Key, Partition, _leaderEpoch, _context).ConfigureAwait(false);
        if (stored.Error != ErrorCode.None)
        {
            // Any client can name a group that has no state, again and again.
            bool warns = ShareErrors.IsTransient(stored.Error) && _context.LoadWarnings.TryPass();
            var level = warns ? LogLevel.Warning : LogLevel.Debug;
            _context.Logger.ShareStateNotLoaded(level, Key.GroupId, Partition.Id, stored.Error, stored.Message);
        }

        Apply(leader => leader.OnLoaded(stored));
    }

    private async Task VerifyAsync()
    {
        var stored = await _context.Store.ReadAsync(Key, _leaderEpoch).ConfigureAwait(false);
        Apply(leader => leader.OnVerified(stored));
    }

    private void StartWrite(ShareStateWrite write, List<TaskCompletionSource<ApiError>>? waiting, bool isOffloaded) =>
        Start("writing share state", () => WriteAsync(write, waiting, isOffloaded));

    private async Task WriteAsync(ShareStateWrite write, List<TaskCompletionSource<ApiError>>? waiting, bool isOffloaded)
    {
        var outcome = ShareErrors.Of(ErrorCode.UnknownServerError);
        try
        {
            if (isOffloaded)
            {
                await _context.Threads.Yield().ConfigureAwait(false);
            }

            var writing = _context.Store.WriteAsync(Key, write);
            bool endedAtOnce = writing.IsCompleted;
            var result = await writing.ConfigureAwait(false);
            outcome = ShareErrors.OfWrite(result);
            bool isFirstFailure = false;
            var effects = Step(leader =>
            {
                isFirstFailure = outcome.IsFailure && leader.WritesSucceed;
                _context.Metrics.OnExpired(leader.OnWritten(result));
            });
            if (isFirstFailure)
            {
                _context.Logger.ShareStateNotWritten(Key.GroupId, Partition.Id, result.Error, result.Message);
            }

            // The request that began this write must not carry out the next ones too.
            CarryOut(effects, offloadsWrite: endedAtOnce);
        }
        finally
        {
            waiting?.ForEach(acknowledgement => acknowledgement.SetResult(outcome));
        }
    }

    private void StartDeadLetters(RecordRange range) => Start("writing dead letters", () => WriteDeadLettersAsync(range));

    private async Task WriteDeadLettersAsync(RecordRange range)
    {
        // An attempt may end at once, and the next must not deepen the stack.
        await _context.Threads.Yield().ConfigureAwait(false);
        var reason = range.Reason == GiveUpReason.DeliveryLimit ? DeadLetterReason.DeliveryLimitReached : DeadLetterReason.Rejected;
        var letters = new DeadLetterRange(Key, range.First, range.Last, range.DeliveryCount, reason);
        var outcome = await _context.Calls.UntilStopping(_context.DeadLetters.WriteAsync(letters)).ConfigureAwait(false);
        long last = Math.Clamp(outcome.NextOffset - 1, range.First - 1, range.Last);
        GivenUp written = GivenUp.Of(range) with { Last = last - outcome.Dropped };
        Report(written, isDeadLetter: true);
        Report(written with { First = written.Last + 1, Last = last }, isDeadLetter: false);
        Apply(leader => leader.OnDeadLettersEnded(range.First, last, written.Count, outcome.Failure));
    }

    private void Report(GivenUp records, bool isDeadLetter) =>
        _context.GiveUps.Report(Key.GroupId, Partition.Id, records, isDeadLetter);

    private void Start(string name, Func<Task> call) => _context.Calls.Start(name, async () =>
    {
        try
        {
            await call().ConfigureAwait(false);
        }
        catch (Exception failure) when (!_context.Calls.IsStop(failure))
        {
            Fail(failure);
        }
    });

    /// <summary>Runs on the timer or the thread pool, where an exception would stop the process.</summary>
    private void Review(bool hasTimerFired)
    {
        try
        {
            Apply(leader =>
            {
                if (hasTimerFired)
                {
                    _timer.OnFired();
                }

                leader.OnReview();
            });
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
    }

    /// <summary>Does not observe first, because that may be what has failed.</summary>
    private void Fail(Exception failure)
    {
        _context.Logger.SharePartitionFailed(failure, Key.GroupId, Partition.Id);
        LeaderEffects effects;
        lock (_gate)
        {
            _leader.Close(ShareErrors.Of(ErrorCode.UnknownServerError));
            effects = _leader.TakeEffects();
        }

        CarryOut(effects);
    }

    private void OnReadable()
    {
        WaitingFetch? woken;
        lock (_gate)
        {
            woken = _leader.OnReadable(ReadableEnd);
        }

        woken?.Wake();
    }
}
