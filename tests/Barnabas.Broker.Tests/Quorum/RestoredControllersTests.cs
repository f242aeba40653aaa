using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Producing;
using Barnabas.Storage.Disk;
using Barnabas.Testing;
using Barnabas.Testing.Disks;

namespace Barnabas.Broker.Tests.Quorum;

/// <summary>Most controllers return from copies of their disks that lack the last changes of the metadata.</summary>
public sealed class RestoredControllersTests
{
    private static readonly string[] FrequentRetention = ["log.retention.check.interval.ms=20", "log.initial.task.delay.ms=0"];

    private readonly CountingThreads _threads = new();

    [Fact]
    [Slow]
    public async Task Node_with_the_newest_snapshot_joins_the_two_older_ones()
    {
        await using KafkaCluster cluster = await KafkaCluster.StartAsync(new KafkaClusterOptions { Brokers = 3, InMemoryDisk = true, Threads = _threads });
        await cluster.CreateTopicAsync("orders");
        await using (KafkaProducer<string, string> producer = cluster.CreateProducer<string, string>())
        {
            await producer.SendAsync(new("orders", "alice", "a book"));
        }

        KafkaNode[] older = [cluster.Node(1), cluster.Node(2)];
        KafkaNode newest = cluster.Node(3);
        Action[] restores = await Task.WhenAll(older.Select(node => SnapshotAsync(node.Disk, node.DataDirectory)));
        await cluster.CreateTopicAsync("reports");
        await QuorumSite.UntilAsync(() => newest.Broker.Image.Topics.Find("reports") is not null);
        await cluster.KillAsync();
        Array.ForEach(restores, static restore => restore());

        await Task.WhenAll(older.Select(static node => node.StartAgainAsync()));
        await newest.StartAgainAsync();

        await using var consumer = cluster.CreateConsumer<string, string>("billing");
        consumer.Subscribe(["orders"]);
        Assert.Equal("a book", Assert.Single(await consumer.PollAsync(TimeSpan.FromMinutes(1))).Value);
        Assert.Null(newest.Broker.Image.Topics.Find("reports"));
        Assert.Single(CopiesIn(newest.Disk, newest.DataDirectory));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Older_retention_waits_until_the_copy_of_the_metadata_is_deleted(bool isBrokerRunning)
    {
        var controllerDisk = new MemoryDisk(TimeProvider.System);
        var disk = new MemoryDisk(TimeProvider.System);
        await using QuorumSite site = await QuorumSite.StartAsync(options => options with { Disk = controllerDisk, Threads = _threads });
        KafkaBroker broker = await StartBrokerAsync();
        await using (var admin = ZooKeeperSite.AdminOf(broker))
        {
            (await admin.CreateTopicsAsync([new NewTopic("orders") { Assignments = [[1]] }])).EnsureSuccess();
        }

        await SetRetentionAsync(broker, 1);
        Action restore = await SnapshotAsync(controllerDisk, QuorumSite.MetadataDirectory);
        await SetRetentionAsync(broker, -1);
        await QuorumSite.UntilWrittenAsync(broker, "orders");
        await (isBrokerRunning ? Task.CompletedTask : broker.KillAsync());
        await site.Controller.KillAsync();
        restore();
        await site.StartControllerAgainAsync(options => options with { Disk = controllerDisk });

        if (isBrokerRunning)
        {
            Exception stop = await Assert.ThrowsAnyAsync<Exception>(() => broker.Failed.WaitAsync(TimeSpan.FromMinutes(1)));
            Assert.Contains("When it starts again, it follows", stop.Message, StringComparison.Ordinal);
            await broker.StopAsync();
        }

        for (int start = 0; start < 2; start++)
        {
            await broker.StopAsync();
            broker = await StartBrokerAsync();
            await QuorumSite.UntilWrittenAsync(broker, "orders");
            var log = broker.Logs.Get(new("orders", 0))!;
            Assert.Equal(1, log.Config.RetentionMs);
            log.DeleteOldSegments(long.MaxValue);
            Assert.Equal((0, 2 + start), (log.LogStartOffset, log.LogEndOffset));
        }

        disk.DeleteDirectory(Assert.Single(CopiesIn(disk, QuorumSite.MetadataDirectory)));
        await QuorumSite.UntilAsync(() => broker.Logs.Get(new("orders", 0))!.LogStartOffset == 3);

        Task<KafkaBroker> StartBrokerAsync() => site.StartBrokerAsync(1, null, options => options with { Disk = disk }, FrequentRetention);
    }

    [Fact]
    public async Task Producer_ids_in_the_logs_are_not_handed_out_again()
    {
        var controllerDisk = new MemoryDisk(TimeProvider.System);
        var disk = new MemoryDisk(TimeProvider.System);
        await using QuorumSite site = await QuorumSite.StartAsync(options => options with { Disk = controllerDisk, Threads = _threads });
        KafkaBroker broker = await site.StartBrokerAsync(1, null, options => options with { Disk = disk });
        await QuorumSite.CreateTopicAsync(broker, "orders", 1);
        Action restore = await SnapshotAsync(controllerDisk, QuorumSite.MetadataDirectory);
        Assert.Equal(0, await SendFromNewProducerAsync(broker));
        await broker.KillAsync();
        await site.Controller.KillAsync();
        restore();

        await site.StartControllerAgainAsync(options => options with { Disk = controllerDisk });
        broker = await site.StartBrokerAsync(1, null, options => options with { Disk = disk });
        await QuorumSite.UntilAsync(() => site.Controller.Image.ProducerIds.NextProducerId > 0);

        Assert.Equal(1, await SendFromNewProducerAsync(broker));
    }

    private static async Task<long> SendFromNewProducerAsync(KafkaBroker broker)
    {
        var options = new ProducerOptions { BootstrapServers = $"127.0.0.1:{broker.Listeners[0].Port}" };
        await using var producer = new KafkaProducer<string, string>(options);
        return (await producer.SendAsync(new("orders", "alice", "a book"))).Offset;
    }

    private static async Task SetRetentionAsync(KafkaBroker broker, long ms)
    {
        await using var admin = ZooKeeperSite.AdminOf(broker);
        var change = new Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>>
        {
            [ConfigResource.Topic("orders")] = [ConfigAlteration.Set("retention.ms", $"{ms}")],
        };
        (await admin.IncrementalAlterConfigsAsync(change)).EnsureSuccess();
        await QuorumSite.UntilAsync(() => broker.Logs.Get(new("orders", 0))?.Config.RetentionMs == ms);
    }

    private static IEnumerable<string> CopiesIn(IDisk disk, string directory) =>
        from name in disk.Directories(directory)
        where name.StartsWith("__cluster_metadata-0.", StringComparison.Ordinal)
        select Path.Combine(directory, name);

    /// <summary>Returns the action that puts a directory back as it is now.</summary>
    private async Task<Action> SnapshotAsync(IDisk disk, string directory)
    {
        Action restore = null!;
        await _threads.IdleAsync(() => restore = Snapshot(disk, directory));
        return restore;
    }

    private static Action Snapshot(IDisk disk, string directory)
    {
        var files = disk.Files(directory).ToDictionary(static name => name, name => disk.ReadFile(Path.Combine(directory, name)));
        Action[] children = [.. disk.Directories(directory).Select(name => Snapshot(disk, Path.Combine(directory, name)))];
        return () =>
        {
            if (disk.DirectoryExists(directory))
            {
                disk.DeleteDirectory(directory);
            }

            disk.CreateDirectory(directory);
            foreach ((string name, byte[] bytes) in files)
            {
                disk.ReplaceFile(Path.Combine(directory, name), bytes);
            }

            Array.ForEach(children, static child => child());
        };
    }
}
