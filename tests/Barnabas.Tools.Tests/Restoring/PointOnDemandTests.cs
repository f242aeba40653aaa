using Barnabas.Broker.Backups;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Network.Serving;
using Barnabas.Operations.Topics;
using Barnabas.Protocol.History;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Testing;
using Barnabas.Tools.Tests.Running;
using Microsoft.Extensions.Logging;

namespace Barnabas.Tools.Tests.Restoring;

/// <summary>Restore points that clients ask for. The regular ones are an hour apart, so they help no test.</summary>
[Slow]
public sealed class PointOnDemandTests
{
    private static readonly TopicPartition Orders = new("orders", 0);
    private static readonly TimeProvider Time = TimeProvider.System;

    private readonly SimulatedStore _store = new();

    [Fact]
    public async Task Every_broker_of_three_gets_a_point_with_the_records_of_all_leaders_also_after_one_is_lost()
    {
        await using var kafka = await StartAsync(new KafkaClusterOptions { Brokers = 3 });
        await kafka.CreateTopicAsync("spread", 3);
        await using var producer = kafka.CreateProducer<string, string>();
        long sent = 0;
        foreach (KafkaNode node in kafka.Nodes)
        {
            await using var first = new AdminClient(new AdminOptions { BootstrapServers = node.Address });
            await SendAndSaveAsync(first);
        }

        await using var admin = kafka.CreateAdmin();
        await (await kafka.LeaderAsync(new TopicPartition("__remote_log_metadata", 0))).StopAsync();
        await SendAndSaveAsync(admin);

        async Task SendAndSaveAsync(AdminClient caller)
        {
            sent++;
            await Task.WhenAll(Enumerable.Range(0, 3).Select(index => LostCluster.SendAsync(producer, new("spread", index), "key")));
            PointResult point = await UntilSavedAsync(caller, "spread");
            Assert.Equal([sent, sent, sent], point.Ends);
            Assert.InRange(point.Round, 1, StoredList().Latest.Round);
        }
    }

    [Fact]
    public async Task Callers_above_the_rate_wait_for_a_new_point_and_share_it()
    {
        await using var kafka = await StartAsync();
        await using var admin = kafka.CreateAdmin();
        await using var producer = kafka.CreateProducer<string, string>();
        long began = Time.GetTimestamp();
        for (int sent = 1; sent <= RoundRequests.MaxBurst + 3; sent++)
        {
            await LostCluster.SendAsync(producer, Orders, "key");
            PointResult point = await SaveAsync(admin);
            Assert.Equal((PointOutcome.Saved, sent), (point.Outcome, point.Ends[0]));
        }

        Assert.True(Time.GetElapsedTime(began) > 2 * RoundRequests.Spacing);
        long before = StoredList().Latest.Round;
        PointResult[] points = await Task.WhenAll(Enumerable.Range(0, 30).Select(_ => SaveAsync(admin)));
        Assert.All(points, point => Assert.True(point.IsSaved && point.Round > before));
        Assert.InRange(points.DistinctBy(static point => point.Round).Count(), 1, 10);
    }

    [Fact]
    public async Task Deletions_above_the_rate_wait_only_if_their_topic_has_unsaved_records()
    {
        await using var kafka = await StartAsync();
        await using var admin = kafka.CreateAdmin();
        await using var producer = kafka.CreateProducer<string, string>();
        await LostCluster.SendAsync(producer, Orders, "first");
        List<long> rounds = [];
        await Poll.UntilAsync("two deletions share a point", LostCluster.Bound, async () =>
        {
            rounds.Add((await LastPoint.SaveAsync(admin, "orders", Time, default))!.Result.Round);
            return rounds is [.., var before, var last] && before == last;
        }, everyMilliseconds: 1);

        await LostCluster.SendAsync(producer, Orders, "second");
        LastPoint next = (await LastPoint.SaveAsync(admin, "orders", Time, default))!;
        Assert.Equal((PointOutcome.Saved, 2), (next.Result.Outcome, next.Result.Ends[0]));

        // The same name and the same end, but other records.
        (await admin.DeleteTopicsAsync(["orders"])).EnsureSuccess();
        await Poll.UntilAsync("the deletion", LostCluster.Bound, () => kafka.Broker.Image.Topics.Find("orders") is null);
        await kafka.CreateTopicAsync("orders");
        Assert.True((await LastPoint.SaveAsync(admin, "orders", Time, default))!.Result.Round > next.Result.Round);
    }

