using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Cluster;

/// <summary>What <see cref="KafkaCluster"/> promises about the brokers' metadata, which only this project can see.</summary>
public sealed class StartedClusterTests
{
    /// <summary>Several starts, because a broker is behind the others only now and then.</summary>
    [Fact]
    [Slow]
    public async Task Every_broker_knows_the_others()
    {
        for (int start = 0; start < 5; start++)
        {
            await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { Brokers = 5, InMemoryDisk = true });

            int[] known = [.. kafka.Nodes.Select(static node => node.Broker.Image.Cluster.Brokers.Values.Count(static broker => !broker.Fenced))];

            Assert.Equal([5, 5, 5, 5, 5], known);
        }
    }
}
