using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Replication;

[Slow]
public sealed class ThrottledReplicationTests
{
    private const int Batches = 4;
    private const int BatchBytes = 900_000;

    private static readonly TopicPartition Orders = new("orders", 0);

    [Theory]
    [InlineData("leader", 1, false)]
    [InlineData("follower", 3, false)]
    [InlineData("follower", 3, true)]
    public async Task New_replica_gets_no_more_than_the_limit_and_others_get_everything(string side, int broker, bool keepsRate)
    {
        await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { Brokers = 3, InMemoryDisk = true, InMemoryConnections = true });
        (await kafka.Admin.CreateTopicsAsync([new NewTopic(Orders.Topic) { Assignments = [[1, 2]] }])).EnsureSuccess();
        await using var producer = kafka.CreateProducer<string, string>(new() { LingerMs = 0 });
        for (int i = 0; i < Batches; i++)
        {
            await producer.SendAsync(new(Orders.Topic, "", new('x', BatchBytes)));
        }

        await AlterAsync(ConfigAlteration.Set(Rate(), "1"), ConfigAlteration.Set(Replicas(), $"0:{broker}"));
        (await kafka.Admin.AlterPartitionReassignmentsAsync(new Dictionary<TopicPartition, ImmutableArray<int>?> { [Orders] = [1, 3] })).EnsureSuccess();
        await kafka.UntilAsync(async _ => await SizeAsync(kafka) > 0, "the new replica has a first batch");

        // Replica 2 is in sync, and not held up. The new record wakes whoever waits for more.
        Assert.Equal(Batches, (await producer.SendAsync(new(Orders.Topic, "", "small"))).Offset);
        Assert.InRange(await SizeAsync(kafka), BatchBytes, 2 * BatchBytes);
        Assert.NotEmpty(await kafka.Admin.ListPartitionReassignmentsAsync());

        await AlterAsync(keepsRate ? ConfigAlteration.Set(Rate(), "1") : ConfigAlteration.Delete(Rate()), ConfigAlteration.Delete(Replicas()));
        await kafka.UntilAsync(async _ => (await kafka.Admin.ListPartitionReassignmentsAsync()).IsEmpty, "the new replica has everything");
        Assert.True(await SizeAsync(kafka) > Batches * BatchBytes);

        string Rate() => $"{side}.replication.throttled.rate";
        string Replicas() => $"{side}.replication.throttled.replicas";
        async Task AlterAsync(ConfigAlteration ofBroker, ConfigAlteration ofTopic) =>
            (await kafka.Admin.IncrementalAlterConfigsAsync(new Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>>
            {
                [ConfigResource.Broker(broker)] = [ofBroker],
                [ConfigResource.Topic(Orders.Topic)] = [ofTopic],
            })).EnsureSuccess();
    }

    private static async Task<long> SizeAsync(KafkaCluster kafka) =>
        (await kafka.Admin.DescribeLogDirsAsync([3])).EnsureSuccess()[3].Sum(static directory => directory.Replicas.GetValueOrDefault(Orders)?.Bytes ?? 0);
}