    [Fact]
    public async Task Only_who_may_delete_the_topic_gets_a_point_and_a_refusal_is_not_logged()
    {
        var log = new LogLines { Lowest = LogLevel.Information };
        await using var kafka = await StartAsync(new KafkaClusterOptions
        {
            SecurityProtocol = SecurityProtocol.SaslPlaintext,
            Logging = log,
            LogsBrokerDetails = true,
            Users =
            [
                new TestUser("owner").May(AclOperation.Delete, AclResourceType.Topic, "orders"),
                new TestUser("janitor").May(AclOperation.Delete, AclResourceType.Cluster, "kafka-cluster"),
                new TestUser("shop").Writes("orders").Reads("orders").May(AclOperation.Delete, AclResourceType.Topic, "other"),
            ],
        });
        await using var owner = kafka.CreateAdmin(kafka.As("owner", new AdminOptions()));
        await using var janitor = kafka.CreateAdmin(kafka.As("janitor", new AdminOptions()));
        await using var shop = kafka.CreateAdmin(kafka.As("shop", new AdminOptions()));

        Assert.Equal(PointOutcome.Saved, (await SaveAsync(owner)).Outcome);
        Assert.Equal(PointOutcome.Saved, (await SaveAsync(janitor)).Outcome);
        long round = StoredList().Latest.Round;
        Assert.Equal(PointOutcome.Denied, (await SaveAsync(shop)).Outcome);
        Assert.Null(await LastPoint.SaveAsync(shop, "orders", Time, default));

        Assert.Equal(round, StoredList().Latest.Round);
        Assert.DoesNotContain(log.Texts, static line => line.Contains("Denied"));
        Assert.False((await shop.DeleteTopicsAsync(["orders"]))["orders"].IsSuccess);
        await log.LineAsync("Denied");
    }

    [Fact]
    public async Task A_hung_store_delays_only_the_first_deletion_which_says_what_may_be_lost()
    {
        await using var kafka = await StartAsync();
        await using var admin = kafka.CreateAdmin();
        await using var producer = kafka.CreateProducer<string, string>();
        await kafka.CreateTopicAsync("idle");
        await UntilSavedAsync(admin, "idle");
        _store.Outcome = static (_, key) =>
            key.EndsWith(PointList.Name, StringComparison.Ordinal) ? StoreOutcome.Stall : StoreOutcome.Succeed;
        await LostCluster.SendAsync(producer, Orders, "a", "b", "c");

        ToolResult emptied = await TopicsAsync(kafka, "empty orders");
        Assert.Equal("Emptied topic orders.\n", emptied.Out);
        Assert.Contains("may be lost (about 3 records). The backup did not respond in time.", emptied.Error);

        // Its own timeout would outlast the test.
        var query = new PointQuery { Topic = "orders", Ends = [3] };
        Task<PointResult> next = RestorePoints.SaveAsync(admin, query, TimeSpan.FromMinutes(4), Time, default);
        Assert.Equal(PointOutcome.NotInTime, (await next.WaitAsync(LostCluster.Bound, Time)).Outcome);
        string ofIdle = (await TopicsAsync(kafka, "delete idle")).Error;
        Assert.Contains("No restore point was saved first. The backup did not respond in time. An earlier one had all records.", ofIdle);
        Assert.Contains("may be lost", (await TopicsAsync(kafka, "delete orders")).Error);
        _store.Heal();
    }

