using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Producing;
using Barnabas.Interop.Tests.Clusters;

namespace Barnabas.Interop.Tests.Tiering;

/// <summary>Our brokers and those of Apache Kafka 4.4 share a tiered topic. Apache's use the plug-in <c>DirectoryTier.java</c>.</summary>
public sealed class ApacheTieringTests(ITestOutputHelper output)
{
    private const string Version = "4.4";

    [Fact]
    public async Task Each_broker_continues_the_tiered_topic_of_the_other()
    {
        await RequireAsync();
        using var tier = new SharedTier(replicas: 1);
        await using var broker = new BrokerProcess(BrokerKind.Barnabas, null, BrokerProcess.ShortSessions);
        await using var ledger = new Ledger(broker.Bootstrap, partitions: 2);
        await WithLogsAsync([broker], async () =>
        {
            tier.Configure(broker);
            await broker.FormatAsync();
            await broker.StartAsync();
            await ledger.CreateAsync(replicas: 1);
            await WriteAndReadAsync();
            await broker.StopAsync();
            await ApacheDecodesAsync(broker, tier);


            // Apache's controller then replays a jump of the leader epochs, and its broker reads segments from both sides of it.
            await ContinueAsync(BrokerKind.Barnabas);
            await broker.KillAsync();
            await broker.ReplayJournalAsync();
            await ContinueAsync(BrokerKind.Apache44);
            await broker.StopAsync();
            await ContinueAsync(BrokerKind.Barnabas);

            (await ledger.Admin.DeleteTopicsAsync([Ledger.Topic])).EnsureSuccess();
            await Poll.UntilAsync("the objects of both brokers are deleted", Ledger.Bound, () => tier.Objects.Length == 0);
        });

        async Task ContinueAsync(BrokerKind kind)
        {
            broker.Kind = kind;
            tier.Configure(broker);
            await broker.StartAsync();
            await WriteAndReadAsync();
        }

        async Task WriteAndReadAsync()
        {
            Assert.True(await ledger.WriteAsync(10, commits: true));
            Assert.True(await ledger.WriteAsync(110, commits: false));
            Assert.True(await ledger.WriteAsync(60, commits: true));
            await ledger.UntilRemoteAsync();
            await ledger.VerifyAsync();
        }
    }

    [Fact]
    public async Task A_mixed_cluster_loses_nothing_while_its_nodes_are_killed()
    {
        Storm.Require();
        await RequireAsync();
        using var tier = new SharedTier(replicas: 3);
        await using Cluster cluster = await Cluster.StartAsync(tier.Configure, BrokerKind.Barnabas, BrokerKind.Apache44, BrokerKind.Barnabas);
        await using var ledger = new Ledger(cluster.Bootstrap, partitions: 2);
        var random = new Random();
        await WithLogsAsync(cluster.Brokers, async () =>
        {
            await cluster.AgreesAsync();
            await ledger.CreateAsync(replicas: 3);

            // Each kind takes over from the other, and from a leader that was uploading with a transaction open.
            foreach (int[] replicas in new int[][] { [1, 2, 3], [2, 3, 1], [3, 2, 1], [2, 1, 3] })
            {
                await PlaceAsync(ledger, replicas);
                BrokerProcess leader = cluster.Brokers[replicas[0] - 1];
                await WriteAsync(4);
                await ledger.UntilRemoteAsync();
                await WriteAsync(2);
                await ledger.WriteAsync(60, commits: random.Next(2) == 0, leader.KillAsync);

                // The others delete the segments that the killed node lacks, so it has to start over from the store.
                await WriteAsync(4);
                await ledger.UntilRemoteAsync();
                await Task.WhenAll(leader.IsAlive ? Task.CompletedTask : leader.StartAsync(), WriteAsync(2));
            }

            // A new replica of each kind gets its epochs and producers from what the other kind uploaded, and then leads.
            foreach ((int uploader, int newcomer) in new[] { (1, 2), (2, 3), (2, 1) })
            {
                int third = 6 - uploader - newcomer;
                await PlaceAsync(ledger, [uploader, third]);
                await WriteAsync(3);
                await ledger.UntilRemoteAsync();
                await PlaceAsync(ledger, [newcomer, uploader, third]);
                await WriteAsync(1);
                await ledger.UntilRemoteAsync();
                await ledger.VerifyAsync();
            }

            await cluster.AgreesAsync();
            Assert.Equal([1, 2, 3], tier.Segments.Select(static segment => segment.Broker).Distinct().Order());
            (await ledger.Admin.DeleteTopicsAsync([Ledger.Topic])).EnsureSuccess();
            await Poll.UntilAsync("the objects of all brokers are deleted", Ledger.Bound, () => tier.Objects.Length == 0);
        });

        async Task WriteAsync(int transactions)
        {
            await Poll.UntilAsync($"{transactions} transactions end", Ledger.Bound, async () =>
                await ledger.WriteAsync(random.Next(1, 80), commits: random.Next(3) > 0) && --transactions == 0);
        }
    }

