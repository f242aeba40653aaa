using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing.Accumulating;
using Barnabas.Client.Producing.Sending;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Producing.Transactions;

/// <summary>
/// Manages a producer's transactions. If an init, commit or abort times out or is cancelled, it continues in the background, and the next call of the same kind
/// joins it, so that the application gets its outcome. The <see cref="TransactionHandle"/> of a call tells whose scope has made
/// it, and is null for the producer's own methods. Thread-safe.
/// </summary>
internal sealed class TransactionManager
{
    private readonly ProducerOptions _options;
    private readonly TransactionCoordinatorClient _coordinators;
    private readonly ProducerLoop _loop;
    private readonly Func<Task> _flush;
    private readonly ILogger _logger;
    private readonly Lock _gate = new();
    private TransactionPhase _phase = TransactionPhase.New;
    private TransactionHandle _latest = new();
    private Task _step = Task.CompletedTask;
    private KafkaException? _failure;
    private ProducerIdentity _identity = ProducerIdentity.None;
    private bool _hasEpochs;
    private bool _hasAnnounced;
    private bool _hasOffsets;

    /// <summary>The coordinator has confirmed an addition, so it knows the transaction.</summary>
    private bool _isKnown;

    /// <summary>The requests that add partitions or offsets. The transaction must not end before them, or they would count for the next one.</summary>
    private Task _additions = Task.CompletedTask;

    /// <summary><paramref name="flush"/> waits until all records sent so far have an outcome.</summary>
    public TransactionManager(ProducerOptions options, TransactionCoordinatorClient coordinators, ProducerLoop loop, Func<Task> flush, ILogger logger)
    {
        _options = options;
        _coordinators = coordinators;
        _loop = loop;
        _flush = flush;
        _logger = logger;
        _loop.Announce = partitions => _ = Track(AnnounceAsync(partitions));
        _loop.BatchFailed = Fail;
        Queued = new(OnUnsent);
    }

    public QueuedSends Queued { get; }

    public bool AwaitsEarlier => _coordinators.AwaitsEarlier;

    /// <summary>Whether a transaction is open and no commit or abort has started.</summary>
    public bool IsOpen
    {
        get
        {
            lock (_gate)
            {
                return _phase == TransactionPhase.Open && _failure is not { IsFatal: true };
            }
        }
    }

    public Task InitAsync(CancellationToken cancellation) =>
        StepAsync(null, TransactionPhase.New, TransactionPhase.Starting, StartAsync, "The start of transactions", cancellation);

    public TransactionHandle Begin()
    {
        lock (_gate)
        {
            ThrowIfFatal();
            Require(TransactionPhase.Ready, "begin a transaction");
            (_phase, _hasAnnounced, _hasOffsets) = (TransactionPhase.Open, false, false);
            (_isKnown, _additions) = (false, Task.CompletedTask);
            _latest = new TransactionHandle();
            return _latest;
        }
    }

    /// <inheritdoc cref="ProducerTransaction.Phase"/>
    public TransactionPhase PhaseOf(TransactionHandle? transaction)
    {
        lock (_gate)
        {
            return IsLatest(transaction) ? _phase : TransactionPhase.Ready;
        }
    }

    /// <summary>Called before each send.</summary>
    /// <exception cref="InvalidOperationException">No transaction is open.</exception>
    /// <exception cref="KafkaException">The transaction has failed.</exception>
    public void OnSend()
    {
        lock (_gate)
        {
            ThrowIfFailed();
            Require(TransactionPhase.Open, "send");
        }
    }

    /// <summary>
    /// Called for a record that failed before it was buffered. Without it the transaction is incomplete, whether or not anybody awaits the send.
    /// </summary>
    public void OnUnsent(Exception failure)
    {
        lock (_gate)
        {
            if (_phase is TransactionPhase.Open or TransactionPhase.Committing)
            {
                _failure ??= new TransactionException((failure as KafkaException)?.Code ?? ErrorCode.UnknownServerError, failure.Message, isFatal: false, failure);
            }
        }
    }

    public async Task SendOffsetsAsync(
        IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets,
        ConsumerGroupMetadata group,
        CancellationToken cancellation)
    {
        var started = new TaskCompletionSource<Task>();
        Task addition;
        lock (_gate)
        {
            OnSend();

            // Together with the check, or another thread could end this transaction and begin the next in between.
            addition = Track(started.Task.Unwrap());
        }

        started.SetResult(AddOffsetsAsync(offsets, group));
        await WithinAsync(addition, "To send offsets", cancellation).ConfigureAwait(false);
    }

