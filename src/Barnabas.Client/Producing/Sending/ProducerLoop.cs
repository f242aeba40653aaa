using System.Collections.Concurrent;
using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing.Accumulating;
using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Producing.Sending;

/// <summary>
/// The producer's single loop. It owns the sender's machine, carries out its decisions, and reports the results back to it. Callbacks run here. Other threads
/// post events and wake the loop. New records and timeouts are handled on a dedicated thread, and each response on the thread that received it.
/// </summary>
internal sealed class ProducerLoop : IDisposable
{
    private readonly ClusterClient _cluster;
    private readonly RecordAccumulator _accumulator;
    private readonly SenderMachine _machine;
    private readonly DeliveryReporter _reporter;
    private readonly ProducerMetrics _metrics;
    private readonly LoopSignal _wakeup;
    private readonly Func<long> _nowMs;
    private readonly ILogger _logger;
    private readonly SenderActions _actions = new();
    private readonly ConcurrentQueue<LoopEvent> _events = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly ProducerRequests _requests;
    private readonly List<TaskCompletionSource> _idleWaits = [];
    private readonly Lock _unsentGate = new();
    private bool _hasStopped;
    private bool _isRefreshing;
    private volatile bool _isClosing;
    private volatile bool _hasSent;
    private volatile bool _hasFailed;
    private volatile KafkaException? _abortion;

    public ProducerLoop(
        ClusterClient cluster, RecordAccumulator accumulator, SenderMachine machine, DeliveryReporter reporter, ProducerMetrics metrics, LoopSignal wakeup, Func<long> nowMs, ILogger logger)
    {
        _cluster = cluster;
        _accumulator = accumulator;
        _machine = machine;
        _reporter = reporter;
        _metrics = metrics;
        _wakeup = wakeup;
        _nowMs = nowMs;
        _logger = logger;
        _requests = new(cluster, happened => Post(happened), OnOutcome, logger, _stopping.Token);
        Ended = OwnContext.Run(RunAsync);
    }

    /// <summary>Completes when nothing is left to do after <see cref="Close"/> or <see cref="Abort"/>.</summary>
    public Task Ended { get; }

    /// <summary>
    /// Requests that partitions be added to the transaction at its coordinator. <see cref="OnAnnounced"/> or <see cref="DiscardAsync"/> follows.
    /// </summary>
    public Action<IReadOnlyList<TopicPartition>>? Announce { get; set; }

    /// <summary>Called on the loop when a batch has failed.</summary>
    public Action<KafkaException>? BatchFailed { get; set; }

    /// <summary>Whether records of the current transaction were sent, with whatever outcome.</summary>
    public bool HasSent => _hasSent;

    /// <summary>Whether an exception has ended the loop, so that the producer sends nothing any more.</summary>
    public bool HasFailed => _hasFailed;

    /// <summary>
    /// Continues with the id and epoch of the next transaction. Completes when the loop has them: a record appended earlier could be sent as part of the last
    /// transaction.
    /// </summary>
    public Task OnTransactionReadyAsync(ProducerIdentity identity, bool announces) =>
        PostAsync(new(LoopEventKind.TransactionReady) { Identity = identity, Announces = announces });

    public void OnAnnounced(IReadOnlyList<TopicPartition> partitions) => Post(new(LoopEventKind.Announced) { Partitions = partitions });

    /// <summary>Fails all records that are not delivered yet. Completes when no request with records is in flight any more.</summary>
    public Task DiscardAsync(KafkaException reason) => PostAsync(new(LoopEventKind.Discard) { Error = reason });

    /// <summary>Reports a record that never reached the buffer: on the loop, like all callbacks, unless the loop has stopped.</summary>
    public void ReportUnsent(UnsentRecord record)
    {
        lock (_unsentGate)
        {
            if (!_hasStopped)
            {
                Post(new(LoopEventKind.Unsent) { Unsent = record });
                return;
            }
        }

        _reporter.Report(record, _nowMs());
    }

