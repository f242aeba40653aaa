using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Network.Serving;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Elections;

[Slow]
public sealed class BestLogTests
{
    [Fact]
    public async Task A_secured_cluster_elects_the_only_intact_replica_of_each_partition()
    {
        await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { Brokers = 3, SecurityProtocol = SecurityProtocol.SaslSsl });
        await kafka.CreateTopicAsync("orders", 3, ("min.insync.replicas", "3"));
        Assert.Equal(new long[] { 0, 0, 0 }, await WriteToAllAsync());

        await kafka.KillAsync();
        foreach (var node in kafka.Nodes)
        {
            foreach (int lost in Enumerable.Range(0, 3).Where(partition => partition != node.Id - 1))
            {
                node.Disk.DeleteDirectory(Path.Combine(node.DataDirectory, $"orders-{lost}"));
            }
        }

        await kafka.StartAgainAsync();
        Assert.Equal(new long[] { 1, 1, 1 }, await WriteToAllAsync());

        async Task<long[]> WriteToAllAsync()
        {
            await using var producer = kafka.CreateProducer<int, int>(new ProducerOptions { Acks = Acks.All });
            return await Task.WhenAll(Enumerable.Range(0, 3).Select(
                async partition => (await producer.SendAsync(new ProducerRecord<int, int>("orders", partition, null, 0, 0))).Offset));
        }
    }
}