    [Fact]
    public async Task A_point_without_an_offline_partition_does_not_count_for_its_topic()
    {
        await using var kafka = await StartAsync(new KafkaClusterOptions { Brokers = 3 });
        await using var admin = kafka.CreateAdmin();
        (await admin.CreateTopicsAsync([new("lonely") { Assignments = [[3]] }])).EnsureSuccess();
        await UntilSavedAsync(admin, "lonely");
        await kafka.Node(3).StopAsync();

        await UntilSavedAsync(admin, "orders");
        PointResult point = await SaveAsync(admin, "lonely");

        Assert.Equal((PointOutcome.NotInTime, "lonely-0 has no leader."), (point.Outcome, point.Reason));
    }

    [Theory]
    [InlineData("barnabas.remote.storage.url", "")]
    [InlineData("barnabas.remote.storage.backup.records", "false")]
    [InlineData("barnabas.remote.storage.backup.exclude.topics", "ord*")]
    public async Task Without_a_backup_of_the_topic_the_commands_say_nothing_new(string key, string value)
    {
        await using var kafka = await KafkaCluster.StartAsync(WithBackup(new KafkaClusterOptions(), (key, value)));
        await kafka.CreateTopicAsync("orders");
        await using var admin = kafka.CreateAdmin();

        Assert.Equal(value is "" ? PointOutcome.Unsupported : PointOutcome.NoBackup, (await SaveAsync(admin)).Outcome);
        string subject = $"orders on {kafka.BootstrapServers}";
        Assert.Equal(new ToolResult(0, "Emptied topic orders.\n", $"{subject} is empty.\n"), await TopicsAsync(kafka, "empty orders"));
        Assert.Equal(
            new ToolResult(0, "Deleted topic orders.\n", $"{subject} no longer exists.\n"), await TopicsAsync(kafka, "delete orders"));
    }

    [Fact]
    public async Task Without_a_history_no_undo_of_emptying_is_promised()
    {
        await using var kafka = await StartAsync(settings: LostCluster.NoHistory);

        Assert.EndsWith("The backup keeps no history, so this cannot be undone.\n", (await TopicsAsync(kafka, "empty orders")).Error);
        Assert.Contains("To undo the deletion within 7 days", (await TopicsAsync(kafka, "delete orders")).Error);
    }

    [Fact]
    public async Task Emptying_under_a_running_producer_deletes_no_record_that_the_backup_lacks()
    {
        await using var site = await StartWithFilesAsync();
        await using var admin = site.Kafka.CreateAdmin();
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await LostCluster.SendAsync(producer, Orders, "0");
        List<string> keys = ["0"];

        Task<ToolResult> emptying = TopicsAsync(site.Kafka, "empty orders");
        while (!emptying.IsCompleted)
        {
            keys.Add($"{keys.Count}");
            await LostCluster.SendAsync(producer, Orders, keys[^1]);
        }

        Assert.EndsWith($"barnabas undo orders --config server.properties --bootstrap-server {site.Kafka.BootstrapServers}\n", (await emptying).Error);
        Assert.DoesNotContain((0, "0"), await site.ReadAsync(Orders));
        await UntilSavedAsync(admin, "orders");
        await RestoreAsync(site, "--since start --as copy");
        Assert.Equal(keys, await site.ReadAsync(new TopicPartition("copy", 0), static record => record.Key));
    }

    [Fact]
    public async Task Emptying_says_how_many_records_arrived_while_it_waited_for_the_point()
    {
        await using var kafka = await StartAsync();
        await using var producer = kafka.CreateProducer<string, string>();
        await LostCluster.SendAsync(producer, Orders, "a", "b", "c");
        _store.Outcome = static (_, key) =>
            key.EndsWith(PointList.Name, StringComparison.Ordinal) ? StoreOutcome.Stall : StoreOutcome.Succeed;

        Task<ToolResult> emptying = TopicsAsync(kafka, "empty orders");
        await Poll.UntilAsync("the point is being saved", LostCluster.Bound, () => _store.Stalled > 0);
        await LostCluster.SendAsync(producer, Orders, "d", "e");
        _store.Heal();

        string subject = $"orders on {kafka.BootstrapServers}";
        Assert.Equal("Emptied topic orders.\n", (await emptying).Out);
        Assert.StartsWith($"{subject} still has 2 records that arrived while the command ran.\n", (await emptying).Error);
        Assert.StartsWith($"{subject} is empty.\nA restore point was saved first.", (await TopicsAsync(kafka, "empty orders")).Error);
    }

