using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing.Transactions;

namespace Barnabas.Client.Hosting.Consuming.Polling;

/// <summary>Runs the transactions of an exactly-once service, and waits out an outage at each step. Used by the poll loop only.</summary>
internal sealed class ServiceTransactions(ServiceProducer producer, ServiceContext context)
{
    private readonly ITransactionalProducer _producer = producer.Value;

    /// <summary>The producer's <c>transaction.timeout.ms</c>.</summary>
    public TimeSpan Timeout => TimeSpan.FromMilliseconds(_producer.TransactionTimeoutMs);

    /// <summary>False before the start, while the outcome of a transaction is unknown, and after a fatal error.</summary>
    public bool CanBegin { get; private set; }

    /// <summary>The producer behind the last transaction; null if it is not one of this library.</summary>
    public IWatchedProducer? Watched { get; private set; }

    public async Task StartAsync(CancellationToken cancellation)
    {
        await context.RetryAsync("start its transactions", () => producer.StartAsync(cancellation), cancellation).ConfigureAwait(false);
        CanBegin = true;
    }

    /// <summary>Commits the records that the work has sent, together with the offsets. If anything throws, none of them is committed.</summary>
    /// <exception cref="KafkaException">The brokers or the group rejected the transaction, or did not respond.</exception>
    public async Task RunAsync(
        Func<Task> work, IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, Func<ConsumerGroupMetadata> group, CancellationToken cancellation)
    {
        CanBegin = false;
        Watched = TransactionStart.Begin(_producer);
        bool isCommitting = false;
        try
        {
            await work().ConfigureAwait(false);
            using (context.Waits.Begin("add its offsets to its transaction"))
            {
                await _producer.SendOffsetsToTransactionAsync(offsets, group(), cancellation).ConfigureAwait(false);
            }

            isCommitting = true;
            // After a timeout the commit goes on, and calling it again resumes the wait. Until its outcome is known, the batch must be neither repeated nor
            // skipped.
            await context.RetryAsync(
                "commit its transaction", () => _producer.CommitTransactionAsync(cancellation), cancellation, static failure => failure is KafkaTimeoutException)
                .ConfigureAwait(false);
            CanBegin = true;
        }
        catch (Exception failure) when (failure is not TransactionException { IsFatal: true } && !(isCommitting && failure is OperationCanceledException))
        {
            await (cancellation.IsCancellationRequested ? TryAbortAsync() : AbortAsync(cancellation)).ConfigureAwait(false);
            throw;
        }
    }

    private async Task AbortAsync(CancellationToken cancellation)
    {
        await context.RetryAsync("abort its transaction", () => _producer.AbortTransactionAsync(cancellation), cancellation).ConfigureAwait(false);
        CanBegin = true;
    }

    /// <summary>The service has run out of time, but an open transaction would hold up the readers of its topics.</summary>
    private async Task TryAbortAsync()
    {
        using var bound = new CancellationTokenSource(ServiceContext.LastRequestTime, context.Time);
        try
        {
            await AbortAsync(bound.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is KafkaException or OperationCanceledException)
        {
            ConsumerServiceLog.LeftOpen(context.Logger, failure);
        }
    }
}