    public Task CommitAsync(TransactionHandle? transaction, CancellationToken cancellation) =>
        StepAsync(transaction, TransactionPhase.Open, TransactionPhase.Committing, CommitAsync, "The commit", cancellation);

    public Task AbortAsync(TransactionHandle? transaction, CancellationToken cancellation) =>
        StepAsync(transaction, TransactionPhase.Open, TransactionPhase.Aborting, AbortAsync, "The abort", cancellation);

    /// <summary>Does nothing once a later transaction has begun.</summary>
    public Task AbortOwnAsync(TransactionHandle transaction)
    {
        lock (_gate)
        {
            return IsLatest(transaction) ? AbortAsync(transaction, CancellationToken.None) : Task.CompletedTask;
        }
    }

    /// <summary>Does nothing if a commit or abort has started, or if the producer has failed permanently.</summary>
    public Task AbortIfOpenAsync(TransactionHandle? transaction, CancellationToken cancellation)
    {
        lock (_gate)
        {
            return IsLatest(transaction) && IsOpen ? AbortAsync(transaction, cancellation) : Task.CompletedTask;
        }
    }

    /// <summary>Waits up to <c>max.block.ms</c> for a commit or abort in progress. Its outcome goes to whoever started it.</summary>
    public Task WaitForEndAsync(TransactionHandle? transaction, CancellationToken cancellation)
    {
        lock (_gate)
        {
            return PhaseOf(transaction) is TransactionPhase.Committing or TransactionPhase.Aborting
                ? WithinAsync(Task.WhenAny(_step), "The end of the transaction", cancellation)
                : Task.CompletedTask;
        }
    }

    private async Task AddOffsetsAsync(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, ConsumerGroupMetadata group)
    {
        if (offsets.Count == 0)
        {
            return;
        }

        // Only a member's offsets are known to come from this cluster.
        bool hasIds = !string.IsNullOrEmpty(group.MemberId) && offsets.Values.All(static offset => offset.TopicId != Guid.Empty);
        var topics = offsets.GroupBy(offset => (Name: offset.Key.Topic, Id: hasIds ? offset.Value.TopicId : Guid.Empty));
        var request = new TxnOffsetCommitRequest
        {
            TransactionalId = _options.TransactionalId!,
            GroupId = group.GroupId,
            ProducerId = _identity.Id,
            ProducerEpoch = _identity.Epoch,
            GenerationId = group.GenerationId,
            MemberId = group.MemberId,
            GroupInstanceId = group.GroupInstanceId,
            Topics = [.. topics.Select(topic => new TxnOffsetCommitRequest.TxnOffsetCommitRequestTopic
            {
                Name = topic.Key.Name,
                TopicId = topic.Key.Id,
                Partitions = [.. topic.Select(offset => new TxnOffsetCommitRequest.TxnOffsetCommitRequestPartition
                {
                    PartitionIndex = offset.Key.Partition,
                    CommittedOffset = offset.Value.Offset,
                    CommittedLeaderEpoch = offset.Value.LeaderEpoch ?? -1,
                    CommittedMetadata = offset.Value.Metadata is "" ? group.NoteOf?.Invoke(offset.Key.Topic) ?? "" : offset.Value.Metadata,
                })],
            })],
        };
        await CommitOffsetsAsync(request).ConfigureAwait(false);
    }

    private async Task StartAsync()
    {
        _hasEpochs = await _coordinators.HasEpochsAsync().ConfigureAwait(false);
        await ContinueAsync(await _coordinators.InitAsync(ProducerIdentity.None).ConfigureAwait(false)).ConfigureAwait(false);
        ProducerLog.GotProducerId(_logger, _identity.Id, _identity.Epoch);
    }

    private async Task CommitAsync()
    {
        await Queued.DrainAsync().ConfigureAwait(false);
        await _flush().ConfigureAwait(false);
        lock (_gate)
        {
            ThrowIfFailed();
        }

        await WaitForAdditionsAsync().ConfigureAwait(false);
        lock (_gate)
        {
            ThrowIfFailed();
        }

        // A transaction without records is unknown to its coordinator.
        if (_loop.HasSent || _hasOffsets)
        {
            await EndAsync(commit: true).ConfigureAwait(false);
        }
    }

