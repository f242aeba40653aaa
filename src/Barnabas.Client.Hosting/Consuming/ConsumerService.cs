using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Health;
using Barnabas.Client.Hosting.Telemetry;
using Barnabas.Client.Producing.Transactions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Hosting.Consuming;

/// <summary>
/// Polls, passes the records to a handler, and then commits them. When the host stops, the current batch is finished and committed, and the consumer leaves its
/// group. One loop owns the consumer.
/// </summary>
internal sealed class ConsumerService<THandler, TKey, TValue>(
    Func<ConsumerOptions> consumerOptions, Func<ConsumerOptions, IKafkaConsumer<TKey, TValue>> create, ConsumerServiceOptions options, Func<IConsumerRebalanceListener?> listener,
    Func<ITransactionalProducer?> transactionalProducer, IServiceScopeFactory scopes, ILogger logger)
    : BackgroundService, IConsumerServiceHealth
    where THandler : class, IRecordHandler<TKey, TValue>
{
    private static readonly TimeSpan PollTime = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _abort = new();
    private IKafkaConsumer<TKey, TValue>? _consumer;
    private BatchTransactions? _transactions;
    private string? _group;
    private TimeProvider _time = TimeProvider.System;
    private ProcessTelemetry? _telemetry;
    private volatile int _failures;
    private volatile Exception? _lastFailure;

    public string Name => $"{typeof(THandler).Name} of {options.Subscription}";

    public bool IsRunning => ExecuteTask is { IsFaulted: false };

    public int Failures => _failures;

    public Exception? LastFailure => ExecuteTask?.Exception?.InnerException ?? _lastFailure;

    /// <exception cref="ClientConfigurationException">An option cannot be used, so the host does not start.</exception>
    public override Task StartAsync(CancellationToken cancellationToken)
    {
        options.Check();
        // This service commits offsets itself, once their records are processed or skipped.
        ConsumerOptions resolved = consumerOptions() with { EnableAutoCommit = false };
        if (string.IsNullOrEmpty(resolved.GroupId))
        {
            throw new ClientConfigurationException("group.id is not set. A hosted consumer needs a group to commit its offsets.");
        }

        if (transactionalProducer() is { } producer)
        {
            _transactions = new(producer);
            resolved = resolved with { IsolationLevel = IsolationLevel.ReadCommitted };
        }

        _group = resolved.GroupId;
        _time = resolved.Time;
        _telemetry = new(resolved);
        _consumer = create(resolved);
        options.Subscribe(_consumer, listener());
        return base.StartAsync(cancellationToken);
    }

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        using (cancellationToken.UnsafeRegister(static abort => ((CancellationTokenSource)abort!).Cancel(), _abort))
        {
            await base.StopAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    public override void Dispose()
    {
        base.Dispose();
        _abort.Dispose();
        _telemetry?.Dispose();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        IKafkaConsumer<TKey, TValue> consumer = _consumer!;
        await using (consumer.ConfigureAwait(false))
        {
            try
            {
                await (_transactions?.StartAsync(stoppingToken) ?? Task.CompletedTask).ConfigureAwait(false);
                while (!stoppingToken.IsCancellationRequested)
                {
                    await OnceAsync(consumer, stoppingToken).ConfigureAwait(false);
                }
            }
            catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
            {
                ConsumerServiceLog.Stopping(logger, options.Subscription);
            }
        }
    }

    private async Task OnceAsync(IKafkaConsumer<TKey, TValue> consumer, CancellationToken stopping)
    {
        ConsumerRecords<TKey, TValue> records;
        try
        {
            records = await consumer.PollAsync(PollTime, stopping).ConfigureAwait(false);
        }
        catch (RecordDeserializationException unreadable)
        {
            await AnswerAsync(consumer, unreadable, stopping).ConfigureAwait(false);
            return;
        }

        if (records.Count > 0)
        {
            await HandleAsync(consumer, records, stopping).ConfigureAwait(false);
        }
    }

    private async Task HandleAsync(IKafkaConsumer<TKey, TValue> consumer, ConsumerRecords<TKey, TValue> records, CancellationToken stopping)
    {
        AsyncServiceScope scope = scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            var handler = scope.ServiceProvider.GetRequiredService<THandler>();
            try
            {
                await _telemetry!.RunAsync(records, () => CompleteAsync(consumer, records, () => handler.HandleAsync(records, _abort.Token))).ConfigureAwait(false);
                Succeeded();
            }
            catch (TransactionException failure) when (!failure.IsFatal && !_abort.IsCancellationRequested)
            {
                // Not the handler's fault: a broker has stopped, or the group has rebalanced. Nothing of the batch was written.
                ConsumerServiceLog.Aborted(logger, failure, records.Count, Failed(failure));
                Rewind(consumer, records);
                await PauseAsync(stopping).ConfigureAwait(false);
                return;
            }
            catch (Exception failure) when (!_abort.IsCancellationRequested)
            {
                ConsumerServiceLog.Failed(logger, failure, records.Count, Failed(failure));
                switch (await handler.OnFailureAsync(records, failure, _failures, _abort.Token).ConfigureAwait(false))
                {
                    case AfterFailure.Retry:
                        Rewind(consumer, records);
                        await PauseAsync(stopping).ConfigureAwait(false);
                        return;
                    case AfterFailure.Skip:
                        Succeeded();
                        await CompleteAsync(consumer, records, static () => Task.CompletedTask).ConfigureAwait(false);
                        break;
                    default:
                        throw;
                }
            }
        }
    }

    /// <summary>Runs the handler, and then commits the offsets of its batch: in one transaction with what it has sent, if the service is exactly-once.</summary>
    private async Task CompleteAsync(IKafkaConsumer<TKey, TValue> consumer, ConsumerRecords<TKey, TValue> records, Func<Task> handle)
    {
        if (_transactions is not null)
        {
            await _transactions.RunAsync(handle, records.NextOffsets, () => consumer.GroupMetadata, _abort.Token).ConfigureAwait(false);
            return;
        }

        await handle().ConfigureAwait(false);
        consumer.CommitInBackground(callback: OnCommitted);
    }

    private async Task AnswerAsync(IKafkaConsumer<TKey, TValue> consumer, RecordDeserializationException unreadable, CancellationToken stopping)
    {
        ConsumerServiceLog.Unreadable(logger, unreadable, Failed(unreadable));
        AsyncServiceScope scope = scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            var handler = scope.ServiceProvider.GetRequiredService<THandler>();
            switch (await handler.OnUnreadableAsync(unreadable, _failures, _abort.Token).ConfigureAwait(false))
            {
                case AfterFailure.Retry:
                    await PauseAsync(stopping).ConfigureAwait(false);
                    break;
                case AfterFailure.Skip:
                    Succeeded();
                    consumer.Seek(unreadable.TopicPartition, unreadable.Offset + 1);
                    consumer.CommitInBackground(callback: OnCommitted);
                    break;
                default:
                    throw new KafkaException(unreadable.Code, SkipInstructions(unreadable), unreadable);
            }
        }
    }

    /// <summary>Tells the operator how to get past the record, which will still be there at the next start.</summary>
    private string SkipInstructions(RecordDeserializationException unreadable)
    {
        TopicPartition partition = unreadable.TopicPartition;
        return $"{unreadable.Message} The hosted consumer stops here, and will stop here again at every start. To skip the record, return {nameof(AfterFailure)}.{nameof(AfterFailure.Skip)} from "
            + $"{typeof(THandler).Name}.{nameof(IRecordHandler<,>.OnUnreadableAsync)}, or change the group's offset while no member is running: kafka-consumer-groups.sh --bootstrap-server ... --reset-offsets "
            + $"--group {_group} --topic {partition.Topic}:{partition.Partition} --to-offset {unreadable.Offset + 1} --execute";
    }

    private int Failed(Exception failure)
    {
        _lastFailure = failure;
        return ++_failures;
    }

    private void Succeeded()
    {
        _failures = 0;
        _lastFailure = null;
    }

    /// <summary>Makes the next poll return the batch again. The partitions are still assigned, because none is revoked between two polls.</summary>
    private static void Rewind(IKafkaConsumer<TKey, TValue> consumer, ConsumerRecords<TKey, TValue> records)
    {
        foreach (TopicPartition partition in records.Partitions)
        {
            consumer.Seek(partition, records.Of(partition).First().Offset);
        }
    }

    private Task PauseAsync(CancellationToken stopping) => Task.Delay(options.PauseAfter(_failures), _time, stopping);

    private void OnCommitted(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, KafkaException? error)
    {
        if (error is not null)
        {
            ConsumerServiceLog.CommitFailed(logger, error, string.Join(", ", offsets.Select(static pair => $"{pair.Key}@{pair.Value.Offset}")));
        }
    }
}
