using Barnabas.Client.Administration;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;

namespace Barnabas.Samples.EndToEnd.Tests;

/// <summary>Nodes without a configuration file, as in containers, that set no replication factors.</summary>
public sealed class TwoNodesTests
{
    [Fact]
    public async Task Two_new_nodes_serve_groups_and_transactions()
    {
        await using BrokerProcess first = NewNode(), second = NewNode();
        foreach (var (index, node) in new[] { first, second }.Index())
        {
            node.Set("node.id", $"{index + 1}");
            node.Set("controller.quorum.voters", $"1@127.0.0.1:{first.ControllerPort},2@127.0.0.1:{second.ControllerPort}");
            await node.FormatAsync();
        }

        await Task.WhenAll(first.StartAsync(), second.StartAsync());
        await SendInTransactionAsync(first, "a book");

        Assert.Equal("a book", await ReadInGroupAsync(second));
        await using var admin = new AdminClient(new AdminOptions { BootstrapServers = first.Bootstrap });
        var topics = (await admin.DescribeTopicsAsync(["__consumer_offsets", "__transaction_state", "orders"])).EnsureSuccess();
        Assert.All(topics.Values, static topic => Assert.Equal(2, topic.Partitions[0].Replicas.Length));
    }

    private static BrokerProcess NewNode()
    {
        var node = new BrokerProcess(BrokerKind.Barnabas) { HasConfigurationFile = false };
        node.Unset("default.replication.factor");
        node.Unset("min.insync.replicas");
        node.Unset("offsets.topic.replication.factor");
        node.Unset("transaction.state.log.replication.factor");
        node.Unset("transaction.state.log.min.isr");
        node.Set("offsets.topic.num.partitions", "1");
        node.Set("transaction.state.log.num.partitions", "1");
        node.Set("barnabas.http.listener", "");
        return node;
    }

    private static async Task SendInTransactionAsync(BrokerProcess node, string value)
    {
        var options = new ProducerOptions { BootstrapServers = node.Bootstrap, TransactionalId = "shop" };
        await using var producer = new KafkaProducer<string, string>(options);
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.SendAsync(new ProducerRecord<string, string>("orders", "alice", value));
        await producer.CommitTransactionAsync();
    }

    private static async Task<string> ReadInGroupAsync(BrokerProcess node)
    {
        await using var consumer = new KafkaConsumer<string, string>(
            new ConsumerOptions { BootstrapServers = node.Bootstrap, GroupId = "billing", AutoOffsetReset = AutoOffsetReset.Earliest });
        consumer.Subscribe(["orders"]);
        return Assert.Single(await consumer.PollAsync(TimeSpan.FromMinutes(2))).Value;
    }
}