    private async Task AbortAsync()
    {
        await Queued.DropAsync().ConfigureAwait(false);
        await _loop.DiscardAsync(TransactionErrors.Discarded()).ConfigureAwait(false);
        await WaitForAdditionsAsync().ConfigureAwait(false);
        lock (_gate)
        {
            ThrowIfFatal();
        }

        await EndAsync(commit: false).ConfigureAwait(false);

        lock (_gate)
        {
            ThrowIfFatal();
            _failure = null;
        }
    }

    private async Task EndAsync(bool commit)
    {
        var next = _identity;
        if (_hasEpochs || _hasAnnounced)
        {
            try
            {
                next = await _coordinators.EndAsync(_identity, commit, _hasEpochs).ConfigureAwait(false);
            }
            catch (TransactionException e) when (e.Code == ErrorCode.InvalidTxnState && !commit && !_hasEpochs && !_isKnown)
            {
                // No addition succeeded, so the coordinator has nothing to abort. The new epoch fences any that is still on its way.
            }
            catch (TransactionException e) when (!commit && !e.IsFatal)
            {
                // An error that is not fatal tells the application to abort, which it would repeat forever.
                throw new TransactionException(e.Code, $"The transaction cannot be aborted: {e.Message}", isFatal: true, e);
            }
        }

        try
        {
            await PrepareNextAsync(next, commit).ConfigureAwait(false);
        }
        catch (KafkaException e)
        {
            // The transaction has ended. If its commit reported this failure, the application would write the records again.
            lock (_gate)
            {
                _failure = new TransactionException(e.Code, $"No further transaction can begin: {e.Message}", isFatal: true, e);
            }
        }
    }

    private async Task PrepareNextAsync(ProducerIdentity next, bool commit)
    {
        // Without an epoch bump for each transaction, an abort may leave a gap in the sequence numbers. A new epoch is also needed after the cluster's feature
        // was upgraded.
        bool hadEpochs = _hasEpochs;
        _hasEpochs = await _coordinators.HasEpochsAsync().ConfigureAwait(false);
        if (!hadEpochs && (!commit || _hasEpochs))
        {
            next = await _coordinators.InitAsync(next).ConfigureAwait(false);
        }

        await ContinueAsync(next).ConfigureAwait(false);
    }

    private bool IsAborting()
    {
        lock (_gate)
        {
            return _phase == TransactionPhase.Aborting;
        }
    }

    private Task Track(Task addition)
    {
        lock (_gate)
        {
            // WhenAny does not fault: an addition reports its failure through Fail.
            _additions = Task.WhenAll(_additions, Task.WhenAny(addition));
            return addition;
        }
    }

    private Task WaitForAdditionsAsync()
    {
        lock (_gate)
        {
            return _additions;
        }
    }

    private Task ContinueAsync(ProducerIdentity identity)
    {
        _identity = identity;
        return _loop.OnTransactionReadyAsync(identity, announces: !_hasEpochs);
    }

    private async Task AnnounceAsync(IReadOnlyList<TopicPartition> partitions)
    {
        try
        {
            _hasAnnounced = true;
            await _coordinators.AnnounceAsync(_identity, partitions, IsAborting).ConfigureAwait(false);
            _isKnown = true;
            _loop.OnAnnounced(partitions);
        }
        catch (OperationCanceledException)
        {
            // The producer is closed, which fails the records that wait for this.
        }
        catch (Exception e)
        {
            KafkaException failure = e as KafkaException ?? new(ErrorCode.UnknownServerError, $"The partitions could not be added to the transaction: {e.Message}", e);
            Fail(failure);
            await _loop.DiscardAsync(failure).ConfigureAwait(false);
        }
    }

    private async Task CommitOffsetsAsync(TxnOffsetCommitRequest request)
    {
        try
        {
            _hasOffsets = true;
            if (!_hasEpochs)
            {
                _hasAnnounced = true;
                await _coordinators.AnnounceOffsetsAsync(_identity, request.GroupId, IsAborting).ConfigureAwait(false);
                _isKnown = true;
            }

            await _coordinators.CommitOffsetsAsync(request, _hasEpochs, IsAborting).ConfigureAwait(false);
        }
        catch (KafkaException failure)
        {
            Fail(failure);
            throw;
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            throw RecordAccumulator.Closed();
        }
    }

