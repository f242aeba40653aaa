using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;

namespace Barnabas.Client.Producing.Transactions;

/// <summary>
/// A transaction of a producer, from <see cref="ITransactionalProducer.BeginTransaction"/> on. Disposing it aborts it, unless it was committed or aborted before.
/// Disposing never affects a later transaction. The other methods act on the producer's open transaction, even if that is a later one.
/// A commit or abort that timed out or was cancelled can still be called again for its outcome.
/// </summary>
/// <param name="producer">Receives every call.</param>
public sealed class ProducerTransaction(ITransactionalProducer producer) : IAsyncDisposable
{
    private bool _isEnded;
    private bool _isCommitCancelled;

    /// <summary>Aborts this transaction and no later one; null for producers other than ours.</summary>
    internal Func<Task>? AbortOwn { get; init; }

    /// <summary>Waits for a commit in progress, and aborts the transaction if it is still open then; null for producers other than ours.</summary>
    internal Func<Task>? AbortIfOpen { get; init; }

    /// <summary>
    /// How far this transaction is, since the producer's own methods can end it too: <see cref="TransactionPhase.Ready"/>
    /// once it has ended. Null for producers other than ours.
    /// </summary>
    internal Func<TransactionPhase>? Phase { get; init; }

    /// <inheritdoc cref="ITransactionalProducer.SendOffsetsToTransactionAsync"/>
    public Task SendOffsetsAsync(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, ConsumerGroupMetadata group, CancellationToken cancellation = default) =>
        producer.SendOffsetsToTransactionAsync(offsets, group, cancellation);

    /// <inheritdoc cref="ITransactionalProducer.CommitTransactionAsync"/>
    public async Task CommitAsync(CancellationToken cancellation = default)
    {
        cancellation.ThrowIfCancellationRequested();
        try
        {
            await producer.CommitTransactionAsync(cancellation).ConfigureAwait(false);
            _isEnded = true;
        }
        catch (KafkaTimeoutException)
        {
            // The commit is still in progress, so it is too late to abort.
            _isEnded = true;
            throw;
        }
        catch (OperationCanceledException)
        {
            _isCommitCancelled = true;
            throw;
        }
    }

    /// <inheritdoc cref="ITransactionalProducer.AbortTransactionAsync"/>
    public async Task AbortAsync(CancellationToken cancellation = default)
    {
        await producer.AbortTransactionAsync(cancellation).ConfigureAwait(false);
        _isEnded = true;
    }

    public async ValueTask DisposeAsync()
    {
        TransactionPhase? phase = Phase?.Invoke();
        if (_isEnded || phase == TransactionPhase.Ready)
        {
            return;
        }

        _isEnded = true;
        if (_isCommitCancelled || phase == TransactionPhase.Committing)
        {
            // The commit may still be in progress. Waiting for it leaves the producer ready for the next transaction.
            await (AbortIfOpen?.Invoke() ?? Task.CompletedTask).ConfigureAwait(false);
            return;
        }

        try
        {
            await (AbortOwn?.Invoke() ?? producer.AbortTransactionAsync()).ConfigureAwait(false);
        }
        catch (KafkaException failure) when (failure.IsFatal)
        {
            // The brokers abort it. The exception that ended the transaction, which names the reason, is on its way to the caller.
        }
        catch (InvalidOperationException) when (Phase?.Invoke() is TransactionPhase.Ready or TransactionPhase.Committing)
        {
            // Another thread has ended it since the check above, or is committing it.
            await (AbortIfOpen?.Invoke() ?? Task.CompletedTask).ConfigureAwait(false);
        }
    }
}
