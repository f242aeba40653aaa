using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;

namespace Barnabas.Samples.EndToEnd.Tests.Releases;

/// <summary>Three nodes of the last release get today's executable one by one, and then their own again, while a producer writes and a group reads.</summary>
public sealed class RollingUpgradeTests
{
    private const string Topic = "orders";
    private const int Partitions = 3;

    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);

    private int _read;

    [Fact]
    public async Task Cluster_is_upgraded_and_rolled_back_under_load_without_losing_a_record()
    {
        string[] earlier = [await Release.Last.BuildAsync()];
        await using BrokerProcess first = new(BrokerKind.Barnabas), second = new(BrokerKind.Barnabas), third = new(BrokerKind.Barnabas);
        BrokerProcess[] nodes = [first, second, third];
        await StartAsync(nodes, earlier);
        string servers = string.Join(',', nodes.Select(static node => node.Bootstrap));
        await using var admin = new AdminClient(new AdminOptions { BootstrapServers = servers });
        await Poll.UntilAsync("three brokers are registered", Bound, async () => (await admin.DescribeClusterAsync()).Nodes.Length == 3);
        (await admin.CreateTopicsAsync([new NewTopic(Topic, Partitions, 3)])).EnsureSuccess();

        using var stopWriting = new CancellationTokenSource();
        using var stopReading = new CancellationTokenSource();
        Task<int> writing = WriteAsync(servers, stopWriting.Token);
        Task reading = ReadAsync(servers, stopReading.Token);
        try
        {
            await AwaitProgressAsync();
            foreach (string[]? command in new[] { null, earlier })
            {
                foreach (BrokerProcess node in nodes)
                {
                    await node.StopAsync();
                    await AwaitProgressAsync();
                    node.Command = command;
                    await node.StartAsync();
                    await Poll.UntilAsync("all replicas are in sync", Bound, () => AreInSyncAsync(admin));
                    await AwaitProgressAsync();
                }
            }

            await stopWriting.CancelAsync();
            int written = await writing;
            await Poll.UntilAsync("the group has read every record", Bound, () => reading.IsCompleted || Volatile.Read(ref _read) >= written);
            Assert.Equal(written, _read);
        }
        finally
        {
            await stopWriting.CancelAsync();
            await stopReading.CancelAsync();
            await Task.WhenAll(writing, reading);
        }

        Task AwaitProgressAsync()
        {
            int goal = Volatile.Read(ref _read) + 300;
            return Poll.UntilAsync("the group reads new records", Bound, () => writing.IsCompleted || reading.IsCompleted || Volatile.Read(ref _read) >= goal);
        }
    }

    private static async Task StartAsync(BrokerProcess[] nodes, string[] command)
    {
        string voters = string.Join(',', nodes.Select(static (node, index) => $"{index + 1}@127.0.0.1:{node.ControllerPort}"));
        foreach (var (index, node) in nodes.Index())
        {
            node.Command = command;
            node.Set("node.id", $"{index + 1}");
            node.Set("controller.quorum.voters", voters);
            node.Set("offsets.topic.replication.factor", "3");
            node.Set("offsets.topic.num.partitions", "3");
            node.Set("min.insync.replicas", "2");
            (await Tool.RunAsync(command[0], ["storage", "format", "-t", BrokerProcess.ClusterId, "-c", node.WriteConfiguration()])).Succeeded();
        }

        await Task.WhenAll(nodes.Select(static node => node.StartAsync()));
    }

    private static async Task<bool> AreInSyncAsync(AdminClient admin)
    {
        var topics = (await admin.DescribeTopicsAsync([Topic, "__consumer_offsets"])).EnsureSuccess();
        return topics.Values.SelectMany(static topic => topic.Partitions).All(static partition => partition.InSyncReplicas.Length == 3);
    }

    /// <summary>Writes 0, 1, 2 and so on to each partition, and returns how many records were acknowledged.</summary>
    private static async Task<int> WriteAsync(string servers, CancellationToken stop)
    {
        await using var producer = new KafkaProducer<string?, string>(new ProducerOptions { BootstrapServers = servers });
        int rounds = 0;
        while (!stop.IsCancellationRequested)
        {
            string value = $"{rounds++}";
            await Task.WhenAll(Enumerable.Range(0, Partitions).Select(partition => producer.SendAsync(new(Topic, partition, null, null, value))));
        }

        return rounds * Partitions;
    }

    /// <summary>A record that is lost, repeated or out of order has another value than its offset.</summary>
    private async Task ReadAsync(string servers, CancellationToken stop)
    {
        await using var consumer = new KafkaConsumer<string?, string>(
            new ConsumerOptions { BootstrapServers = servers, GroupId = "billing", AutoOffsetReset = AutoOffsetReset.Earliest });
        consumer.Subscribe([Topic]);
        long[] next = new long[Partitions];
        while (!stop.IsCancellationRequested)
        {
            foreach (var record in await consumer.PollAsync(TimeSpan.FromMilliseconds(100), CancellationToken.None))
            {
                Assert.Equal($"{record.Offset}", record.Value);

                // After a rebalance, the group may read again what it has not committed.
                Assert.InRange(record.Offset, 0, next[record.Partition]);
                next[record.Partition] = Math.Max(next[record.Partition], record.Offset + 1);
                Volatile.Write(ref _read, (int)next.Sum());
            }
        }
    }
}
