using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Restoring;

/// <summary>The ways in which <c>barnabas restore --since</c>, or the limits of a restored topic, could lose records.</summary>
[Slow]
public sealed class JoinedRestoreTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    [Theory]
    [InlineData("retention.ms=1", "keeps 1 ms")]
    [InlineData("retention.bytes=1", "keeps at most 1 byte a partition")]
    [InlineData("cleanup.policy=compact", "keeps the latest record of each key")]
    public async Task A_mistaken_limit_at_the_point_is_named_and_not_applied(string mistake, string words)
    {
        await using var site = await LostCluster.StartAsync(1);
        await site.Kafka.CreateTopicAsync("orders", 1, ("retention.ms", "-1"));
        await site.NextPointAsync();
        await SetAsync(site, mistake);
        await site.NextPointAsync(count: 2);

        string said = (await RestoreAsync(site, "--as copy")).Succeeded().Out;

        Assert.Matches($"(?s)orders keeps its records forever.*orders {words}.*After the restore, copy keeps its records forever", said);
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await LostCluster.SendAsync(producer, new TopicPartition("copy", 0), "a", "a", "a");
        await UndoPageTests.AwaitRetentionAsync(site);
        Assert.Equal(3, (await site.ReadAsync(new TopicPartition("copy", 0))).Count);
        Assert.DoesNotContain("compact", site.Kafka.Broker.Image.Configurations.OfTopic("copy").Values);
    }

    [Fact]
    public async Task Records_that_no_point_has_are_named_as_a_gap_and_need_no_flag()
    {
        await using var site = await LostCluster.StartAsync(1);
        await using var producer = await FillAsync(site, "a0", "a1");
        await ExcludeAsync(site, "--add-config barnabas.remote.storage.backup.exclude.topics=orders");
        Assert.Contains("is now excluded", (await RestoreAsync(site, "--since start --yes")).Failed().Error);
        await LostCluster.SendAsync(producer, Orders, "never", "saved", "a4");
        await DeleteRecordsAsync(site, before: 4);
        await ExcludeAsync(site, "--delete-config barnabas.remote.storage.backup.exclude.topics");

        Assert.Contains("orders-0 has a gap: no restore point has offsets 2 to 3.", (await RestoreAsync(site, "--since start --dry-run")).Succeeded().Out);
        (await RestoreAsync(site, "--since start --yes")).Succeeded();

        await LostCluster.SendAsync(producer, Orders, "next");
        Assert.Equal([(0, "a0"), (1, "a1"), (4, "a4"), (5, "next")], await site.ReadAsync(Orders));
    }

    [Fact]
    public async Task A_tiered_topic_is_joined_from_the_segments_and_packs_of_several_points()
    {
        await using var site = await LostCluster.StartAsync(1, ("barnabas.remote.storage.sweep.interval.ms", "400"));
        await site.CreateTieredAsync("orders");
        await using var producer = site.Kafka.CreateProducer<string, string>();
        string[] keys = [.. Enumerable.Range(0, 9).Select(static offset => $"a{offset}")];
        for (int end = 3; end <= keys.Length; end += 3)
        {
            await LostCluster.SendAsync(producer, Orders, keys[(end - 3)..end]);
            await Poll.UntilAsync("the uploads", LostCluster.Bound, () => site.Files($"{end - 2:D20}-*.rsm-manifest").Length > 0);
            await site.NextPointAsync(count: 2);
            await DeleteRecordsAsync(site, before: end - 2);
        }

        (await RestoreAsync(site, "--since start --yes")).Succeeded();

        Assert.Equal(keys.Select(static (key, offset) => ((long)offset, key)), await site.ReadAsync(Orders));
    }

    [Fact]
    public async Task Records_that_a_mistaken_compaction_has_removed_come_back()
    {
        await using var site = await LostCluster.StartAsync(1, ("log.cleaner.backoff.ms", "50"));
        await using var producer = await FillAsync(site, [.. Enumerable.Repeat("a", 8)]);
        await SetAsync(site, "cleanup.policy=compact min.cleanable.dirty.ratio=0");
        await Poll.UntilAsync("compaction", LostCluster.Bound, async () => (await site.ReadAsync(Orders)).Count <= 2);
        await LostCluster.SendAsync(producer, Orders, "b");
        await site.NextPointAsync(count: 3);

        (await RestoreAsync(site, "--since start --yes")).Succeeded();

        Assert.Equal(Enumerable.Range(0, 9), (await site.ReadAsync(Orders)).Select(static record => (int)record.Offset));
    }

    [Fact]
    public async Task A_topic_stays_and_takes_records_again_if_its_backup_has_wrong_bytes()
    {
        await using var site = await LostCluster.StartAsync(1, ("barnabas.remote.storage.backup.interval.ms", "1000"));
        await using var producer = await FillAsync(site, "victim");
        string pack = Assert.Single(site.Files("*.pack"), static path => File.ReadAllText(path).Contains("victim"));
        File.WriteAllBytes(pack, [1, .. File.ReadAllBytes(pack)[1..]]);

        Assert.Contains("is missing or damaged", (await RestoreAsync(site, "--since start --yes --accept-loss")).Failed().Error);

        await LostCluster.SendAsync(producer, Orders, "next");
        Assert.Equal([(0, "victim"), (1, "next")], await site.ReadAsync(Orders));
    }

    [Fact]
    public async Task A_topic_with_an_open_transaction_is_not_replaced()
    {
        await using var site = await LostCluster.StartAsync(1);
        await using var producer = await FillAsync(site, "a0");
        await using var payer = site.Kafka.CreateProducer<string, string>(new ProducerOptions { TransactionalId = "payer" });
        await payer.InitTransactionsAsync();
        payer.BeginTransaction();
        await LostCluster.SendAsync(payer, Orders, "open");

        Assert.Contains("A transaction is open", (await RestoreAsync(site, "--since start --yes")).Failed().Error);

        await payer.CommitTransactionAsync();
        await Poll.UntilAsync("the marker", LostCluster.Bound, async () => await site.EndAsync(Orders) == 3);
        (await RestoreAsync(site, "--since start --yes")).Succeeded();
        Assert.Equal([(0, "a0"), (1, "open")], await site.ReadAsync(Orders));
    }

    [Fact]
    public async Task A_replacement_that_was_killed_can_be_given_up_or_repeated()
    {
        await using var site = await LostCluster.StartAsync(1);
        await using var producer = await FillAsync(site, "a0");
        string cluster = (await site.Kafka.Admin.DescribeClusterAsync()).ClusterId!;
        var fence = new Protocol.Copying.MirrorSetting("backup", cluster, site.Kafka.Broker.Image.Topics.Find("orders")!.Id);
        await SetAsync(site, $"barnabas.mirror={fence.AsOriginalIf(true)}");
        await SetAsync(site, "barnabas.mirror=default");
        await LostCluster.SendAsync(producer, Orders, "a1");

        await SetAsync(site, $"barnabas.mirror={fence.AsOriginalIf(true)}");
        await site.NextPointAsync();
        Assert.DoesNotContain("Delete it", (await RestoreAsync(site, "")).Failed().Error);
        Assert.Contains("barnabas undo orders", (await RestoreAsync(site, "--since start --yes")).Succeeded().Error);

        // The topic is now another one, so the same command never replaces it with the old records.
        await LostCluster.SendAsync(producer, Orders, "a2");
        Assert.Contains("never overwrites", (await RestoreAsync(site, "--since start --yes")).Failed().Error);
        Assert.Equal([(0, "a0"), (1, "a1"), (2, "a2")], await site.ReadAsync(Orders));
    }

    [Fact]
    public async Task A_topic_is_not_replaced_while_a_group_without_members_commits()
    {
        await using var site = await LostCluster.StartAsync(1, ("barnabas.remote.storage.backup.interval.ms", "500"));
        await using var producer = await FillAsync(site, "a0", "a1");
        int commits = 0;
        await CommitAsync();

        Task<ToolResult> restore = Task.Run(() => RestoreAsync(site, "--since start --yes"));
        while (!restore.IsCompleted)
        {
            await CommitAsync();
        }

        Assert.Matches("committed offsets meanwhile.*: job", (await restore).Failed().Error);
        (await RestoreAsync(site, "--since start --yes")).Succeeded();
        Assert.Equal($"{commits}", (await site.Kafka.Admin.ListConsumerGroupOffsetsAsync("job"))[Orders].Value?.Metadata);

        async Task CommitAsync()
        {
            Dictionary<TopicPartition, OffsetAndMetadata> offsets = new() { [Orders] = new OffsetAndMetadata(1, $"{++commits}") };
            (await site.Kafka.Admin.AlterConsumerGroupOffsetsAsync("job", offsets)).EnsureSuccess();
        }
    }

    [Fact]
    public async Task A_topic_is_not_replaced_by_one_with_fewer_replicas()
    {
        await using var site = await LostCluster.StartAsync(3);
        await using var producer = await FillAsync(site, "a0");
        await site.Kafka.Node(3).StopAsync();
        await Poll.UntilAsync("the broker is gone", LostCluster.Bound, () => site.Kafka.Nodes.Take(2).All(
            static node => node.Broker.Image.Cluster.Broker(3) is { Fenced: true }));

        Assert.Contains("Start the missing brokers", (await RestoreAsync(site, "--since start --yes")).Failed().Error);
        Assert.Equal([(0, "a0")], await site.ReadAsync(Orders));
    }

    [Fact]
    public async Task A_repeated_restore_never_takes_the_incomplete_topic_for_the_original()
    {
        await using var site = await LostCluster.StartAsync(1);
        await using var producer = await FillAsync(site, "a0");
        string cluster = (await site.Kafka.Admin.DescribeClusterAsync()).ClusterId!;
        var filling = new Protocol.Copying.MirrorSetting("backup", cluster, site.Kafka.Broker.Image.Topics.Find("orders")!.Id);
        await DeleteAsync();
        await site.Kafka.CreateTopicAsync("orders", 1, ("barnabas.mirror", $"{filling}"));
        await site.NextPointAsync(count: 2);
        long later = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        await DeleteAsync();

        Assert.Contains("Choose a time before that restore began", (await RestoreAsync(site, $"--since {later}")).Failed().Error);

        (await RestoreAsync(site, "--since start")).Succeeded();
        Assert.Equal([(0, "a0")], await site.ReadAsync(Orders));

        async Task DeleteAsync()
        {
            (await OurTool.RunAsync("topics", $"delete orders --yes --bootstrap-server {site.Kafka.BootstrapServers}")).Succeeded();
            await Poll.UntilAsync("the deletion", LostCluster.Bound, () => site.Kafka.Broker.Image.Topics.Find("orders") is null);
        }
    }

    private static async Task<KafkaProducer<string, string>> FillAsync(LostCluster site, params string[] keys)
    {
        await site.Kafka.CreateTopicAsync("orders", 1, ("internal.segment.bytes", "1024"));
        var producer = site.Kafka.CreateProducer<string, string>();
        await LostCluster.SendAsync(producer, Orders, keys);
        await site.NextPointAsync();
        return producer;
    }

    private static async Task DeleteRecordsAsync(LostCluster site, long before) =>
        (await site.Kafka.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [Orders] = before })).EnsureSuccess();

    private static async Task SetAsync(LostCluster site, string settings) =>
        (await OurTool.RunAsync("topics", $"set orders {settings} --yes --bootstrap-server {site.Kafka.BootstrapServers}")).Succeeded();

    private static async Task ExcludeAsync(LostCluster site, string change)
    {
        string flags = $"--bootstrap-server {site.Kafka.BootstrapServers} --alter --entity-type brokers --entity-default {change}";
        (await OurTool.RunAsync("configs", flags)).Succeeded();
        await site.NextPointAsync(count: 3);
    }

    private static Task<ToolResult> RestoreAsync(LostCluster site, string flags) => OurTool.RunAsync(
        "restore",
        ["--config", site.WriteConfiguration(1), .. OurTool.Words($"--topic orders --bootstrap-server {site.Kafka.BootstrapServers} {flags}")]);
}
