using Barnabas.Client.Administration.Topics;
using Barnabas.Testing;

namespace Barnabas.Tools.Tests.Embedding;

internal static class ThreeBrokers
{
    /// <summary>Each topic has one partition, on brokers 1 and 2, with one record.</summary>
    public static async Task<KafkaCluster> StartAsync(params string[] topics)
    {
        var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions
        {
            Brokers = 3,
            InMemoryDisk = true,
            Configuration = new Dictionary<string, string> { ["auto.leader.rebalance.enable"] = "false" },
        });
        await using var producer = kafka.CreateProducer<string, string>();
        foreach (string topic in topics)
        {
            (await kafka.Admin.CreateTopicsAsync([new NewTopic(topic) { Assignments = [[1, 2]] }])).EnsureSuccess();
            await producer.SendAsync(new(topic, "key", "value"));
        }

        return kafka;
    }
}
