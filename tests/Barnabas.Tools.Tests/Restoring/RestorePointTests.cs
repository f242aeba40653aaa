using System.Text.Json;
using Barnabas.Broker.Backups;
using Barnabas.Broker.Lifecycle;
using Barnabas.Client;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Restoring;

/// <summary>A cluster that saves the records of all its topics.</summary>
[Slow]
public sealed class RestorePointTests
{
    private const string Backup = "barnabas.remote.storage.backup.";

    private static readonly TopicPartition Orders = new("orders", 0);
    private static readonly TopicPartition Plain = new("plain", 0);
    private static readonly TopicPartition Table = new("table", 0);

    [Fact]
    public async Task Quiet_untiered_and_compacted_topics_come_back_twice_with_whole_transactions_offsets_and_schemas()
    {
        await using var site = await StartAsync(1, (Backup + "exclude.topics", "scr*,__*"));
        await site.Kafka.CreateTopicAsync("table", 1, ("cleanup.policy", "compact"));
        await site.Kafka.CreateTopicAsync("scratch", 1);
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await LostCluster.SendAsync(producer, Table, "k0", "k1");
        await LostCluster.SendAsync(producer, new TopicPartition("scratch", 0), "s0");
        var offsets = new Dictionary<TopicPartition, OffsetAndMetadata> { [Plain] = new(1, "note") };
        (await site.Kafka.Admin.AlterConsumerGroupOffsetsAsync("billing", offsets)).EnsureSuccess();
        (await site.Kafka.Admin.AlterShareGroupOffsetsAsync("queue", new Dictionary<TopicPartition, long> { [Table] = 1 })).EnsureSuccess();
        using var http = new HttpClient(new HttpClientHandler { UseProxy = false });
        (await http.PostAsJsonAsync($"{site.Kafka.SchemaRegistryUrl}/subjects/a/versions", new { schema = "\"int\"" })).EnsureSuccessStatusCode();
        await using var payer = await TransactAsync(site);

        foreach (string clusterId in new[] { "second", "third" })
        {
            await site.NextPointAsync();
            await site.LoseDisksAsync();
            await site.RestoreAllAsync(clusterId);
            await site.Kafka.StartAgainAsync();

            Assert.Equal([(0, "a0"), (1, "a1"), (2, "committed")], await site.ReadAsync(Orders));
            Assert.Equal([(0, "p0"), (1, "p1"), (2, "committed")], await site.ReadAsync(Plain));
            Assert.Equal([(0, "k0"), (1, "k1")], await site.ReadAsync(Table));
            Assert.Empty(await site.ReadAsync(new TopicPartition("scratch", 0)));
        }

        await using var consumer = site.Kafka.CreateConsumer<string, string>("billing");
        OffsetAndMetadata committed = (await consumer.CommittedAsync([Plain]))[Plain];
        Assert.Equal((1, "note"), (committed.Offset, committed.Metadata));
        Assert.Equal(["k1"], await site.WorkAsync("queue", "table", 1));
        Assert.Contains("int", await http.GetStringAsync($"{site.Kafka.SchemaRegistryUrl}/schemas/ids/1"));
    }

    [Fact]
    public async Task Late_records_come_back_with_the_time_of_their_arrival()
    {
        await using var site = await StartAsync(1);
        await site.Kafka.CreateTopicAsync("late", 1, ("retention.ms", "3600000"));
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await producer.SendAsync(new ProducerRecord<string, string>("late", 0, 1234, "k", "v", null));
        long expiresMs = site.Kafka.Broker.Logs.Get(new("late", 0))!.Arrivals.Single().TimeMs + 3_600_000;

        await site.NextPointAsync();
        await site.LoseDisksAsync();
        await site.RestoreAllAsync("second");
        await site.Kafka.StartAgainAsync();

        Assert.Equal([(0, "k")], await site.ReadAsync(new TopicPartition("late", 0)));
        var log = site.Kafka.Broker.Logs.Get(new("late", 0))!;
        Assert.Equal([0, 1], [log.DeleteOldSegments(expiresMs), log.DeleteOldSegments(expiresMs + 1)]);
    }