    [Fact]
    public async Task A_deleted_topic_comes_back_with_its_last_records()
    {
        await using var site = await StartWithFilesAsync();
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await LostCluster.SendAsync(producer, Orders, "a", "b");

        ToolResult deleted = await TopicsAsync(site.Kafka, "delete orders");

        Assert.Equal("Deleted topic orders.\n", deleted.Out);
        Assert.Contains("A restore point was saved first.", deleted.Error);
        await RestoreAsync(site, "--as copy");
        Assert.Equal([(0, "a"), (1, "b")], await site.ReadAsync(new TopicPartition("copy", 0)));
    }

    private static Task<PointResult> SaveAsync(AdminClient admin, string topic = "orders") =>
        RestorePoints.SaveAsync(admin, topic, LostCluster.Bound, Time, default);

    /// <summary>For a cluster that has just started, or whose leaders are changing.</summary>
    private static async Task<PointResult> UntilSavedAsync(AdminClient admin, string topic)
    {
        PointResult? point = null;
        await Poll.UntilAsync("a restore point", LostCluster.Bound, async () => (point = await SaveAsync(admin, topic)).IsSaved);
        return point!;
    }

    /// <summary>Ends with a consistent point, after which no round is repeated early.</summary>
    private static async Task CreateOrdersAsync(KafkaCluster kafka)
    {
        await kafka.CreateTopicAsync("orders");
        await using var admin = kafka.CreateAdmin();
        await Poll.UntilAsync(
            "a consistent point", LostCluster.Bound, async () => await SaveAsync(admin) is { IsSaved: true, IsConsistent: true });
    }

    private static async Task<ToolResult> TopicsAsync(KafkaCluster kafka, string command) =>
        (await OurTool.RunAsync("topics", $"{command} --yes --bootstrap-server {kafka.BootstrapServers}")).Succeeded();

    private static async Task RestoreAsync(LostCluster site, string flags)
    {
        string[] rest = OurTool.Words($"--topic orders --bootstrap-server {site.Kafka.BootstrapServers} {flags}");
        (await OurTool.RunAsync("restore", ["--config", site.WriteConfiguration(1), .. rest])).Succeeded();
    }

    private static async Task<LostCluster> StartWithFilesAsync()
    {
        var site = await LostCluster.StartAsync(1, ("barnabas.remote.storage.backup.interval.ms", "3600000"));
        await CreateOrdersAsync(site.Kafka);
        return site;
    }

    private async Task<KafkaCluster> StartAsync(KafkaClusterOptions? options = null, params (string Key, string Value)[] settings)
    {
        var kafka = await KafkaCluster.StartAsync(WithBackup(options ?? new KafkaClusterOptions(), settings));
        await CreateOrdersAsync(kafka);
        return kafka;
    }

    private KafkaClusterOptions WithBackup(KafkaClusterOptions options, params (string Key, string Value)[] settings)
    {
        Dictionary<string, string> all = settings.ToDictionary();
        all.TryAdd("barnabas.remote.storage.url", "file:///simulated");
        all["barnabas.remote.storage.backup.interval.ms"] = "3600000";
        all["remote.log.manager.task.interval.ms"] = "100";
        all["rlmm.config.remote.log.metadata.topic.num.partitions"] = "1";
        return options with { InMemoryDisk = true, ObjectStore = _store, Configuration = all };
    }

    private PointList StoredList() => BackupJson.Parse(
        _store[_store.Keys.Single(static key => key.EndsWith(PointList.Name, StringComparison.Ordinal))], BackupJson.Default.PointList);
}
