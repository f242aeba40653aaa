using Barnabas.Broker.Partitions;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Context;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Partitions;

/// <summary>Our controller refuses remote.storage.enable, so these tests write it to ZooKeeper, as Apache Kafka does.</summary>
[Slow]
public sealed class TieredTopicTests
{
    private const string Topic = "archive";
    private const string Settings = $"/config/topics/{Topic}";

    [Fact]
    public async Task Tiered_topic_is_offline_and_its_files_stay_as_they_are()
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 1);
        await site.SetAsync(Settings, """{"config":{"internal.segment.bytes":"100"}}""");
        await site.SetAsync($"/brokers/topics/{Topic}", """{"partitions":{"0":[1]}}""");
        await site.CreateTopicAsync("orders", 1);
        for (int restart = 0; restart < 3; restart++)
        {
            await site.ProduceAsync(1, Topic);
            await site.StartBrokerAsync(1);
        }

        // The first record is deleted. The second is only in the remote store, where Apache Kafka finds it by its leader epoch.
        await site[1].StopAsync();
        string directory = site.DirectoryOf($"1/{Topic}-0");
        Array.ForEach(Directory.GetFiles(directory, "*.deleted"), File.Delete);
        Array.ForEach(Directory.GetFiles(directory, "00000000000000000000.*"), File.Delete);
        await site.SetAsync(Settings, """{"config":{"remote.storage.enable":"true","retention.ms":"1"}}""");
        string starts = site.DirectoryOf("1/log-start-offset-checkpoint");
        Array.ForEach(Directory.GetFiles(directory, "00000000000000000001.*"), File.Delete);
        await File.WriteAllTextAsync(starts, $"0\n1\n{Topic} 0 1\n");
        var before = Contents();
        Assert.Contains("\n0 0\n", before["leader-epoch-checkpoint"]);

        await site.StartBrokerAsync(1, "log.initial.task.delay.ms=0", "log.retention.check.interval.ms=1");

        await site.ProduceAsync(1, "orders");
        Assert.Equal(ErrorCode.KafkaStorageError, await QuorumSite.ProduceAsync(site[1], Topic));
        await site.SetAsync("/config/topics/expiring", """{"config":{"retention.ms":"1"}}""");
        await site.SetAsync("/brokers/topics/expiring", """{"partitions":{"0":[1]}}""");
        await site.ProduceAsync(1, "expiring");
        await QuorumSite.UntilAsync(() => site[1].Partitions.Find("expiring", 0, out var expiring) == ErrorCode.None && expiring!.Log.LogStartOffset > 0);
        await site[1].StopAsync();
        Assert.Equal(before, Contents());
        Assert.Contains($"{Topic} 0 1\n", await File.ReadAllTextAsync(starts));

        Dictionary<string, string> Contents() => Directory.GetFiles(directory)
            .Where(static path => path.EndsWith(".log", StringComparison.Ordinal) || path.EndsWith("checkpoint", StringComparison.Ordinal))
            .ToDictionary(static path => Path.GetFileName(path), static path => File.ReadAllText(path, System.Text.Encoding.Latin1));
    }

    [Fact]
    public async Task Topic_is_offline_for_as_long_as_it_is_tiered()
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 1);
        await site.CreateTopicAsync(Topic, 1);
        await site.ProduceAsync(1, Topic);

        await ConfigureAsync(site, "true");
        await QuorumSite.UntilAsync(() => site[1].Partitions.Find(Topic, 0, out _) == ErrorCode.KafkaStorageError);

        await ConfigureAsync(site, "false");
        Assert.Equal(1, await site.ProduceAsync(1, Topic));
    }

    /// <summary>A broker of Apache Kafka that returns could not take the partition from a leader that serves no fetches.</summary>
    [Fact]
    public async Task Replica_that_is_not_the_only_one_is_never_the_leader()
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 2);
        await site.CreateTopicAsync(Topic, 1, 2);
        await site.ProduceAsync(1, Topic);

        await ConfigureAsync(site, "true");
        await QuorumSite.UntilAsync(() => site[1].Image.Topics.Partition(Topic, 0)!.Leader < 0);

        await ConfigureAsync(site, "false");
        await QuorumSite.UntilAsync(() => site[1].Image.Topics.Partition(Topic, 0) is { Leader: >= 0, Isr.Length: 2 });
    }

    [Fact]
    public async Task Replica_that_was_tiered_only_between_two_checks_is_reported_back()
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 1);
        await site.CreateTopicAsync(Topic, 1);
        await site.ProduceAsync(1, Topic);
        StorageContext storage = new(TimeProvider.System, new Random(1));
        using var logs = LogManager.Open(new() { LogDirectories = [site.DirectoryOf("spare")], Context = storage });
        WithdrawnReplicas withdrawn = new();
        List<TopicPartition> reported = [];
        UnhealthyReplicas unhealthy = new(site[1].Partitions, logs, storage.Watch, timeoutMs: 30_000);
        ReplicaHandover handover = new(
            1, site[1].Partitions, new(logs), unhealthy, withdrawn, replicas => reported.AddRange(replicas.Select(static replica => replica.Id)), NullLogger.Instance);

        withdrawn.AddTiered(new(Topic, 0));
        withdrawn.RemoveTiered(new(Topic, 0));
        handover.Check(site[1].Image.Topics, []);
        handover.Check(site[1].Image.Topics, []);

        Assert.Equal([new(Topic, 0)], reported);
    }

    private static async Task ConfigureAsync(ZooKeeperSite site, string isTiered)
    {
        await site.SetAsync(Settings, $$$"""{"config":{"remote.storage.enable":"{{{isTiered}}}"}}""");
        await site.SetAsync($"/config/changes/config_change_000000090{isTiered.Length}", $$"""{"version":2,"entity_path":"topics/{{Topic}}"}""");
    }
}
