using Barnabas.Client.Errors;
using Barnabas.Client.Producing;

namespace Barnabas.Testing.Tests.Clusters;

public sealed class TransactionAbortTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Each_call_aborts_one_transaction_that_has_written_to_its_topic()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await using var producer = await StartProducerAsync(kafka);
        Task first = kafka.AbortNextTransactionAsync("totals", Bound);
        Task second = kafka.AbortNextTransactionAsync("totals", Bound);

        await CommitAsync(producer, "alerts", "of another topic");
        await using (producer.BeginTransaction())
        {
            await producer.SendAsync(new("totals", "alice", "aborted by its producer"));
        }

        Assert.False(first.IsCompleted);
        Assert.False((await Assert.ThrowsAsync<TransactionException>(() => CommitAsync(producer, "totals", "first"))).IsFatal);
        await first;
        Assert.False(second.IsCompleted);
        await Assert.ThrowsAsync<TransactionException>(() => CommitAsync(producer, "totals", "second"));
        await second;
        await CommitAsync(producer, "totals", "third");

        await using var reader = kafka.CreateConsumer<string, string>();
        reader.Assign([new("totals", 0)]);
        Assert.Equal("third", Assert.Single(await reader.PollAsync(Bound)).Value);
    }

    [Fact]
    public async Task Abort_that_has_timed_out_leaves_later_transactions_alone()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await using var producer = await StartProducerAsync(kafka);

        var late = await Assert.ThrowsAsync<TimeoutException>(() => kafka.AbortNextTransactionAsync("totals", TimeSpan.Zero));

        Assert.Contains("a transaction that has written to totals", late.Message);
        await CommitAsync(producer, "totals", "committed");
    }

    private static async Task<KafkaProducer<string, string>> StartProducerAsync(KafkaCluster kafka)
    {
        await kafka.CreateTopicAsync("totals");
        await kafka.CreateTopicAsync("alerts");
        var producer = kafka.CreateProducer<string, string>(new() { TransactionalId = "totals-1" });
        await producer.InitTransactionsAsync();
        return producer;
    }

    private static async Task CommitAsync(KafkaProducer<string, string> producer, string topic, string value)
    {
        await using var transaction = producer.BeginTransaction();
        producer.Send(new(topic, "alice", value));
        await transaction.CommitAsync();
    }
}
