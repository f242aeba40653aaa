using System.Diagnostics;
using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Sharing.Sessions;

/// <summary>
/// Drives a <see cref="ShareMachine"/>: sends its requests, wakes it when something is due, and guards it with one lock. No code of the application runs under
/// that lock, apart from loggers and metric listeners. Starts with the first subscription. Thread-safe.
/// </summary>
internal sealed class ShareLoop : BackgroundLoop
{
    private readonly ShareContext _context;
    private readonly ClusterClient _cluster;
    private readonly ShareMachine _machine;
    private readonly TopicErrors _topicErrors;
    private readonly Lock _gate = new();

    /// <summary>Why the loop has stopped; null while it runs.</summary>
    private KafkaException? _end;

    public ShareLoop(ShareContext context, ClusterClient cluster)
        : base(context.Options.Time)
    {
        (_context, _cluster) = (context, cluster);
        _machine = new(context);
        _topicErrors = new(cluster, () => _machine.Subscription, static () => [], context.Logger);
    }

    /// <summary>Raised without the lock when an inactive consumer reads again.</summary>
    public event Action? Activated;

    /// <summary>Raised without the lock for the offsets of a corrupt batch, which the consumer rejects.</summary>
    public event Action<TopicPartition, AcknowledgedRange>? Rejected;

    /// <inheritdoc cref="ShareMachine.FindStall"/>
    public string? Stall => Read(() => _machine.FindStall(Now));

    public void Subscribe(IReadOnlySet<string> topics) => Change(() =>
    {
        _machine.Subscribe(topics);
        _machine.Activate(Now);
        Start(_cluster);
    });

    public void Assign(IReadOnlyList<PartitionId> assignment) => Change(() => _machine.Assign(assignment));

    /// <inheritdoc cref="ShareMachine.CheckActivity"/>
    public bool CheckActivity() => Read(() => _machine.CheckActivity(Now));

    /// <summary>Makes a reader throw.</summary>
    public void Report(KafkaException failure) => Change(() => _machine.Queue.Fail(failure));

    /// <summary>Tells the brokers whether the application waits for the end of an outage.</summary>
    public void SetPaused(bool isPaused) => Change(() => _machine.IsPaused = isPaused);

    public bool KnowsPauses(RecordLock held) => Read(() => held.Partition.Session.KnowsPauses);

    public (int Broker, object Session) OriginOf(RecordLock held) => Read(() => (held.Partition.Session.Broker, held.Partition.Session.Identity));

    public void PutBack(List<RecordLock> locks) => Change(() => _machine.Queue.PutBack(locks, Now));

    /// <summary>Returns records as soon as there are any; none after the timeout; null if the consumer is closed.</summary>
    /// <param name="wanted">How many records to acquire if there are none.</param>
    /// <param name="max">How many to return.</param>
    /// <param name="timeout">May be infinite.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    public ValueTask<List<RecordLock>?> TakeAsync(int wanted, int max, TimeSpan timeout, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        DeliveryQueue.Reader reader;
        bool rejoins;
        lock (_gate)
        {
            if (_machine.IsClosing)
            {
                return new(result: null);
            }

            if (_end is not null)
            {
                throw _end.Told(_end.Message);
            }

            if (_machine.Subscription.Count == 0)
            {
                throw new InvalidOperationException("The share consumer is not subscribed to any topic. Call Subscribe first.");
            }

            if (_machine.Queue.Take(max, Now) is { } locks)
            {
                if (locks.Exists(static held => held.IsRenewing))
                {
                    Wakeup.Signal();
                }

                return new(locks);
            }

            reader = _machine.Queue.Wait(wanted, max);
            rejoins = _machine.Activate(Now);
        }

        if (rejoins)
        {
            Activated?.Invoke();
        }