    public Task FlushAsync()
    {
        var flush = new FlushRequest();
        Post(new(LoopEventKind.Flush) { Flush = flush });
        return flush.Done;
    }

    /// <summary>Sends the remaining records without lingering, and stops the loop.</summary>
    public void Close()
    {
        _isClosing = true;
        _wakeup.Signal();
    }

    /// <summary>Fails the remaining records, and stops the loop.</summary>
    public void Abort(KafkaException reason)
    {
        _abortion = reason;
        Close();
    }

    public void Dispose()
    {
        _stopping.Dispose();
        _wakeup.Dispose();
    }

    private async Task RunAsync()
    {
        try
        {
            while (!Step())
            {
                await _wakeup.WaitAsync(_actions.WakeAtMs == long.MaxValue ? long.MaxValue : _actions.WakeAtMs - _nowMs()).ConfigureAwait(false);
            }
        }
        catch (Exception e)
        {
            // This is a bug in the producer. Fail everything, so that no sender waits forever.
            _hasFailed = true;
            ProducerLog.LoopFailed(_logger, e);
            AbortAll(new KafkaException(ErrorCode.UnknownServerError, "The producer failed: " + e.Message, e));
        }

        lock (_unsentGate)
        {
            _hasStopped = true;
        }

        // Fail the records that were appended after the last step, by sends that began before the loop stopped.
        _actions.Clear();
        AbortAll(RecordAccumulator.Closed());
        await _stopping.CancelAsync().ConfigureAwait(false);
        // Code that awaits the loop's completion must not continue on a thread that receives responses.
        await Task.Yield();
    }

    /// <summary>Runs one round; returns true if it was the last.</summary>
    private bool Step()
    {
        _actions.Clear();
        while (_events.TryDequeue(out LoopEvent happened))
        {
            Handle(happened);
        }

        if (_abortion is { } reason)
        {
            AbortAll(reason);
            return true;
        }

        _machine.IsClosing = _isClosing;
        _machine.LastMetadataError = _cluster.LastMetadataError;
        _machine.Poll(_nowMs(), _cluster.View, _actions);
        CarryOut();
        if (_idleWaits.Count > 0 && _machine.IsIdle)
        {
            _idleWaits.ForEach(static idle => idle.TrySetResult());
            _idleWaits.Clear();
        }

        return _isClosing && _machine.IsIdle && _events.IsEmpty;
    }

    private void Handle(in LoopEvent happened)
    {
        switch (happened.Kind)
        {
            case LoopEventKind.Produced:
                _requests.Learn(happened.Call!, happened.Outcome);
                long nowMs = _nowMs();
                _metrics.Pushed.OnOutcome(happened.Call!, happened.Outcome, nowMs);
                _machine.OnOutcome(happened.Call!, happened.Outcome, nowMs, _actions);
                if (_actions.RefreshMetadata)
                {
                    _cluster.Suspect(happened.Call!.Broker);
                }

                break;
            case LoopEventKind.Connected:
                _machine.OnConnected(happened.Broker);
                break;
            case LoopEventKind.ConnectFailed:
                _actions.RefreshMetadata = true;
                _machine.OnConnectFailed(happened.Broker, _nowMs());
                FailIfRefused(happened.Broker, happened.Error);
                break;
            case LoopEventKind.GotProducerId:
                ProducerLog.GotProducerId(_logger, happened.Identity.Id, happened.Identity.Epoch);
                _machine.OnProducerId(happened.Identity);
                break;
            case LoopEventKind.NoProducerId:
                // A cluster that cannot be reached has been reported already. A new broker of Apache Kafka is always still loading.
                if (_cluster.LastMetadataError is null && happened.Error!.Code != ErrorCode.CoordinatorLoadInProgress)
                {
                    ProducerLog.NoProducerId(_logger, happened.Error.Code, happened.Error.Message);
                }

                _machine.OnProducerIdFailed(happened.Error!, _nowMs(), _actions);
                break;
            case LoopEventKind.RefreshedMetadata:
                _isRefreshing = false;
                FailIfRefused(-1, happened.Error);
                break;
            case LoopEventKind.Unsent:
                _reporter.Report(happened.Unsent!, _nowMs());
                break;
            case LoopEventKind.Flush:
                _machine.Flush(happened.Flush!);
                break;
            case LoopEventKind.TransactionReady:
                _hasSent = false;
                _machine.OnTransactionReady(happened.Identity, happened.Announces);
                happened.Done!.SetResult();
                break;
            case LoopEventKind.Announced:
                _machine.OnAnnounced(happened.Partitions!);
                break;
            case LoopEventKind.Discard:
                _machine.Abort(happened.Error!, _actions);
                _idleWaits.Add(happened.Done!);
                break;
        }
    }

