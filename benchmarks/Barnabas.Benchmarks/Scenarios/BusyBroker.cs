using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Testing;

namespace Barnabas.Benchmarks.Scenarios;

/// <summary>An embedded broker with 100 topics of ten partitions, whose logs are in memory.</summary>
internal static class BusyBroker
{
    private const int Topics = 100;
    private const int Partitions = 10;

    /// <summary>Each group has an offset in every partition of one topic.</summary>
    public static async Task<KafkaCluster> StartAsync(int groups)
    {
        KafkaCluster cluster = await KafkaCluster.StartAsync(new KafkaClusterOptions { InMemoryDisk = true });
        await Task.WhenAll(Enumerable.Range(0, Topics).Select(topic => cluster.CreateTopicAsync($"topic-{topic}", Partitions)));
        for (int group = 0; group < groups; group++)
        {
            string topic = $"topic-{group % Topics}";
            var offsets = Enumerable.Range(0, Partitions).ToDictionary(index => new TopicPartition(topic, index), _ => new OffsetAndMetadata(0));
            (await cluster.Admin.AlterConsumerGroupOffsetsAsync($"group-{group}", offsets)).EnsureSuccess();
        }

        return cluster;
    }
}