        Wakeup.Signal();
        return WaitAsync(reader, timeout.TotalMilliseconds > int.MaxValue ? Timeout.InfiniteTimeSpan : timeout, cancellation);
    }

    public CancellationToken LockLostOf(RecordLock held)
    {
        lock (_gate)
        {
            return held.Lost;
        }
    }

    public void Settle(RecordLock held, AcknowledgeType type) => _ = Settle(held, type, isAwaited: false);

    public Task SettleAsync(RecordLock held, AcknowledgeType type) => Settle(held, type, isAwaited: true)!;

    public Task RenewAsync(RecordLock held) => Begin(() => _machine.Renew(held, Now));

    public Task CommitAsync() => Begin(_machine.Commit);

    /// <summary>Closes the sessions, and stops the loop.</summary>
    public async Task CloseAsync(CancellationToken cancellation)
    {
        Change(_machine.Close);
        await Running.WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await StopAsync().ConfigureAwait(false);
    }

    private T Read<T>(Func<T> read)
    {
        lock (_gate)
        {
            return read();
        }
    }

    private void Change(Action change)
    {
        lock (_gate)
        {
            change();
        }

        Wakeup.Signal();
    }

    private Task Begin(Func<Task> begin)
    {
        Task? begun = null;
        Change(() => begun = begin());
        return begun!;
    }

    private Task? Settle(RecordLock held, AcknowledgeType type, bool isAwaited)
    {
        (Task? Confirmation, bool IsSooner) settled;
        lock (_gate)
        {
            settled = _machine.Settle(held, type, isAwaited, Now);
        }

        if (settled.IsSooner)
        {
            Wakeup.Signal();
        }

        return settled.Confirmation;
    }

    private async ValueTask<List<RecordLock>?> WaitAsync(DeliveryQueue.Reader reader, TimeSpan timeout, CancellationToken cancellation)
    {
        await ((Task)reader.Task).WaitAsync(timeout, _context.Options.Time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        bool isWithdrawn;
        lock (_gate)
        {
            isWithdrawn = _machine.Queue.Withdraw(reader, isTimeout: !cancellation.IsCancellationRequested, Now);
        }

        if (!isWithdrawn)
        {
            return await reader.Task.ConfigureAwait(false);
        }

        cancellation.ThrowIfCancellationRequested();
        return [];
    }

    protected override async Task RunAsync()
    {
        Activity.Current = null;
        CancellationToken abort = Stopping;
        List<ShareCall> calls = [];
        while (!abort.IsCancellationRequested && _cluster.View is var view && Step(view, calls) is { } waitMs)
        {
            calls.ForEach(call => _ = SendAsync(call, view, abort));
            calls.Clear();
            await Wakeup.WaitAsync(waitMs).ConfigureAwait(false);
        }

        End(new(ErrorCode.RequestTimedOut, "The consumer was closed before the broker had responded."));
    }

    /// <summary>Returns how long to wait; null if the loop is to stop.</summary>
    private long? Step(ClusterView view, List<ShareCall> calls)
    {
        try
        {
            _topicErrors.ThrowIfAny();
        }
        catch (KafkaException refusal)
        {
            Report(refusal);
        }

        long now;
        (long NextMs, bool NeedsMetadata) step;
        lock (_gate)
        {
            step = _machine.Step(view, calls, now = Now);
            if (_machine.IsClosed || _end is not null)
            {
                return null;
            }
        }

        if (step.NeedsMetadata)
        {
            _cluster.RequestUpdate();
        }

        return step.NextMs == long.MaxValue ? long.MaxValue : step.NextMs - now;
    }

    private async Task SendAsync(ShareCall call, ClusterView view, CancellationToken abort)
    {
        try
        {
            ShareReply reply = await AskAsync(call, view, abort).ConfigureAwait(false);
            ReportRejected(reply);
            bool hasOrphans;
            lock (_gate)
            {
                if (_end is not null)
                {
                    return;
                }

                hasOrphans = _machine.OnReply(call, reply, Now);
            }

            // The session backs off after a failure, so no request of its own is on the connection yet.
            if (hasOrphans)
            {
                _cluster.Abandon(call.Session.Broker);
            }

            if (reply.NeedsMetadata && !abort.IsCancellationRequested)
            {
                _cluster.Learn(reply.Leaders, reply.Nodes);
                _cluster.Suspect(call.Session.Broker);
                _cluster.RequestUpdate();
            }
        }
        catch (Exception e)
        {
            // After an abort, the cluster client is closed under the request, and the locks have already been ended.
            if (!abort.IsCancellationRequested)
            {
                Fail(e);
            }
        }

        Wakeup.Signal();
    }

    private void ReportRejected(ShareReply reply)
    {
        foreach (var (partition, acquired) in reply.Acquired)
        {
            foreach (AcknowledgedRange range in acquired.Others)
            {
                if (range.Type == AcknowledgeType.Reject)
                {
                    Rejected?.Invoke(partition.Name, range);
                }
            }
        }
    }

    private async Task<ShareReply> AskAsync(ShareCall call, ClusterView view, CancellationToken abort)
    {
        int broker = call.Session.Broker;
        using IDisposable? watch = _cluster.WatchSession(broker, view, call.Grant?.WaitMs ?? 0);
        try
        {
            if (call.Grant is not { } grant)
            {
                using var acknowledged = await _cluster
                    .AskAsync<ShareAcknowledgeResponse>(broker, ApiKey.ShareAcknowledge, _ => call.ToAcknowledge(_context), abort).ConfigureAwait(false);
                return ShareReply.Of(call, acknowledged.Response, acknowledged.Version, _context);
            }

            long start = _context.Options.Time.GetTimestamp();
            var timeout = TimeSpan.FromMilliseconds(Math.Min((long)_context.Options.RequestTimeoutMs + grant.WaitMs, int.MaxValue));
            using var fetched = await _cluster
                .AskAsync<ShareFetchResponse>(broker, ApiKey.ShareFetch, version => call.ToFetch(_context, version), abort, timeout: timeout)
                .ConfigureAwait(false);
            ShareReply reply = ShareReply.Of(call, fetched.Response, fetched.Version, _context);
            _context.Metrics.OnFetched(reply.Acquired.Values.Select(static acquired => acquired.Records), start);
            return reply;
        }
        catch (KafkaException failure)
        {
            return new() { Failure = ShareErrors.Explained(_context.Group, failure) };
        }
    }

    /// <summary>Without the loop, readers and settlements would wait forever.</summary>
    protected override void Fail(Exception cause)
    {
        ShareLog.LoopFailed(_context.Logger, cause);
        End(new FailedException(cause));
    }

    private void End(KafkaException reason)
    {
        lock (_gate)
        {
            _machine.Abort(_end ??= reason);
        }
    }

    private sealed class FailedException(Exception cause)
        : KafkaException(ErrorCode.UnknownServerError, $"The share consumer has failed, and must be closed: {cause.Message}", cause)
    {
        public override bool IsFatal => true;

        internal override KafkaException Told(string message) => new FailedException(InnerException!);
    }
}