    [Fact]
    public async Task A_deleted_topic_comes_back_with_its_committed_records_until_its_time_is_over()
    {
        await using var site = await StartAsync(1, ("log.segment.delete.delay.ms", "0"), ("barnabas.remote.storage.sweep.interval.ms", "400"));
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await using var payer = await TransactAsync(site);
        await producer.SendAsync(new ProducerRecord<string, string>("orders", 0, 1234, "erase-me", null!, new Headers().Add("h", "v")));
        (await site.Kafka.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [Orders] = 1 })).EnsureSuccess();
        await Poll.UntilAsync("an upload", LostCluster.Bound, () => site.Files($"{2:D20}-*.rsm-manifest").Length > 0);
        string cluster = $"--bootstrap-server {site.Kafka.BootstrapServers}";
        (await OurTool.RunAsync("configs", $"{cluster} --alter --topic orders --add-config internal.segment.bytes=100000")).Succeeded();
        await Poll.UntilAsync("the setting", LostCluster.Bound, () => site.Kafka.Broker.Image.Configurations.OfTopic("orders").ContainsValue("100000"));
        await site.NextPointAsync();
        (await site.Kafka.Admin.DeleteTopicsAsync(["orders"])).EnsureSuccess();
        await site.Kafka.CreateTopicAsync("orders", 1);
        await site.NextPointAsync(count: 6);

        string[] flags = ["--config", site.WriteConfiguration(1), .. OurTool.Words($"--topic orders {cluster}")];
        Assert.Contains("a restore never overwrites a topic", (await OurTool.RunAsync("restore", flags)).Failed().Error);
        Assert.Contains("░", (await OurTool.RunAsync("restore", [.. flags, "--as", "old"], isTerminal: true)).Succeeded().Out);
        var records = await site.ReadAsync(new TopicPartition("old", 0), static record => record);
        Assert.Equal(["a1", "committed", "erase-me"], records.Select(static record => record.Key));
        Assert.Equal((1234, null, "v"), (records[2].Timestamp, records[2].Value, records[2].Headers[0].Text));
        Assert.Equal("true", site.Kafka.Broker.Image.Configurations.OfTopic("old")["remote.storage.enable"]);

        (await site.Kafka.Admin.DeleteTopicsAsync(["old"])).EnsureSuccess();
        await SetAsync(site, "deleted.retention.ms=0");
        await Poll.UntilAsync("the erasure", LostCluster.Bound, IsErased);

        bool IsErased()
        {
            try
            {
                return site.Files("*.log") is [] && !site.Files("*.pack").Any(static path => File.ReadAllText(path).Contains("erase-me"));
            }
            catch (IOException)
            {
                // It was deleted meanwhile.
                return false;
            }
        }
    }

    [Fact]
    public async Task Damage_is_named_before_anything_is_written()
    {
        await using var site = await StartAsync(1, (Backup + "interval.ms", "1000"));
        await site.NextPointAsync();
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await LostCluster.SendAsync(producer, Plain, "victim");
        await site.NextPointAsync();
        await LostCluster.SendAsync(producer, Plain, "p3");
        await site.NextPointAsync();
        await site.LoseDisksAsync();
        string pack = Assert.Single(site.Files("*.pack"), static path => File.ReadAllText(path).Contains("victim"));

        File.WriteAllBytes(pack, [1, .. File.ReadAllBytes(pack)[1..]]);
        Assert.Contains(Path.GetFileName(pack), (await site.RestoreAsync(1, "--verify --deep")).Failed().Error);

        File.Delete(pack);
        string[] objects = site.Objects();
        Assert.Contains("plain-0 has no pack for offsets 2 to 2", (await site.RestoreAsync(1, "--verify")).Failed().Error);
        Assert.Contains(Path.GetFileName(pack), (await site.RestoreAsync(1, "--cluster-id new --force")).Failed().Error);
        Assert.Equal(objects, site.Objects());
        Assert.False(Directory.Exists(site.Kafka.DataDirectory));
        await UntilVerifyAsync(site, static result => result.Error.Contains("more than 2 backup intervals"));

        await site.RestoreAllAsync("new", "--accept-loss");
        await site.Kafka.StartAgainAsync();
        Assert.Equal([(0, "p0"), (1, "p1"), (3, "p3")], await site.ReadAsync(Plain));
    }

    [Fact]
    public async Task A_manifest_without_its_records_is_damage_only_if_the_point_needs_them()
    {
        await using var site = await StartAsync(1, LostCluster.NoHistory);
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await LostCluster.SendAsync(producer, Orders, "a2", "a3");
        await Poll.UntilAsync(
            "the uploads", LostCluster.Bound, () => !File.Exists(Path.Combine(site.Kafka.DataDirectory, "orders-0", $"{2:D20}.log")));
        string late = site.Files($"{0:D20}-*.rsm-manifest")[0];
        byte[] manifest = File.ReadAllBytes(late);
        (await site.Kafka.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [Orders] = 1 })).EnsureSuccess();
        await Poll.UntilAsync("the deletion", LostCluster.Bound, () => !File.Exists(Path.ChangeExtension(late, "log")));
        await site.NextPointAsync();
        await site.LoseDisksAsync();

        File.WriteAllBytes(late, manifest);
        Assert.True((await site.DryRunAsync()).GetProperty("consistent").GetBoolean());

        Array.ForEach(site.Files($"{1:D20}-*.log"), File.Delete);
        JsonElement promise = await site.DryRunAsync();
        Assert.False(promise.GetProperty("consistent").GetBoolean());
        Assert.Contains("is missing or cut short", $"{promise}");
    }

    [Fact]
    public async Task A_store_that_has_lost_all_points_does_not_pass_for_one_that_never_had_any()
    {
        await using var site = await StartAsync(1);
        await site.NextPointAsync(count: 2);
        await site.LoseDisksAsync();
        string list = Assert.Single(site.Files("points.json"));
        File.Delete(list);
        Directory.Delete(Path.Combine(Path.GetDirectoryName(list)!, "records"), recursive: true);

        Assert.Contains("lacks its points.json", (await site.RestoreAsync(1, "--cluster-id new --force")).Failed().Error);
    }

    [Theory]
    [InlineData("*.pack")]
    [InlineData("*.index")]
    public async Task What_the_store_has_lost_is_saved_anew(string pattern)
    {
        await using var site = await StartAsync(1, (Backup + "interval.ms", "500"), ("barnabas.remote.storage.sweep.interval.ms", "1000"));
        await site.NextPointAsync();
        await site.Kafka.Node(1).StopAsync();
        Array.ForEach([.. site.Files(pattern).Where(static path => path.Contains("_barnabas"))], File.Delete);
        Assert.Contains("has no pack", (await site.RestoreAsync(1, "--verify")).Failed().Error);

        await site.Kafka.StartAgainAsync();
        await UntilVerifyAsync(site, static result => result.ExitCode == 0);
        Assert.Equal(2, EndOf(await site.NextPointAsync(), "plain"));
    }

    [Fact]
    public async Task A_store_that_had_only_segments_gets_more_when_its_operator_agrees()
    {
        await using var site = await RestoreToolTests.StartAsync();
        await SetAsync(site, "records=auto");
        long changedAt = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        await site.UntilPromisedAsync("further backups", now => now.GetProperty("backupTime").GetInt64() > changedAt + 600);
        Assert.Empty(site.Files("points.json"));
        Assert.Contains("no consistent restore point", (await site.RestoreAsync(1, "--verify")).Failed().Error);

        await SetAsync(site, "records=true");
        Assert.Equal(4, EndOf(await site.NextPointAsync(), "orders"));
    }

    [Fact]
    public async Task With_a_partition_offline_the_others_are_still_saved_and_only_the_operator_accepts_partial_transactions()
    {
        await using var site = await StartAsync(3);
        (await site.Kafka.Admin.CreateTopicsAsync([new NewTopic("single") { Assignments = [[3]] }])).EnsureSuccess();
        await using var payer = site.Kafka.CreateProducer<string, string>(new ProducerOptions { TransactionalId = "payer" });
        await payer.InitTransactionsAsync();
        payer.BeginTransaction();
        await LostCluster.SendAsync(payer, new TopicPartition("single", 0), "s0");
        await payer.CommitTransactionAsync();
        await site.NextPointAsync();
        await site.Kafka.Node(3).StopAsync();
        long stoppedAt = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        string list = Assert.Single(site.Files("points.json"));
        await Poll.UntilAsync("a round five intervals later", LostCluster.Bound, () => LastRoundOf(list) > stoppedAt + 1000);
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await LostCluster.SendAsync(producer, Plain, "p2");

        await site.UntilPromisedAsync(
            "the record", static now => EndOf(now, "plain") == 3 && $"{now}".Contains("single-0 has no leader"), "--point latest");
        await site.UntilPromisedAsync("the default", static now => EndOf(now, "plain") == 3 && !now.GetProperty("consistent").GetBoolean());
        string verdict = (await VerifyAsync(site, site.Kafka.Node(1).Address)).Failed().Error;
        Assert.DoesNotContain("plain-0", verdict);
        Assert.Contains("single-0 has no leader that responds", verdict);

        await site.LoseDisksAsync();
        string[] objects = site.Objects();
        string choice = (await site.RestoreAsync(1, "--cluster-id new --force")).Failed().Error;
        Assert.Contains("single-0 was offline, so the last transactions", choice);
        string earlier = choice[choice.LastIndexOf("--point", StringComparison.Ordinal)..].Split('.')[0];
        await site.UntilPromisedAsync("the earlier point", static now => EndOf(now, "plain") == 2 && now.GetProperty("consistent").GetBoolean(), earlier);
        await Assert.ThrowsAsync<BrokerStartException>(RestoreAtStartTests.StartOf(site, 1, "new").InContainerAsync);
        Assert.Equal(objects, site.Objects());

        await RestoreAtStartTests.StartOf(site, 1, "new --point latest").InContainerAsync();
        Assert.Contains("was planned from restore point latest", (await site.RestoreAsync(2, "--cluster-id new --point 1")).Failed().Error);
        Assert.Contains("plain-0: offsets 0 to 2 come back", (await site.RestoreAsync(2, "--cluster-id new")).Succeeded().Out);
    }

    [Fact]
    public async Task Verify_compares_the_store_with_the_running_cluster()
    {
        await using var site = await StartAsync(1, (Backup + "exclude.topics", "scratch"), (Backup + "interval.ms", "500"));
        await site.Kafka.CreateTopicAsync("scratch", 1);
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await LostCluster.SendAsync(producer, new TopicPartition("scratch", 0), "s0");
        string servers = site.Kafka.BootstrapServers;
        await Poll.UntilAsync(
            "the verdict", LostCluster.Bound, async () => (await VerifyAsync(site, servers)).ExitCode == 0, everyMilliseconds: 100);

        await using var other = await LostCluster.StartAsync(1);
        string error = (await VerifyAsync(site, other.Kafka.BootstrapServers)).Failed().Error;
        Assert.Contains($"the brokers belong to cluster {other.Kafka.Broker.ClusterId}", error);

        // The brokers stop saving records.
        await SetAsync(site, "records=false");
        await site.UntilPromisedAsync("the end of the points", static now => !now.GetProperty("consistent").GetBoolean());
        long endedAt = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        await site.UntilPromisedAsync("further backups", now => now.GetProperty("backupTime").GetInt64() > endedAt + 500);
        await site.Kafka.CreateTopicAsync("late", 1);
        Assert.Contains("lacks the topic late", (await VerifyAsync(site, servers)).Failed().Error);
    }

    [Fact]
    public async Task Untiered_records_that_expire_at_the_start_are_reported()
    {
        await using var site = await StartAsync(1);
        await site.Kafka.CreateTopicAsync("brief", 1, ("retention.ms", "3600000"));
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await LostCluster.SendAsync(producer, new TopicPartition("brief", 0), "b0");
        Assert.DoesNotContain("Retention deletes", $"{await site.NextPointAsync()}");

        ToolResult later = await site.RestoreAsync(1, "--dry-run", wait: new SkippedWait { Ahead = TimeSpan.FromHours(2) });
        Assert.Contains("Retention deletes 1 offset of brief", later.Succeeded().Out);
    }

    [Fact]
    public async Task A_start_on_empty_disks_keeps_the_point_from_before()
    {
        await using var site = await StartAsync(1);
        await site.NextPointAsync();
        await site.Kafka.Node(1).StopAsync();
        Directory.Delete(Path.Combine(site.Kafka.DataDirectory, "plain-0"), recursive: true);
        await site.Kafka.StartAgainAsync();
        JsonElement promise = await site.NextPointAsync();
        Assert.Equal(0, EndOf(promise, "plain"));

        await site.LoseDisksAsync();
        string warning = promise.GetProperty("warnings").EnumerateArray().Select(static one => $"{one}").First(static one => one.Contains("lost afterwards"));
        await site.RestoreAllAsync("new", warning.Split(',')[0]);
        await site.Kafka.StartAgainAsync();
        Assert.Equal([(0, "p0"), (1, "p1")], await site.ReadAsync(Plain));
    }

    private static long EndOf(JsonElement promise, string topic) =>
        promise.GetProperty("partitions").EnumerateArray().Single(row => row.GetProperty("topic").GetString() == topic).GetProperty("end").GetInt64();

    /// <summary>A dry run does not tell it: for 30 seconds, it gives the time of a stopped broker's last heartbeat.</summary>
    private static long LastRoundOf(string list)
    {
        using var file = new FileStream(list, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using var content = new MemoryStream();
        file.CopyTo(content);
        return BackupJson.Parse(content.ToArray(), BackupJson.Default.PointList).Latest.TakenAtMs;
    }

    private static Task<ToolResult> VerifyAsync(LostCluster site, string servers) =>
        OurTool.RunAsync("restore", ["--config", site.WriteConfiguration(1), "--verify", "--bootstrap-server", servers]);

    private static Task UntilVerifyAsync(LostCluster site, Func<ToolResult, bool> isReached) => Poll.UntilAsync(
        "the verdict", LostCluster.Bound, async () => isReached(await site.RestoreAsync(1, "--verify --deep")), everyMilliseconds: 100);

    private static async Task SetAsync(LostCluster site, string setting) => (await OurTool.RunAsync(
        "configs",
        $"--bootstrap-server {site.Kafka.BootstrapServers} --alter --entity-type brokers --entity-default --add-config {Backup}{setting}")).Succeeded();

    /// <summary>Commits a transaction in both topics, aborts one, and leaves one open.</summary>
    private static async Task<KafkaProducer<string, string>> TransactAsync(LostCluster site)
    {
        var payer = site.Kafka.CreateProducer<string, string>(new ProducerOptions { TransactionalId = "payer" });
        await payer.InitTransactionsAsync();
        await SendAsync("committed");
        await payer.CommitTransactionAsync();
        await SendAsync("aborted");
        await payer.AbortTransactionAsync();
        await SendAsync("open");
        return payer;

        async Task SendAsync(string key)
        {
            payer.BeginTransaction();
            await LostCluster.SendAsync(payer, Orders, key);
            await LostCluster.SendAsync(payer, Plain, key);
        }
    }

    private static async Task<LostCluster> StartAsync(int brokers, params (string Key, string Value)[] settings)
    {
        var site = await LostCluster.StartAsync(brokers, settings);
        await site.CreateTieredAsync("orders");
        await site.Kafka.CreateTopicAsync("plain", 1);
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await LostCluster.SendAsync(producer, Orders, "a0", "a1");
        await LostCluster.SendAsync(producer, Plain, "p0", "p1");
        return site;
    }
}