    [Fact]
    public async Task Apache_brokers_lead_and_follow_across_a_jump_of_the_leader_epoch()
    {
        Storm.Require();
        await RequireAsync();
        await using Cluster cluster = await Cluster.StartSeparateAsync(BrokerKind.Apache44, BrokerKind.Apache);
        await cluster.AgreesAsync();
        await cluster.CreateTopicAsync(cluster.Brokers[0], name: "__remote_log_metadata");
        string topic = await cluster.CreateTopicAsync(cluster.Brokers[0], replicas: 2);
        await using var producer = new KafkaProducer<string?, string>(new ProducerOptions { BootstrapServers = cluster.Bootstrap });
        await producer.SendAsync(new(topic, 0, null, null, "before"));

        // The one that stops last leads afterwards.
        foreach (BrokerProcess[] order in new[] { cluster.Brokers, [.. Enumerable.Reverse(cluster.Brokers)] })
        {
            int before = LastEpoch(order[1]);
            await order[0].StopAsync();
            await order[1].StopAsync();
            await Task.WhenAll(order.Select(static broker => broker.StartAsync()));
            await producer.SendAsync(new(topic, 0, null, null, "after"));
            await Poll.UntilAsync("both replicas have a later epoch", Ledger.Bound, () => order.All(broker => LastEpoch(broker) > before));
            Assert.InRange(LastEpoch(order[0]), 1 << 24, 1 << 30);
        }

        int LastEpoch(BrokerProcess broker) =>
            File.ReadAllLines(Path.Combine(broker.PartitionDirectory(topic, 0), "leader-epoch-checkpoint")) is [_, _, .., string last]
                ? int.Parse(last.Split(' ')[0])
                : 0;
    }

    private static async Task RequireAsync()
    {
        ApacheKafka.Require(Version);
        await JavaProgram.RequireAsync("4.3");
    }

    /// <summary>Moves all partitions to these replicas, with the first as their leader.</summary>
    private static async Task PlaceAsync(Ledger ledger, int[] replicas)
    {
        var targets = ledger.Partitions.ToDictionary(static partition => partition, _ => (ImmutableArray<int>?)[.. replicas]);
        (await ledger.Admin.AlterPartitionReassignmentsAsync(targets)).EnsureSuccess();
        await Poll.UntilAsync($"the replicas {string.Join(", ", replicas)} are in sync", Ledger.Bound, async () =>
        {
            await ledger.Admin.ElectLeadersAsync(ElectionType.Preferred, ledger.Partitions);
            TopicDescription topic = (await ledger.Admin.DescribeTopicsAsync([Ledger.Topic]))[Ledger.Topic].Value;
            return topic.Partitions.All(partition =>
                partition.Leader?.Id == replicas[0] && partition.InSyncReplicas.Select(static node => node.Id).Order().SequenceEqual(replicas.Order()));
        }, 200);
    }

    /// <summary>Apache's tool finds a record of the start and of the end of each upload.</summary>
    private static async Task ApacheDecodesAsync(BrokerProcess broker, SharedTier tier)
    {
        IEnumerable<string> files = Directory.GetDirectories(broker.DataDirectory, "__remote_log_metadata-*")
            .SelectMany(static directory => Directory.GetFiles(directory, "*.log"));
        ToolResult dump = await Tool.JavaAsync("dump-log", $"--remote-log-metadata-decoder --files {string.Join(',', files)}", version: Version);
        string[] lines = dump.Succeeded().Lines;

        Assert.DoesNotContain("Error", dump.All);
        Assert.True(lines.Count(static line => line.Contains("state=COPY_SEGMENT_FINISHED", StringComparison.Ordinal)) >= 6, dump.All);
        Assert.All(tier.Segments, segment => Assert.Contains(
            lines, line => Regex.IsMatch(line, $"{Ledger.Topic}-[01], id={segment.Id}.*startOffset=.*state=COPY_SEGMENT_STARTED")));
    }

    private async Task WithLogsAsync(BrokerProcess[] nodes, Func<Task> test)
    {
        try
        {
            await test();
        }
        catch
        {
            Array.ForEach(nodes, node => output.WriteLine(node.Log));
            throw;
        }
    }
}
