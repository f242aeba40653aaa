using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing.Transactions;

namespace Barnabas.Client.Hosting.Consuming;

/// <summary>Runs each batch of a hosted consumer in a transaction of its own. Used by the consumer's loop only.</summary>
internal sealed class BatchTransactions(ITransactionalProducer producer)
{
    public Task StartAsync(CancellationToken cancellation) => producer.InitTransactionsAsync(cancellation);

    /// <summary>Commits the records that the work has sent, together with the offsets. If anything throws, none of them is committed.</summary>
    /// <exception cref="TransactionException">The brokers or the group rejected the transaction.</exception>
    public async Task RunAsync(Func<Task> work, IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, Func<ConsumerGroupMetadata> group, CancellationToken cancellation)
    {
        ProducerTransaction transaction = producer.BeginTransaction();
        await using (transaction.ConfigureAwait(false))
        {
            await work().ConfigureAwait(false);
            await transaction.SendOffsetsAsync(offsets, group(), cancellation).ConfigureAwait(false);
            while (true)
            {
                try
                {
                    await transaction.CommitAsync(cancellation).ConfigureAwait(false);
                    return;
                }
                catch (KafkaTimeoutException)
                {
                    // The commit is still in progress, and calling it again resumes the wait. Until its outcome is known, the batch must be neither repeated
                    // nor skipped.
                }
            }
        }
    }
}
