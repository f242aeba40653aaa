using Barnabas.Interop.Tests.Brokers;

namespace Barnabas.Interop.Tests.Clusters;

/// <summary>Nodes of Apache Kafka 4.3 and ours in one cluster.</summary>
public sealed class MixedClusterTests
{
    [Theory]
    [InlineData(BrokerKind.Barnabas, BrokerKind.Barnabas, BrokerKind.Apache)]
    [InlineData(BrokerKind.Apache, BrokerKind.Apache, BrokerKind.Barnabas)]
    public async Task Topics_are_created_while_each_controller_is_killed(BrokerKind first, BrokerKind second, BrokerKind third)
    {
        ApacheKafka.Require();
        Storm.Require(when: second == BrokerKind.Apache);
        await using Cluster cluster = await Cluster.StartAsync(first, second, third);
        foreach (BrokerProcess killed in cluster.Nodes)
        {
            await killed.KillAsync();
            foreach (BrokerProcess other in cluster.Brokers.Where(other => other != killed))
            {
                await cluster.CreateTopicAsync(other);
            }

            await killed.StartAsync();
            await cluster.CreateTopicAsync(killed);
        }

        await cluster.AgreesAsync();
    }

    [Fact]
    public async Task Apache_broker_serves_its_clients_with_our_controllers()
    {
        ApacheKafka.Require();
        await using Cluster cluster = await Cluster.StartSeparateAsync(BrokerKind.Apache);
        BrokerProcess broker = cluster.Brokers[0];

        await TopicAdmin.CreateAsync(broker.Port, "orders", 2, "retention.ms=7654321");
        (await Tool.KcatAsync(broker.Bootstrap, "-P -t orders -p 1 -X enable.idempotence=true", "a\nb\n")).Succeeded();

        Assert.Equal(["a", "b"], (await Tool.KcatAsync(broker.Bootstrap, "-G readers -X auto.offset.reset=earliest -c 2 -q orders")).Succeeded().Lines);
        await cluster.WithoutLeaderAsync(static leader => leader.KillAsync(), static leader => leader.StartAsync());
        await TopicAdmin.GrowAsync(broker.Port, "orders", 3);
        await cluster.AgreesAsync();
    }
}
