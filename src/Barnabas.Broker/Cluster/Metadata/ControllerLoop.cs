using System.Threading.Channels;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Publishing;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;
using Barnabas.Network.Brokers;
using Barnabas.Raft;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Metadata;

/// <summary>
/// The controller loop of a node: one thread for the <see cref="MetadataFollower"/> and, while this node leads the quorum, for its
/// <see cref="ControllerTerm"/>. The quorum runs beside it, on a <see cref="QuorumLoop"/>. Decisions that are waiting together share one flush.
/// <see cref="Image"/>, <see cref="SubmitAsync"/>, <see cref="Post"/> and <see cref="Completion"/> are thread-safe; everything else belongs to the loop.
/// </summary>
internal sealed class ControllerLoop : IDecisionLoop, IQuorumListener, IAsyncDisposable
{
    /// <summary>So many records are flushed without waiting for the decisions that are queued.</summary>
    private const int MaxUnflushedRecords = 1000;

    private readonly ControllerLoopOptions _options;
    private readonly QuorumLoop _quorum;
    private readonly Controller _controller;
    private readonly MetadataFollower _metadata;
    private readonly Resignation _resignation;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Completion _started;
    private readonly Completion _completion;

    // Callers only wake the loop, so there is no need to do that on another thread.
    private readonly Channel<Work> _work = Channel.CreateUnbounded<Work>(new UnboundedChannelOptions { SingleReader = true, AllowSynchronousContinuations = true });
    private Task _loop = Task.CompletedTask;
    private ITimer? _timer;

    /// <summary>Null unless this node is the active controller.</summary>
    private ControllerTerm? _term;
    private long _committedOffset;
    private long _appliedEnd;
    private bool _isFlushQueued;
    private bool _areDutiesQueued;

    /// <summary>The last other node that was the active controller.</summary>
    private int _predecessor = -1;

    public ControllerLoop(ControllerLoopOptions options, IQuorum quorum, Controller controller, TimeProvider time, ILogger<ControllerLoop> logger)
    {
        _options = options;
        _started = new(options.Threads);
        _completion = new(options.Threads);
        _controller = controller;
        _resignation = new Resignation(controller.Options.NodeId, controller.Options.IsCombined);
        _time = time;
        _logger = new GatedLogger(logger, options.QuorumGate);
        _quorum = new QuorumLoop(quorum, options.QuorumGate, options.Threads, time)
        {
            WakeListener = () => Post(static () => { }),
            OnFlushed = _resignation.OnFlushed,
        };
        _metadata = new MetadataFollower(options, _quorum, Post, time, _logger) { EndBeforeStart = quorum.NextOffset };
    }

    /// <summary>The latest committed and published metadata.</summary>
    public MetadataImage Image => _metadata.Image;

    /// <inheritdoc cref="MetadataFollower.TopicsBeforeStart"/>
    internal TopicsImage TopicsBeforeStart => _metadata.TopicsBeforeStart;

    public QuorumDescription Quorum => _quorum.Describe();

    /// <summary>The <see cref="Image"/> reflects everything below this offset. Unlike its provenance, this counts control records too.</summary>
    internal long AppliedEnd => Volatile.Read(ref _appliedEnd);

    /// <summary>
    /// Completes when the loop stops: normally after disposal, or with an exception if the metadata log failed. In that case the node must stop.
    /// </summary>
    public Task Completion => _completion.Task;

    /// <summary>Adds a subscriber, which must not wait for a disk. Call it only before the start.</summary>
    public void Subscribe(IMetadataPublisher publisher) => _metadata.Subscribe(publisher);

    /// <summary>Loads the metadata and publishes the first image. When this returns, the node is the active controller, or follows it.</summary>
    /// <exception cref="RaftStorageException">The metadata log cannot be used.</exception>
    public async Task StartAsync()
    {
        _loop = _options.Threads.Run("controller", Run());
        await _started.Task.ConfigureAwait(false);
        var interval = TimeSpan.FromMilliseconds(_options.TickIntervalMs);
        _timer = _time.CreateTimer(
            _ =>
            {
                long due = _time.GetTimestamp();
                Post(() => Tick(due));
            },
            null,
            interval,
            interval);
    }

    /// <summary>Submits a decision to the controller. The task completes when the decision is committed and published.</summary>
    /// <exception cref="RaftStorageException">The records could not be written, and nothing has changed; or this node is not the active controller.</exception>
    public Task<TReply> SubmitAsync<TReply>(Func<Controller, ControllerContext, ControllerResult<TReply>> decide)
    {
        var work = new ControllerWork<TReply>(decide, _options.Threads);
        if (!_work.Writer.TryWrite(new Work(_time.MonotonicMs, work, null)))
        {
            work.Fail(Stopped());
        }

        return work.Reply;
    }

    /// <summary>Runs an action on the loop, unless the loop has stopped.</summary>
    internal void Post(Action action) => _work.Writer.TryWrite(new Work(_time.MonotonicMs, null, action));

    /// <inheritdoc cref="QuorumLoop.Post"/>
    internal void PostToQuorum(Action action) => _quorum.Post(action);