    /// <summary>Records why the transaction cannot commit: the first failure, unless a fatal one follows.</summary>
    private void Fail(KafkaException failure)
    {
        lock (_gate)
        {
            // Records that an abort discards are expected to fail. So are those after a refused one, whose failure must not hide the refusal.
            if (_phase != TransactionPhase.Aborting && (_failure is null || (failure.IsFatal && !_failure.IsFatal)))
            {
                _failure = failure;
            }
        }
    }

    /// <summary>Starts a step, or joins the one that an earlier call has started, and waits for it for up to <c>max.block.ms</c>.</summary>
    private Task StepAsync(
        TransactionHandle? transaction,
        TransactionPhase from,
        TransactionPhase during,
        Func<Task> step,
        string name,
        CancellationToken cancellation)
    {
        lock (_gate)
        {
            transaction ??= _latest;
            if (transaction.Unheard is { } late && late.Phase == during)
            {
                transaction.Unheard = null;
                return WithinAsync(late.Step, name, cancellation, () => transaction.Unheard = late);
            }

            if (!IsLatest(transaction))
            {
                return StepAsync(null, from, during, step, name, cancellation);
            }

            if (_phase != during)
            {
                ThrowIfFatal();
                Require(from, during switch
                {
                    TransactionPhase.Starting => "start transactions",
                    TransactionPhase.Committing => "commit",
                    _ => "abort",
                });
                _phase = during;
                _step = RunAsync(from, step);
            }

            Task running = _step;
            return WithinAsync(running, name, cancellation, () => transaction.Unheard = (during, running));
        }
    }

    private async Task RunAsync(TransactionPhase from, Func<Task> step)
    {
        // The caller holds the lock.
        await Task.Yield();
        try
        {
            await step().ConfigureAwait(false);
            lock (_gate)
            {
                _phase = TransactionPhase.Ready;
            }
        }
        catch (Exception failure)
        {
            lock (_gate)
            {
                if (failure is KafkaException known && (known.IsFatal ? _failure is not { IsFatal: true } : from == TransactionPhase.Open && _failure is null))
                {
                    _failure = known;
                }

                _phase = from;
            }

            if (failure is OperationCanceledException or ObjectDisposedException)
            {
                throw RecordAccumulator.Closed();
            }

            throw;
        }
    }

    private async Task WithinAsync(Task step, string name, CancellationToken cancellation, Action? onUnheard = null)
    {
        try
        {
            await step.WaitAsync(TimeSpan.FromMilliseconds(Math.Min(_options.MaxBlockMs, int.MaxValue)), _options.Time, cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            lock (_gate)
            {
                onUnheard?.Invoke();
            }

            throw;
        }
        catch (TimeoutException late)
        {
            lock (_gate)
            {
                onUnheard?.Invoke();
            }

            throw new KafkaTimeoutException($"{name} has taken longer than max.block.ms, which is {_options.MaxBlockMs}. It is still in progress; call again to wait for it.", late);
        }
    }

    private bool IsLatest(TransactionHandle? transaction) => transaction is null || transaction == _latest;

    private void Require(TransactionPhase phase, string purpose)
    {
        if (_phase != phase)
        {
            throw new InvalidOperationException(_phase switch
            {
                TransactionPhase.New => $"To {purpose}, call InitTransactionsAsync first.",
                TransactionPhase.Ready when phase == TransactionPhase.New => "InitTransactionsAsync was called before.",
                TransactionPhase.Ready => $"To {purpose}, call BeginTransaction first.",
                TransactionPhase.Open => $"A transaction is open already; to {purpose}, end it first.",
                _ => $"To {purpose}, wait until the last call has ended; the producer is {_phase.ToString().ToLowerInvariant()}.",
            });
        }
    }

    private void ThrowIfFatal()
    {
        if (_failure is { IsFatal: true } failure)
        {
            throw new TransactionException(failure.Code, $"The producer has failed permanently and has to be closed: {failure.Message}", isFatal: true, failure);
        }
    }

    private void ThrowIfFailed()
    {
        ThrowIfFatal();
        if (_failure is { } failure)
        {
            throw new TransactionException(failure.Code, $"The transaction has failed and has to be aborted: {failure.Message}", isFatal: false, failure);
        }
    }
}
