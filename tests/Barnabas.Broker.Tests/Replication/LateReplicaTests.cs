using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Records;
using Barnabas.Storage;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>Followers count the age of late records from their arrival on the leader.</summary>
public sealed class LateReplicaTests
{
    private const long Week = 7 * TimeSpan.MillisecondsPerDay;

    [Fact]
    public async Task Follower_that_catches_up_keeps_late_records_exactly_as_long_as_the_leader()
    {
        await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions
        {
            Brokers = 3,
            InMemoryDisk = true,
            InMemoryConnections = true,
            Configuration = new Dictionary<string, string> { ["log.retention.ms"] = $"{Week}" },
        });
        (await kafka.Admin.CreateTopicsAsync([new NewTopic("readings") { Assignments = [[1, 2, 3]] }])).EnsureSuccess();
        await kafka.Node(3).StopAsync();
        await using var producer = kafka.CreateProducer<string, string>();
        long before = kafka.Time.GetUtcNow().ToUnixTimeMilliseconds();
        await producer.SendAsync(new ProducerRecord<string, string>("readings", 0, before - (2 * Week), "key", "late", null));
        await kafka.Node(3).StartAgainAsync();
        await Wait.UntilAsync(() => Task.FromResult(kafka.Nodes.All(static node => LogOf(node)?.HighWatermark == 1)));

        long arrivedMs = Assert.Single(kafka.Nodes.Select(static node => LogOf(node)!.Arrivals.Single()).Distinct()).TimeMs;

        Assert.True(arrivedMs >= before);
        Assert.All(kafka.Nodes, node => Assert.Equal(0, LogOf(node)!.DeleteOldSegments(arrivedMs + Week)));
        Assert.Equal(1, LogOf(kafka.Node(3))!.DeleteOldSegments(arrivedMs + Week + 1));
    }

    private static PartitionLog? LogOf(KafkaNode node) => node.Broker.Logs.Get(new("readings", 0));
}
