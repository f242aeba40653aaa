using Barnabas.Coordination.Catalog;
using Barnabas.Protocol.Errors;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Runtime;

/// <summary>
/// Runs one shard and its partition for as long as this broker leads it: loads the shard, passes it one event at a time, carries out its decisions
/// and fires its timers. The shard, its timers and all fields belong to whichever thread runs the mailbox, and before that to the loading thread. The
/// public methods are thread-safe.
/// </summary>
internal sealed class ShardLoop<TShard>
    where TShard : class, ICoordinatorShard
{
    /// <summary>The delay until a timer fires again after its handler has thrown.</summary>
    private const int TimerRetryMs = 1000;

    private readonly TShard _shard;
    private readonly ICoordinatorLog _log;
    private readonly CoordinatorRecordCodec _codec;
    private readonly CoordinatorRuntimeOptions _options;
    private readonly ILogger _logger;
    private readonly Func<ITopicCatalog> _latestTopics;
    private readonly Mailbox _mailbox;
    private readonly RecordAppender _appender;
    private readonly ShardClock _clock;
    private readonly ShardReplies _replies;
    private readonly EarlyRequests _early;
    private readonly CancellationTokenSource _ending = new();
    private readonly Completion _ended;
    private volatile ShardState _state = ShardState.Loading;
    private volatile int _epoch;
    private IDisposable? _commitWatch;
    private ITopicCatalog _topics;
    private bool _isUndoing;

    public ShardLoop(
        int epoch,
        TShard shard,
        ICoordinatorLog log,
        CoordinatorRecordCodec codec,
        CoordinatorRuntimeOptions options,
        TimeProvider time,
        ILogger logger,
        Func<ITopicCatalog> latestTopics)
    {
        _epoch = epoch;
        _shard = shard;
        _log = log;
        _codec = codec;
        _options = options;
        _ended = new(options.Answers);
        _logger = logger;
        _latestTopics = latestTopics;
        _topics = latestTopics();
        _mailbox = new(options.RunElsewhere, OnFailure);
        var writer = new CoordinatorBatchWriter(codec, options.Compression) { MaxUncompressedBytes = options.MaxUncompressedBytes };
        _appender = new(shard, log, writer, logger);
        _clock = new(time, () => _mailbox.Post(Tick));
        _replies = new(CommittedOffset, _clock, next => Run(next));
        _early = new(_clock, options.LoadWaitMs);
    }

    /// <summary>The leader epoch with which the shard appends.</summary>
    public int Epoch => _epoch;

    /// <summary>Only used to distinguish successive shards of a partition; its state belongs to the mailbox.</summary>
    public TShard Shard => _shard;

    public ShardState State => _state;

    /// <summary>Completes when all of the shard's work has finished.</summary>
    public Task Ended => _ended.Task;

    public void StartLoading() => _options.RunElsewhere(Load);

    /// <summary>Notes that the same broker continues to lead in a later epoch. The loaded state stays valid.</summary>
    public void RaiseEpoch(int epoch) => _epoch = epoch;

    public Task<CoordinatorAnswer<TResponse>> Ask<TResponse>(Action<TShard, Decision, PendingReply<TResponse>> request, bool awaitsLoad = false)
        where TResponse : class
    {
        var reply = new PendingReply<TResponse>(_options.Answers);
        if (awaitsLoad && _state == ShardState.Loading)
        {
            _mailbox.Offload(() => _early.Add(() => Handle(request, reply)));
        }
        else if (_state != ShardState.Active)
        {
            reply.Fail(Unavailable);
        }
        else if (_log.MayWaitForDisk)
        {
            _mailbox.Offload(() => Handle(request, reply));
        }
        else
        {
            _mailbox.Post(() => Handle(request, reply));
        }

        return reply.Answer;
    }

    public void ChangeTopics(CatalogChange change) => _mailbox.Offload(() =>
    {
        // What was already known when the shard started is not a change for it.
        if (_state == ShardState.Active && change.Catalog.Offset > _topics.Offset)
        {
            _topics = change.Catalog;
            Run(decision => _shard.OnCatalog(change, decision));
        }
    });

    /// <summary>Called when the partition has another leader or the broker stops. All waiting requests get an error.</summary>
    public void Close()
    {
        _ending.Cancel();
        _mailbox.Offload(End);
    }

    private ErrorCode Unavailable => _state == ShardState.Loading ? ErrorCode.CoordinatorLoadInProgress : ErrorCode.NotCoordinator;

    private void Load()
    {
        try
        {
            var loader = new ShardLoader(_shard, _log, _codec, _options.LoadBufferSize);
            loader.Load(_ending.Token);
            _mailbox.Post(() => Activate(loader));
        }
        catch (Exception failure)
        {
            _mailbox.Post(() =>
            {
                if (_state == ShardState.Loading)
                {
                    CoordinatorLog.LoadFailed(_logger, failure, _log.Name, _epoch);
                    _state = ShardState.Failed;
                }

                _early.OnLoadEnded();
                Dispose();
            });
        }
    }

    private void Activate(ShardLoader loader)
    {
        if (_state != ShardState.Loading)
        {
            _early.OnLoadEnded();
            Dispose();
            return;
        }

        var level = loader.Records > 0 ? LogLevel.Information : LogLevel.Debug;
        CoordinatorLog.Loaded(_logger, level, _log.Name, _epoch, loader.Records, loader.Bytes, _clock.ElapsedMs);
        if (loader.UnknownTypes.Count > 0)
        {
            CoordinatorLog.UnknownTypes(_logger, _log.Name, string.Join(", ", loader.UnknownTypes));
        }

        if (loader.Unreadable is var (count, offset, type))
        {
            CoordinatorLog.UnreadableValues(_logger, _log.Name, count, offset, type);
        }

        _options.Loaded?.Invoke(_clock.ElapsedMs);
        _appender.OnLoaded();
        _topics = _latestTopics();
        _commitWatch = _log.OnCommitted(OnCommitted);
        _state = ShardState.Active;
        if (!Run(_shard.OnLoaded))
        {
            // Without its timers the shard would serve requests, but never end a session or a transaction.
            CoordinatorLog.StartFailed(_logger, _log.Name, _epoch);
            GoOffline();
        }

        _early.OnLoadEnded();
    }

    private void Handle<TResponse>(Action<TShard, Decision, PendingReply<TResponse>> request, PendingReply<TResponse> reply)
        where TResponse : class
    {
        // Fire due timers first, so that this request does not see an expired session as alive.
        while (_state == ShardState.Active && _clock.TryTakeLate(out var late))
        {
            Fire(late);
        }

        if (_state != ShardState.Active)
        {
            reply.Fail(Unavailable);
        }
        else if (!Run(static (shard, decision, asked) => asked.request(shard, decision, asked.reply), (request, reply)))
        {
            reply.Fail(ErrorCode.UnknownServerError);
        }
        else if (!reply.IsAnswered)
        {
            _replies.Hold(reply);
            if (_state == ShardState.Failed)
            {
                _replies.FailHeld();
            }
        }
    }

    private bool Run(Action<Decision> @event) => Run(static (_, decision, run) => run(decision), @event);

    /// <summary>Handles one event. Returns false if the shard threw; none of the event is carried out then.</summary>
    private bool Run<TState>(Action<TShard, Decision, TState> @event, TState state)
    {
        if (_state is not (ShardState.Active or ShardState.Closed))
        {
            return true;
        }

        var decision = new Decision(_clock.NowMs, _topics)
        {
            ElapsedMs = _clock.ElapsedMs,
            EarlierTimers = _clock.Timers,
            LatestCommitMs = _replies.LatestCommitMs,
            MaxBatchBytes = _log.MaxBatchBytes,
        };
        try
        {
            @event(_shard, decision, state);
        }
        catch (Exception failure)
        {
            CoordinatorLog.EventFailed(_logger, failure, _log.Name);
            Undo(decision);
            return false;
        }

        CarryOut(decision);
        return true;
    }

    /// <summary>Treats a decision that an exception cut short like a failed append, so that the shard rolls back its unrecorded state.</summary>
    private void Undo(Decision decision)
    {
        // A continuation that registers itself again and then throws would recurse forever.
        if (_isUndoing)
        {
            _replies.Refuse(decision, ErrorCode.UnknownServerError);
            return;
        }

        _isUndoing = true;
        _replies.Fail(decision, ErrorCode.UnknownServerError);
        _isUndoing = false;
    }

    private void CarryOut(Decision decision)
    {
        if (decision.RecordCount > 0)
        {
            var (error, baseOffset) = _state == ShardState.Closed ? (ErrorCode.NotCoordinator, -1) : _appender.Append(decision, _epoch);
            if (error != ErrorCode.None)
            {
                _replies.Fail(decision, error);
                return;
            }

            if (!TryReplay(decision, baseOffset))
            {
                return;
            }
        }

        if (_state == ShardState.Closed)
        {
            _replies.Give(decision);
            return;
        }

        _clock.Set(decision);
        StartBackground(decision);
        _replies.AwaitCommit(decision, _appender.EndOffset, _clock.ElapsedMs + _options.CommitTimeoutMs);
        _clock.Arm(_replies.EarliestDeadlineMs);
    }

    private bool TryReplay(Decision decision, long baseOffset)
    {
        for (int i = 0; i < decision.RecordCount; i++)
        {
            try
            {
                Replay(decision, i, baseOffset);
            }
            catch (Exception failure)
            {
                CoordinatorLog.ReplayFailed(_logger, failure, _log.Name, baseOffset + i);
                _replies.Refuse(decision, ErrorCode.UnknownServerError);
                GoOffline();
                return false;
            }
        }

        return true;
    }

    private void Replay(Decision decision, int index, long baseOffset)
    {
        if (decision.Outcome is { } outcome)
        {
            _shard.ReplayTransactionEnd(outcome.Producer.Id, outcome.Producer.Epoch, outcome.IsCommit);
        }
        else
        {
            var producer = decision.Producer ?? new(-1, -1);
            _shard.Replay(decision.Records[index], baseOffset + index, producer.Id, producer.Epoch);
        }
    }

    private void OnFailure(Exception reason)
    {
        CoordinatorLog.LoopFailed(_logger, reason, _log.Name);
        GoOffline();
    }

    /// <summary>
    /// Takes the shard offline, because a half-applied decision is not a valid state. Every request gets an error until another leader epoch loads the
    /// partition again.
    /// </summary>
    private void GoOffline()
    {
        _state = ShardState.Failed;
        _replies.Abandon();
        _early.OnLoadEnded();
        Dispose();
    }

    private void StartBackground(Decision decision)
    {
        foreach (var work in decision.Background)
        {
            _options.RunElsewhere(() =>
            {
                Action<Decision> next;
                try
                {
                    next = work.Run();
                }
                catch (Exception failure)
                {
                    CoordinatorLog.BackgroundFailed(_logger, failure, _log.Name);
                    next = work.Failed;
                }

                _mailbox.Post(() => RunIfActive(next));
            });
        }

        for (int i = 0; i < decision.Awaited?.Count; i++)
        {
            _ = AwaitAsync(decision.Awaited[i]);
        }
    }

    private async Task AwaitAsync(AwaitedWork work)
    {
        Action<Decision> next;
        try
        {
            next = await work.Start().ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            CoordinatorLog.BackgroundFailed(_logger, failure, _log.Name);
            next = work.Failed;
        }

        _mailbox.Offload(() => RunIfActive(next));
    }

    private void RunIfActive(Action<Decision> next)
    {
        if (_state == ShardState.Active)
        {
            Run(next);
        }
    }

    /// <summary>Called when the log's high watermark has moved, on any thread.</summary>
    private void OnCommitted()
    {
        if (_replies.AwaitsCommit)
        {
            _mailbox.Post(_replies.SendCommitted);
        }
    }

    /// <summary>Once the partition is lost, its high watermark is that of another leader's records, and says nothing about those of this shard.</summary>
    private long CommittedOffset()
    {
        long committed = _log.CommittedOffset;
        return _ending.IsCancellationRequested ? -1 : committed;
    }

    /// <summary>A periodic timer is set again by its handler, so an exception there would otherwise stop it permanently.</summary>
    private void Fire(TimerKey due)
    {
        if (!Run(decision => _shard.OnTimer(due, decision)))
        {
            Run(decision => decision.SetTimer(due, TimerRetryMs));
        }
    }

    private void Tick()
    {
        _clock.OnWoken();
        long now = _clock.ElapsedMs;
        _early.OnTick(now);
        while (_state == ShardState.Active && _clock.TryTake(now, out var due))
        {
            Fire(due);
        }

        if (_state == ShardState.Active)
        {
            _replies.FailOverdue(now);
            _clock.Arm(_replies.EarliestDeadlineMs);
        }
    }

    private void End()
    {
        var before = _state;
        _state = ShardState.Closed;
        if (before == ShardState.Active)
        {
            _replies.FailUncommitted();
            Run(_shard.OnUnloaded);
            _replies.FailHeld();
            CoordinatorLog.Unloaded(_logger, _log.Name, _epoch);
        }

        _early.OnLoadEnded();
        if (before != ShardState.Loading)
        {
            Dispose();
        }
    }

    /// <summary>May be called twice. While the loading thread owns the shard, only that thread gets here.</summary>
    private void Dispose()
    {
        _commitWatch?.Dispose();
        _clock.Dispose();
        _appender.Dispose();
        _ended.Complete();
    }
}
