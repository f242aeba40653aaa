using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>Never marked slow, so that the shortest run covers producing, groups, transactions and a failover.</summary>
public sealed class SmokeTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task A_group_continues_with_the_committed_records_after_the_leader_is_killed()
    {
        await using var kafka = await KafkaCluster.StartAsync(brokers: 3);
        await kafka.CreateTopicAsync("orders");
        await using var producer = kafka.CreateProducer<string, string>(new ProducerOptions { TransactionalId = "shop" });
        await producer.InitTransactionsAsync();
        await SendAsync("first", commits: true);
        Assert.Equal("first", await ConsumeAsync());
        await SendAsync("aborted", commits: false);
        await SendAsync("second", commits: true);

        KafkaNode leader = await kafka.LeaderAsync(new TopicPartition("orders", 0));
        await leader.KillAsync();

        Assert.Equal("second", await ConsumeAsync());

        async Task SendAsync(string value, bool commits)
        {
            producer.BeginTransaction();
            await producer.SendAsync(new("orders", "alice", value));
            await (commits ? producer.CommitTransactionAsync() : producer.AbortTransactionAsync());
        }

        async Task<string> ConsumeAsync()
        {
            await using var consumer = kafka.CreateConsumer<string, string>(new ConsumerOptions
            {
                GroupId = "billing",
                AutoOffsetReset = AutoOffsetReset.Earliest,
                IsolationLevel = IsolationLevel.ReadCommitted,
            });
            consumer.Subscribe(["orders"]);
            using var bound = new CancellationTokenSource(Bound);
            List<ConsumerRecord<string, string>> records = [];
            while (records.Count == 0)
            {
                records.AddRange(await consumer.PollAsync(Bound, bound.Token));
            }

            await consumer.CommitAsync();
            return Assert.Single(records).Value;
        }
    }
}