    /// <summary>Publishes unchanged partitions again, for subscribers that could not apply them the first time.</summary>
    /// <exception cref="RaftStorageException">The controller has stopped.</exception>
    public Task PublishAgainAsync(IReadOnlyCollection<(Guid TopicId, int Partition)> partitions)
    {
        var published = new Completion(_options.Threads);
        return _work.Writer.TryWrite(new Work(_time.MonotonicMs, null, Publish, published)) ? published.Task : Task.FromException(Stopped());

        void Publish()
        {
            try
            {
                _metadata.PublishAgain(partitions);
            }
            finally
            {
                // A failure ends the loop, which reports it.
                published.Complete();
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        _work.Writer.TryComplete();
        await _loop.ConfigureAwait(false);
        if (_timer is not null)
        {
            await _timer.DisposeAsync().ConfigureAwait(false);
        }

        await _metadata.Snapshots.ConfigureAwait(false);
        _quorum.Dispose();
    }

    void IQuorumListener.OnSnapshot(Snapshot snapshot) => _metadata.Load(snapshot);

    void IQuorumListener.OnCommitted(QuorumBatch batch) => _metadata.Replay(batch);

    void IQuorumListener.OnHighWatermark(long offset)
    {
        _committedOffset = offset;
        _term?.Complete(offset);
        Volatile.Write(ref _appliedEnd, offset);
        if (_term is null && _quorum.Leader.LeaderId >= 0)
        {
            StartPublishing();
            _started.Complete();
        }
    }

    void IQuorumListener.OnLeaderChange(LeaderAndEpoch leader)
    {
        ControllerTerm? ended = _term;
        _term = null;
        ended?.End(new RaftStorageException($"Node {_controller.Options.NodeId} is no longer the active controller, so the outcome is unknown."));
        _term = leader.IsLeader(_controller.Options.NodeId) ? new ControllerTerm(_quorum, _controller, _metadata, _options.Threads, _time, _logger) : null;
        if (_term is { } term)
        {
            _resignation.BeginTerm();

            // A listener may not append, but the loop may as soon as the quorum is done.
            Post(() => Activate(term));
        }
        else if (leader.LeaderId >= 0)
        {
            _predecessor = leader.LeaderId;
        }
    }

    private static RaftStorageException Stopped() => new("The controller has stopped.");

    private IEnumerable<Task> Run()
    {
        bool isSound = Succeeds(() => _quorum.Start(this));
        while (isSound)
        {
            Task<bool> more = _work.Reader.WaitToReadAsync().AsTask();
            yield return more;
            if (!more.Result)
            {
                break;
            }

            isSound = Succeeds(DoNext);
        }

        yield return _quorum.StopAsync();
        if (isSound)
        {
            Succeeds(End);
        }
    }

    /// <summary>Runs one step of the loop. Returns false if it failed, which also fails the loop.</summary>
    private bool Succeeds(Action part)
    {
        try
        {
            part();
            return true;
        }
        catch (Exception refusal) when (refusal is BrokerStartException or RaftStorageException { MayStartAgain: true })
        {
            // The node reports a refusal in its own words, without a stack trace.
            Fail(refusal);
            return false;
        }
        catch (Exception e)
        {
            ControllerLog.LoopFailed(_logger, e);
            Fail(e);
            return false;
        }
    }

    private void DoNext()
    {
        // First, so that no reply to a committed decision waits for the decisions that are queued.
        _quorum.DeliverNews();
        if (_work.Reader.TryRead(out Work work))
        {
            _controller.OnHeardUntil(work.QueuedMs);
            Do(work);
        }

        FlushSoon();
        _term?.Complete(_committedOffset);
        if (_metadata.IsSnapshotDue)
        {
            // The quorum may be replacing the log, and a snapshot of the old image must not be written beside the new log.
            _quorum.AwaitStep();
            _quorum.DeliverNews();
            _metadata.SnapshotIfDue();
        }
    }

    private void FlushSoon()
    {
        if (_quorum.UnflushedRecords >= MaxUnflushedRecords)
        {
            _quorum.Flush();
        }
        else if (_quorum.UnflushedRecords > 0 && !_isFlushQueued)
        {
            _isFlushQueued = true;
            Post(() =>
            {
                _isFlushQueued = false;
                _quorum.Flush();
            });
        }
    }

    private void End()
    {
        _quorum.DeliverNews();
        _term?.End(Stopped());
        _started.Fail(Stopped());
        _completion.Complete();
    }

    private void Do(Work work)
    {
        if (work.Decision is not null && _term is { IsActive: false } fresh)
        {
            // A decision may have been queued before the activation, which writes the bootstrap records only to an empty log.
            Activate(fresh);
        }

        if (work.Decision is not { } decision)
        {
            work.Action!();
        }
        else if (_term is { } term)
        {
            term.Decide(decision);
        }
        else
        {
            decision.Fail(new RaftStorageException($"Node {_controller.Options.NodeId} is not the active controller; node {_quorum.Leader.LeaderId} is."));
        }
    }

    /// <summary>
    /// If records cannot be written or replayed, there is no valid state to continue from. Every request fails, and <see cref="Completion"/> reports the error.
    /// </summary>
    private void Fail(Exception exception)
    {
        _quorum.Halt();
        _started.Fail(exception);
        _work.Writer.TryComplete();
        _term?.End(exception);
        while (_work.Reader.TryRead(out Work work))
        {
            work.Decision?.Fail(exception);
            work.Waiter?.Fail(exception);
        }

        _completion.Fail(exception);
    }

    private void Activate(ControllerTerm term)
    {
        if (term != _term || term.IsActive)
        {
            return;
        }

        if (_options.WhyNotActive?.Invoke(_controller.Image) is { } refusal)
        {
            throw new BrokerStartException(refusal);
        }

        term.IsActive = true;
        term.Decide(new LoopDecision((controller, context) => controller.Activate(_options.Bootstrap, context).Records, StartPublishing, FailStart));
        _controller.Succeed(_predecessor);
        term.Decide(new LoopDecision(
            (controller, _) => _options.Registration is { } registration ? controller.RegisterController(registration).Records : [],
            () => _started.Complete(),
            FailStart));
    }

    /// <summary>Called once the metadata is loaded and this node is the active controller or follows it.</summary>
    private void StartPublishing()
    {
        if (!_metadata.IsPublishing)
        {
            _metadata.StartPublishing();
        }

        if (_term is not null)
        {
            MetadataImage image = Image;
            ControllerLog.Active(
                _logger,
                _controller.Options.NodeId,
                _quorum.Leader.Epoch,
                image.Provenance.LastOffset,
                image.Features.MetadataVersion.Name,
                image.Topics.ById.Count);
        }
    }

    /// <summary>
    /// Called when the first decision of a term fails. If that is because the term has ended, startup continues as a follower of another controller.
    /// </summary>
    private void FailStart(Exception exception)
    {
        if (_term is not null)
        {
            _started.Fail(exception);
        }
    }

    private void Tick(long due)
    {
        _quorum.Clean();
        if (_areDutiesQueued)
        {
            return;
        }

        // Before the review, and not in a tick that has waited behind another, so that the elections of the last review are committed.
        if (_time.GetElapsedTime(due).TotalMilliseconds < _options.TickIntervalMs)
        {
            ResignIfSick();
        }

        DoDuties();
    }

    /// <summary>Makes the decisions that nobody asks for. If there are more, the requests that have arrived meanwhile come first.</summary>
    private void DoDuties()
    {
        _areDutiesQueued = HasMoreAfter(static (controller, context) => controller.FenceStaleBroker(context))
            || HasMoreAfter(static (controller, context) => controller.Sickness.Review(controller.Image, context))
            || HasMoreAfter(static (controller, context) => controller.ElectLeadersWhenDue(context))
            || HasMoreAfter(static (controller, context) => controller.RemoveExpiredTokensWhenDue(context))
            || HasMoreAfter(static (controller, context) => controller.EndExemptions(context))
            || HasMoreAfter((controller, _) => controller.RemoveStoredMinimumWhenDue(() => Quorum.Voters.Select(static voter => voter.NodeId)))
            || HasMoreAfter(static (controller, _) => controller.Migration.FinalizeWhenDue(controller.Image));
        if (_areDutiesQueued)
        {
            Post(DoDuties);
        }
        else
        {
            TickAtEndOfSession();
        }
    }

    private void ResignIfSick()
    {
        if (_term is { IsActive: true } && _options.Resign is { } resign && _controller.Options.BypassesSickBrokers()
            && _resignation.TakeReason([.. _controller.Sickness.Sick], Quorum, _time.MonotonicMs, _time.GetUtcNow().ToUnixTimeMilliseconds()) is { } reason)
        {
            ControllerLog.Election(_logger, LogLevel.Warning, $"Node {_controller.Options.NodeId} resigns as the active controller: {reason}");
            resign();
        }
    }

    /// <summary>The clients of an unresponsive broker wait until it is fenced, so fencing must not wait for the next regular tick.</summary>
    private void TickAtEndOfSession()
    {
        long now = _time.MonotonicMs;
        if (_term is not null && _controller.NextSessionEndMs(now) - now is { } left && left < _options.TickIntervalMs)
        {
            _timer?.Change(TimeSpan.FromMilliseconds(Math.Max(left, 0)), TimeSpan.FromMilliseconds(_options.TickIntervalMs));
        }
    }

    /// <summary>Makes a decision. Returns true if its records were appended, and its reply asks for another.</summary>
    private bool HasMoreAfter(Func<Controller, ControllerContext, ControllerResult<bool>> decide)
    {
        bool hasMore = false;
        var work = new ControllerWork<bool>(
            (controller, context) =>
            {
                ControllerResult<bool> result = decide(controller, context);
                hasMore = result.Reply;
                return result;
            },
            _options.Threads);
        return _term is { IsActive: true } term && term.Decide(work) && hasMore;
    }

    /// <summary>A decision for the active controller, or something else to do on the loop.</summary>
    private readonly record struct Work(long QueuedMs, ControllerWork? Decision, Action? Action, Completion? Waiter = null);
}
