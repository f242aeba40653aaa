using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.DeadLettering;
using Barnabas.Client.Hosting.Consuming.Polling;
using Barnabas.Client.Hosting.Health;
using Barnabas.Client.Producing;
using Barnabas.Client.Tables.Writing;
using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.Client.Hosting.Consuming.Batches;

/// <summary>
/// Passes the records of a poll to a handler in one or more batches, and commits each. The handler runs between two polls, so no partition is revoked while it
/// runs.
/// </summary>
/// <remarks>
/// <c>remedy</c> tells the operator how the code could get past an unreadable record. <c>timesBatches</c> is whether the
/// <see cref="ConsumerServiceOptions.HandlerTimeout"/> applies to each batch.
/// </remarks>
internal sealed class BatchDispatcher<TKey, TValue>(
    KafkaConsumer<TKey, TValue> consumer,
    PolledBytes bytes,
    ServiceCommits<TKey, TValue> commits,
    ServiceTransactions? transactions,
    Func<IServiceProvider, IBatchHandler<TKey, TValue>> handlerOf,
    string? remedy,
    bool timesBatches,
    ServiceContext context) : IDispatcher<TKey, TValue>
{
    private const long NotHandling = long.MinValue;

    /// <summary>The part of a transaction's timeout that its handler may use. The rest is for the abort.</summary>
    private const double TransactionShare = 0.8;

    private static readonly Trouble TooSlow = new("has spent more than max.poll.interval.ms on a batch");

    private readonly BatchSizer _sizer = new(context.Consumer.MaxPollRecords, TimeLimitOf(context, transactions, timesBatches));

    /// <summary>The records that have not been handled, in the order of the polls.</summary>
    private volatile ConsumerRecords<TKey, TValue> _backlog = ConsumerRecords<TKey, TValue>.Empty;

    /// <summary>This many records at the start of the backlog go to the handler one by one, to find the one that fails.</summary>
    private int _suspects;

    /// <summary>This many records at the start of the backlog have been given to a handler, which may have changed them.</summary>
    private int _handedOut;
    /// <summary>The size of the handler's batch.</summary>
    private volatile int _running;

    private int _attempts;
    private int _aborts;
    private long _failedAt;
    private TimeSpan _pause;
    private long _handlingSince = NotHandling;
    private volatile Trouble? _trouble;

    /// <summary>Why a table has refused the last transaction. The records are not to blame, so the handler is not asked.</summary>
    private Exception? _refusal;

    public RunningHandler? OldestHandler => Volatile.Read(ref _handlingSince) is not NotHandling and var since && _backlog is [var first, ..]
        ? context.Running(first, since, 2 * BatchSizer.Target)
        : null;

    public long? OldestTimestamp => _backlog.DistinctBy(static record => record.TopicPartition).Min(static record => (long?)record.Timestamp);

    public IDeadLetteringHandler<TKey, TValue>? DeadLetters { get; init; }

    /// <summary>Null unless the service is exactly-once.</summary>
    public ServiceTables? Tables { get; init; }

    /// <summary>Whether batches may grow beyond <c>max.poll.records</c>, because a commit costs more than that many records of a fast handler.</summary>
    public bool ExtendsBatches { get; init; }

    private bool CanRepeat => !context.Abort.IsCancellationRequested && transactions is not { CanBegin: false };

    private TimeSpan PauseLeft => _pause == TimeSpan.Zero ? TimeSpan.Zero : _pause - context.Time.GetElapsedTime(_failedAt);

    public IEnumerable<WaitingWork> Waiting()
    {
        RunningHandler? running = OldestHandler;
        if (_trouble is { } failure)
        {
            yield return new WaitingWork((this, "retry"), failure, context.Progress.Successes);
        }

        if (_backlog.Count > (running is null ? 0 : _running))
        {
            yield return RunningHandler.Behind(running, this, context.Progress.Finished);
        }
    }

    public async Task StartAsync(CancellationToken stopping)
    {
        await (transactions?.StartAsync(stopping) ?? Task.CompletedTask).ConfigureAwait(false);
        await (DeadLetters?.StartAsync(stopping) ?? Task.CompletedTask).ConfigureAwait(false);
    }

    public bool Accepts(TopicPartition partition) => _backlog.Count == 0 && _pause == TimeSpan.Zero;

    public void Add(ConsumerRecords<TKey, TValue> records)
    {
        if (records.Count > 0)
        {
            _backlog = _backlog.Count == 0 ? records : new([.. _backlog, .. records]);
        }
        else if (_backlog.Count == 0)
        {
            // What is left belongs to revoked partitions, or to records that an interceptor has dropped.
            bytes.Clear();
        }
    }

    public void HoldBack(Dictionary<TopicPartition, OffsetAndMetadata> positions) => HoldBack(positions, finished: 0);

    public Task DrainAsync(IReadOnlyCollection<TopicPartition> partitions, DrainReason reason, Action onProgress) => Task.CompletedTask;

    public void Forget(IReadOnlyCollection<TopicPartition> partitions)
    {
        HashSet<TopicPartition> gone = [.. partitions];
        _suspects = _backlog.Take(_suspects).Count(record => !gone.Contains(record.TopicPartition));
        _handedOut = _backlog.Take(_handedOut).Count(record => !gone.Contains(record.TopicPartition));
        _backlog = new(_backlog.Where(record => !gone.Contains(record.TopicPartition)));
        if (_backlog.Count == 0 && _trouble != TooSlow)
        {
            // The records that have failed wait for their next owner.
            _trouble = null;
        }
    }

    public async Task<TimeSpan> DispatchAsync(CancellationToken stopping)
    {
        if (PauseLeft is { Ticks: > 0 } left)
        {
            return left < PollTimes.Idle ? left : PollTimes.Idle;
        }

        _pause = TimeSpan.Zero;
        if (_backlog.Count > 0 && Tables is { IsPaused: true })
        {
            return PollTimes.Busy;
        }

        if (_backlog.Count > 0 && !context.Control.IsPaused && (_handedOut == 0 || context.IsMember()))
        {
            stopping.ThrowIfCancellationRequested();
            int count = _suspects > 0 ? 1 : _sizer.Size;
            if (Take(count) is { } batch)
            {
                await (Tables?.InTurnAsync(() => HandleUnlessDownAsync(batch), stopping) ?? HandleUnlessDownAsync(batch)).ConfigureAwait(false);
            }

            return TimeSpan.Zero;
        }

        if (_trouble is not null && _backlog.Count == 0 && context.Time.GetElapsedTime(_failedAt) > context.MaxPollInterval + context.Service.RetryPauseMax)
        {
            // The records that failed have not come again, so another member has them.
            OnSucceeded();
        }

        return PollTimes.Idle;
    }

    public async Task OnUnreadableAsync(RecordDeserializationException unreadable)
    {
        ConsumerServiceLog.Unreadable(context.Logger, unreadable, OnFailed(ref _attempts, unreadable));
        AsyncServiceScope scope = context.Scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            using var sends = HandlerSends.Begin();
            var answer = handlerOf(scope.ServiceProvider).OnUnreadableAsync(unreadable, _attempts, context.Abort);
            switch (await answer.UnlessCancelledAsync(context.Abort).ConfigureAwait(false))
            {
                case AfterFailure.Retry:
                    context.Outcomes.BatchRetried([unreadable.TopicPartition.Topic], new RecordFailure(unreadable, IsUnreadable: true));
                    PauseAfter(_attempts);
                    break;
                case AfterFailure.Skip or AfterFailure.SkipFailingRecord:
                    context.Skip(unreadable.TopicPartition, unreadable.Offset, unreadable.Offset, 1, SkipReason.Unreadable);
                    context.Progress.OnFailed(unreadable.TopicPartition, unreadable.Offset, unreadable);
                    consumer.Seek(unreadable.TopicPartition, unreadable.Offset + 1);
                    OnSucceeded();
                    break;
                default:
                    throw context.StopAt(unreadable, remedy);
            }
        }
    }

    public ValueTask DisposeAsync() => DeadLetters?.DisposeAsync() ?? ValueTask.CompletedTask;

    private static TimeSpan TimeLimitOf(ServiceContext context, ServiceTransactions? transactions, bool timesBatches)
    {
        TimeSpan?[] limits = [context.MaxPollInterval, transactions?.Timeout, timesBatches ? context.Service.HandlerTimeout : null];
        return limits.OfType<TimeSpan>().Min();
    }

    private static long BytesOf(ConsumerRecords<TKey, TValue> batch) =>
        batch.Sum(static record => (long)record.SerializedKeySize + record.SerializedValueSize);

    /// <summary>The first records of the backlog, as objects that no handler has seen. Null if they have to be polled again.</summary>
    private ConsumerRecords<TKey, TValue>? Take(int count)
    {
        ConsumerRecords<TKey, TValue> batch = count >= _backlog.Count ? _backlog : new(_backlog.Take(count));
        bool isRepeat = _handedOut > 0;
        _handedOut = Math.Max(_handedOut, batch.Count);
        if (!isRepeat)
        {
            return batch;
        }

        try
        {
            if (bytes.ReadAgain(batch, consumer) is { } again)
            {
                return again;
            }

            // An interceptor that drops duplicates would lose these records.
            ConsumerServiceLog.NotReadAgain(context.Logger, batch.Count);
            return batch;
        }
        catch (Exception failure) when (failure is RecordDeserializationException or SchemaRegistryUnavailableException or DeserializerMemoryException)
        {
            // The next poll meets the same record, and its failure is treated like any other of a poll.
            ConsumerServiceLog.WillRetry(context.Logger, failure, "deserialize a repeated batch", _attempts + _aborts);
            Rewind();
            return null;
        }
    }

    private void Rewind()
    {
        Dictionary<TopicPartition, OffsetAndMetadata> positions = consumer.Positions();
        HoldBack(positions);
        TopicPartition[] partitions = [.. _backlog.Partitions];
        foreach (TopicPartition partition in partitions.Where(positions.ContainsKey))
        {
            consumer.Seek(partition, positions[partition]);
        }

        Forget(partitions);
    }

    /// <summary>The handler's constructor and its <c>OnFailureAsync</c> may need the dependency too.</summary>
    private async Task HandleUnlessDownAsync(ConsumerRecords<TKey, TValue> batch)
    {
        _refusal = null;
        try
        {
            await HandleAsync(batch).ConfigureAwait(false);
        }
        catch (Exception) when (CanRepeat && _refusal is RepeatException)
        {
            ConsumerServiceLog.Repeated(context.Logger, _refusal.Message);
            Volatile.Write(ref _handlingSince, NotHandling);
        }
        catch (Exception failure) when (CanRepeat && _refusal is null && context.Outages.Include(failure))
        {
            PauseAfter(OnFailed(ref _aborts, failure));
            ConsumerServiceLog.DependencyDown(context.Logger, failure, batch[0].TopicPartition, batch[0].Offset, _pause);
        }
    }

    private async Task HandleAsync(ConsumerRecords<TKey, TValue> batch)
    {
        AsyncServiceScope scope = context.Scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            IBatchHandler<TKey, TValue> handler = handlerOf(scope.ServiceProvider);
            // A transaction that times out fences its producer. A single record is left to finish, because there is no smaller batch to try.
            using CancellationTokenSource? late =
                transactions is not null && batch.Count > 1 ? new(transactions.Timeout * TransactionShare, context.Time) : null;
            using CancellationTokenRegistration abort = late is null ? default : context.Abort.Register(late.Cancel);
            try
            {
                await RunAsync(handler, batch, late?.Token ?? context.Abort).ConfigureAwait(false);
            }
            catch (Exception failure) when (CanRepeat && _refusal is null)
            {
                bool isLate = late is { IsCancellationRequested: true };
                // A handler may also run transactions of its own.
                if (isLate || ((transactions is not null || failure is TransactionException) && TransientFailures.Includes(failure)))
                {
                    OnAborted(batch, failure, isLate);
                    return;
                }

                if (timesBatches && failure is TimeoutException)
                {
                    // A batch of the same size could time out for ever.
                    _sizer.Restart();
                }

                if (context.Outages.Include(failure))
                {
                    throw;
                }

                ConsumerServiceLog.Failed(context.Logger, failure, batch.Count, OnFailed(ref _attempts, failure));
                using var sends = HandlerSends.Begin();
                AfterFailure answer = await handler.OnFailureAsync(batch, failure, _attempts, context.Abort)
                    .UnlessCancelledAsync(context.Abort).ConfigureAwait(false);
                if (DeadLetters is not null && answer == AfterFailure.Skip)
                {
                    await MoveAsync(DeadLetters, batch, failure).ConfigureAwait(false);
                }
                else if (!Follow(answer, batch, failure))
                {
                    throw;
                }
            }
        }
    }

    private async Task MoveAsync(IDeadLetteringHandler<TKey, TValue> deadLetters, ConsumerRecords<TKey, TValue> single, Exception failure)
    {
        try
        {
            await deadLetters.MoveAsync(single[0], failure, _attempts, write => commits.CompleteAsync(write, OffsetsAfter(single), context.Abort))
                .ConfigureAwait(false);
        }
        catch (KafkaException aborted) when (transactions is { CanBegin: true } && TransientFailures.Includes(aborted))
        {
            OnAborted(single, aborted, isLate: false);
            return;
        }

        context.Progress.OnFailed(single[0], failure);
        Remove(1);
        _suspects = 0;
        _sizer.Restart();
    }

    private Dictionary<TopicPartition, OffsetAndMetadata> OffsetsAfter(ConsumerRecords<TKey, TValue> batch)
    {
        Dictionary<TopicPartition, OffsetAndMetadata> offsets = consumer.Positions();
        HoldBack(offsets, batch.Count);
        return context.Notes.AddTo(offsets);
    }

    private async Task RunAsync(IBatchHandler<TKey, TValue> handler, ConsumerRecords<TKey, TValue> batch, CancellationToken cancellation)
    {
        Dictionary<TopicPartition, OffsetAndMetadata> offsets = OffsetsAfter(batch);
        TimeSpan elapsed = TimeSpan.Zero;
        using TableTransaction? writes = Tables?.Begin();
        try
        {
            await context.Telemetry.RunAsync(batch, () => commits.CompleteAsync(TimeHandlerAsync, offsets, context.Abort)).ConfigureAwait(false);
        }
        finally
        {
            _refusal = writes?.Failure;
        }

        writes?.OnCommitted();
        Remove(batch.Count);
        if (elapsed > context.MaxPollInterval)
        {
            // The consumer has left its group, so the commit will be refused.
            ConsumerServiceLog.TooSlow(context.Logger, batch.Count, (long)elapsed.TotalMilliseconds, context.Consumer.MaxPollIntervalMs);
            (_trouble, _failedAt) = (TooSlow, context.Time.GetTimestamp());
        }
        else
        {
            foreach (TopicPartition partition in batch.Partitions)
            {
                context.Progress.OnSucceeded(partition.Topic);
            }
        }

        Volatile.Write(ref _handlingSince, NotHandling);

        async Task TimeHandlerAsync()
        {
            long start = context.Time.GetTimestamp();
            _running = batch.Count;
            Volatile.Write(ref _handlingSince, start);
            using var sends = HandlerSends.Begin();
            Task handling = timesBatches
                ? HandlerTimeouts.RunAsync(context, $"the batch from {batch[0].TopicPartition}@{batch[0].Offset}", CallAsync, cancellation)
                : CallAsync(cancellation);
            await handling.UnlessCancelledAsync(cancellation).ConfigureAwait(false);
            elapsed = context.Time.GetElapsedTime(start);
            _sizer.OnHandled(batch.Count, elapsed, ExtendsBatches ? BytesOf(batch) : null);
            consumer.PollLimit = Math.Max(context.Consumer.MaxPollRecords, _sizer.Size);
        }

        Task CallAsync(CancellationToken token) =>
            writes is null ? handler.HandleAsync(batch, token) : Tables!.HandleAsync(writes, transactions!.Watched, handler, batch, token);
    }

    /// <summary>Not the fault of the records: a broker has stopped, the group has rebalanced, or the batch was too large. Nothing of it was written.</summary>
    private void OnAborted(ConsumerRecords<TKey, TValue> batch, Exception failure, bool isLate)
    {
        if (isLate)
        {
            _sizer.Restart();
            failure = new KafkaTimeoutException(
                $"The batch came close to transaction.timeout.ms, which is {transactions!.Timeout.TotalMilliseconds}.", failure);
        }

        ConsumerServiceLog.Aborted(context.Logger, failure, batch.Count, OnFailed(ref _aborts, failure));
        PauseAfter(_aborts);
    }

    /// <summary>Carries out the handler's answer to a failure. Returns false if the service has to stop.</summary>
    private bool Follow(AfterFailure answer, ConsumerRecords<TKey, TValue> batch, Exception failure)
    {
        switch (answer)
        {
            case AfterFailure.Retry:
                context.Outcomes.BatchRetried(batch.Select(static record => record.Topic), new RecordFailure(failure, IsUnreadable: false));
                PauseAfter(_attempts);
                return true;
            case AfterFailure.SkipFailingRecord when batch.Count > 1:
                context.Outcomes.BatchRetried(batch.Select(static record => record.Topic), new RecordFailure(failure, IsUnreadable: false));
                (_suspects, _attempts) = (batch.Count, 0);
                return true;
            case AfterFailure.Skip or AfterFailure.SkipFailingRecord:
                foreach (var records in batch.GroupBy(static record => record.TopicPartition))
                {
                    context.Skip(records.Key, records.First().Offset, records.Last().Offset, records.Count(), SkipReason.Handler);
                    context.Progress.OnFailed(records.First(), failure);
                }

                Remove(batch.Count);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Moves the positions back to the records that remain once the first ones of the backlog are finished.</summary>
    private void HoldBack(Dictionary<TopicPartition, OffsetAndMetadata> positions, int finished)
    {
        for (int i = finished; i < _backlog.Count; i++)
        {
            positions.HoldAt(_backlog[i]);
        }
    }

    private void Remove(int count)
    {
        _backlog = count == _backlog.Count ? ConsumerRecords<TKey, TValue>.Empty : new(_backlog.Skip(count));
        _suspects = Math.Max(0, _suspects - count);
        _handedOut = Math.Max(0, _handedOut - count);
        if (_backlog.Count == 0)
        {
            bytes.Clear();
        }

        OnSucceeded();
    }

    private int OnFailed(ref int failures, Exception failure)
    {
        failures++;
        (_trouble, _failedAt) = (new($"has failed {_attempts + _aborts} times in a row", failure), context.Time.GetTimestamp());
        Volatile.Write(ref _handlingSince, NotHandling);
        return failures;
    }

    private void OnSucceeded() => (_attempts, _aborts, _trouble) = (0, 0, null);

    private void PauseAfter(int failures) => (_pause, _failedAt) = (context.Service.PauseAfter(failures), context.Time.GetTimestamp());
}
