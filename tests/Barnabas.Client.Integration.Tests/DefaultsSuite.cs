using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Integration.Tests.Targets;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Integration.Tests;

/// <summary>With default options, no record is lost or skipped in silence, and no aborted record is read.</summary>
public abstract class DefaultsSuite(TargetCluster target) : ClusterSuite(target)
{
    [Fact]
    public async Task A_refused_record_without_a_callback_fails_the_next_flush_or_the_disposal()
    {
        string topic = await CreateTopicAsync("refusing", 1, ("max.message.bytes", "10000"));
        string large = new('x', 20_000);
        var producer = Producer<string, string>();

        producer.Send(new(topic, "key", large));
        Assert.Equal(ErrorCode.MessageTooLarge, (await Assert.ThrowsAsync<KafkaException>(() => producer.FlushAsync(Token))).Code);

        // These failures have a receiver, and the first one has been reported.
        KafkaException? reported = null;
        producer.Send(new(topic, "key", large), (_, error) => reported = error);
        await Assert.ThrowsAsync<KafkaException>(() => producer.SendAsync(new(topic, "key", large), Token));
        await producer.FlushAsync(Token);
        Assert.NotNull(reported);

        producer.Send(new(topic, "key", large));
        await Assert.ThrowsAsync<KafkaException>(() => producer.DisposeAsync().AsTask());
    }

    [Fact]
    public async Task A_consumer_skips_aborted_records()
    {
        string topic = await CreateTopicAsync("aborted");
        await using var producer = Producer<string, string>(new() { TransactionalId = NewName("shop") });
        await producer.InitTransactionsAsync(Token);
        producer.BeginTransaction();
        await producer.SendAsync(new(topic, "key", "aborted"), Token);
        await producer.AbortTransactionAsync(Token);
        await ProduceAsync(topic, 0, ["kept"]);

        await using var consumer = Consumer<string, string>(new ConsumerOptions());
        consumer.Assign([new(topic, 0)]);
        consumer.Seek(new(topic, 0), 0);

        Assert.Equal("kept", Assert.Single(await ReadAsync(consumer, 1)).Value);
    }
}
