using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Disk;

namespace Barnabas.Testing.Tests.Clusters;

public sealed class KafkaClusterTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Records_come_back_as_they_were_sent()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("orders");
        await using var producer = kafka.CreateProducer<string, string>();
        await producer.SendAsync(new("orders", "key", "first"));
        await producer.SendAsync(new("orders", "key", "second"));

        await using var consumer = kafka.CreateConsumer<string, string>("readers");
        consumer.Subscribe(["orders"]);
        Assert.Equal(["first", "second"], await ReadAsync(consumer, 2));
    }

    [Fact]
    public async Task Twenty_clusters_live_in_one_process_and_share_nothing()
    {
        KafkaCluster[] clusters = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => KafkaCluster.StartAsync()));
        try
        {
            await Task.WhenAll(clusters.Select(async kafka =>
            {
                await using var producer = kafka.CreateProducer<string, string>();
                await producer.SendAsync(new("orders", "key", kafka.BootstrapServers));
            }));
            await Task.WhenAll(clusters.Select(async kafka =>
            {
                await using var consumer = kafka.CreateConsumer<string, string>();
                consumer.Assign([new TopicPartition("orders", 0)]);
                Assert.Equal([kafka.BootstrapServers], await ReadAsync(consumer, 1));
            }));
            Assert.Equal(20, clusters.Select(static kafka => kafka.Broker.ClusterId).Distinct().Count());
        }
        finally
        {
            await Task.WhenAll(clusters.Select(static kafka => kafka.DisposeAsync().AsTask()));
        }

        Assert.DoesNotContain(clusters, static kafka => Directory.Exists(kafka.DataDirectory));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Restart_keeps_address_records_and_offsets(bool killed)
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await using var producer = kafka.CreateProducer<string, string>();
        await producer.SendAsync(new("orders", "key", "before"));
        await using var consumer = kafka.CreateConsumer<string, string>("readers");
        consumer.Subscribe(["orders"]);
        Assert.Equal(["before"], await ReadAsync(consumer, 1));
        await consumer.CommitAsync();
        string address = kafka.BootstrapServers;

        await (killed ? kafka.KillAsync() : kafka.StopAsync());
        Assert.False(kafka.IsRunning);
        await kafka.StartAgainAsync();

        Assert.Equal(address, kafka.BootstrapServers);
        Assert.Equal(1, (await producer.SendAsync(new("orders", "key", "after"))).Offset);
        Assert.Equal(["after"], await ReadAsync(consumer, 1));
    }

    [Fact]
    public async Task Configuration_of_the_broker_is_what_the_test_says()
    {
        await using var kafka = await KafkaCluster.StartAsync(("auto.create.topics.enable", "false"), ("max.message.bytes", "1000"), ("message.max.bytes", "1000"));
        await using (var early = kafka.CreateProducer<string, string>(new() { MaxBlockMs = 300 }))
        {
            await Assert.ThrowsAnyAsync<KafkaException>(() => early.SendAsync(new("orders", "key", "value")));
        }

        await kafka.CreateTopicAsync("orders");
        await using var producer = kafka.CreateProducer<string, string>();
        var refusal = await Assert.ThrowsAnyAsync<KafkaException>(() => producer.SendAsync(new("orders", "key", new string('x', 2000))));
        Assert.Equal(ErrorCode.MessageTooLarge, refusal.Code);
    }

    [Fact]
    public async Task Same_seed_gives_the_same_ids_and_can_be_restarted()
    {
        List<(string Cluster, Guid Topic)> ids = [];
        for (int i = 0; i < 2; i++)
        {
            await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { Seed = 7, InMemoryDisk = true });
            await kafka.CreateTopicAsync("orders");
            await kafka.RestartAsync();
            ids.Add((kafka.Broker.ClusterId, (await kafka.Admin.DescribeTopicsAsync(["orders"]))["orders"].EnsureSuccess().Id));
        }

        Assert.Equal(ids[0], ids[1]);
    }

    [Fact]
    public async Task Cluster_without_brokers_is_refused() => await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => KafkaCluster.StartAsync(brokers: 0));

    private static async Task<List<string>> ReadAsync(IKafkaConsumer<string, string> consumer, int count)
    {
        List<string> values = [];
        using var bound = new CancellationTokenSource(Bound);
        while (values.Count < count)
        {
            values.AddRange((await consumer.PollAsync(Bound, bound.Token)).Select(static record => record.Value));
        }

        return values;
    }

    [Fact]
    public async Task Syncs_of_the_temporary_files_are_counted_but_do_not_reach_the_drive()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("orders", 1);
        await using var producer = kafka.CreateProducer<string, string>();
        await producer.SendAsync(new("orders", "key", "first"));
        int before = kafka.Disk.Flushes;

        await producer.SendAsync(new("orders", "key", "second"));

        Assert.True(kafka.Disk.Flushes > before);

        // The operating system would refuse to sync a closed file or a missing directory.
        IDiskFile closed = kafka.Disk.Open(Path.Combine(kafka.DataDirectory, "closed"), create: true);
        closed.Dispose();
        Assert.Null(Record.Exception(closed.Flush));
        Assert.Null(Record.Exception(() => kafka.Disk.SyncDirectory(Path.Combine(kafka.DataDirectory, "missing"))));
    }
}