    private void FailIfRefused(int broker, KafkaException? error)
    {
        if (error is KafkaAuthenticationException)
        {
            _machine.OnRefused(broker, error, _actions);
        }
    }

    private void CarryOut()
    {
        foreach (int broker in _actions.Connect)
        {
            _ = _requests.ConnectAsync(broker);
        }

        _actions.Suspected.ForEach(_cluster.MarkSilent);
        _actions.Abandoned.ForEach(_cluster.Abandon);
        _hasSent |= _actions.Calls.Count > 0;
        foreach (ProduceCall call in _actions.Calls)
        {
            _requests.Send(call);
        }

        if (_actions.RequestProducerId)
        {
            _ = _requests.RequestProducerIdAsync();
        }

        if (_actions.Announce.Count > 0)
        {
            Announce!([.. _actions.Announce]);
        }

        if (_actions.RefreshMetadata && !_isRefreshing)
        {
            _isRefreshing = true;
            _ = _requests.RefreshMetadataAsync([.. _actions.LeaderlessTopics]);
        }

        Report();
    }

    private void Report()
    {
        _metrics.OnRound(_actions);
        long freed = 0;
        foreach (CompletedBatch ended in _actions.Ended)
        {
            if (ended.Error is { } failure)
            {
                BatchFailed?.Invoke(failure);
            }

            _reporter.Report(ended);
            foreach (FlushRequest flush in ended.Batch.Flushes ?? [])
            {
                flush.OnEnded();
            }

            ended.Batch.Flushes = null;
            freed += ended.IsReleased ? _accumulator.Return(ended.Batch) : 0;
        }

        foreach (ProducerBatch batch in _actions.Released)
        {
            freed += _accumulator.Return(batch);
        }

        if (freed > 0)
        {
            _accumulator.Memory.Release(freed);
        }
    }

    private void AbortAll(KafkaException reason)
    {
        _accumulator.Close();
        foreach (TopicQueues topic in _accumulator.Topics)
        {
            foreach (PartitionQueue queue in topic.Partitions)
            {
                queue.Close();
            }
        }

        _machine.Abort(reason, _actions);
        Report();
        while (_events.TryDequeue(out LoopEvent happened))
        {
            if (happened.Unsent is { } unsent)
            {
                _reporter.Report(unsent, _nowMs());
            }

            happened.Flush?.CompleteIfEmpty();
            happened.Done?.TrySetResult();
        }

        _idleWaits.ForEach(static idle => idle.TrySetResult());
    }

    /// <summary>
    /// Continues the loop on the thread that received the response. A failure only wakes the loop, because it may be detected on any thread and under any lock.
    /// </summary>
    private void OnOutcome(ProduceCall call, ProduceOutcome outcome)
    {
        _events.Enqueue(new(LoopEventKind.Produced) { Call = call, Outcome = outcome });
        if (outcome.Error is null)
        {
            _wakeup.SignalHere();
        }
        else
        {
            _wakeup.Signal();
        }
    }

    private void Post(in LoopEvent happened)
    {
        _events.Enqueue(happened);
        _wakeup.Signal();
    }

    /// <summary>Completes when the event is done, or the loop has stopped and will never handle it.</summary>
    private Task<Task> PostAsync(in LoopEvent happened)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(happened with { Done = done });
        return Task.WhenAny(done.Task, Ended);
    }
}
