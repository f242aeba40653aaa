using System.Text.RegularExpressions;
using Barnabas.Client;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Copying;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Restoring;

/// <summary>The ways in which <c>barnabas restore --topic</c> could bring back the wrong records.</summary>
[Slow]
public sealed class TopicRestoreTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    [Fact]
    public async Task A_killed_copy_is_recognized_and_never_taken_for_the_deleted_topic()
    {
        await using var site = await LostCluster.StartAsync(1);
        await FillAsync(site, [], "a0", "a1");
        await DeleteAsync(site);

        // This is what the command leaves if it is killed.
        await FillAsync(site, [], "a0");
        string copying = $"--bootstrap-server {site.Kafka.BootstrapServers} --alter --topic orders --add-config barnabas.mirror=copying:backup/x";
        (await OurTool.RunAsync("configs", copying)).Succeeded();
        string advice = (await RestoreAsync(site)).Failed().Error;
        Assert.Contains("Finish the restore with barnabas undo orders", advice);

        await site.NextPointAsync();
        (await site.Kafka.Admin.DeleteTopicsAsync(["orders"])).EnsureSuccess();
        await UntilGoneAsync(site);
        string choice = (await RestoreAsync(site)).Failed().Error;
        Assert.Contains("Several topics named orders have been deleted", choice);
        Assert.Contains("with 2 offsets", choice);

        (await RestoreAsync(site, Regex.Match(choice, @"with 2 offsets.*(--point \d+)").Groups[1].Value)).Succeeded();
        Assert.Equal([(0, "a0"), (1, "a1")], await site.ReadAsync(Orders));
    }

    [Fact]
    public async Task A_topic_comes_back_with_its_start_its_offsets_and_its_end()
    {
        await using var site = await LostCluster.StartAsync(1);
        await site.Kafka.CreateTopicAsync("orders", 2);
        await using var payer = site.Kafka.CreateProducer<string, string>(new ProducerOptions { TransactionalId = "payer" });
        await payer.InitTransactionsAsync();
        payer.BeginTransaction();
        await LostCluster.SendAsync(payer, Orders, "deleted", "a1", "a2");
        await payer.CommitTransactionAsync();
        payer.BeginTransaction();
        await LostCluster.SendAsync(payer, Orders, "aborted");
        await payer.AbortTransactionAsync();
        await Poll.UntilAsync("the marker", LostCluster.Bound, async () => await site.EndAsync(Orders) == 6);
        (await site.Kafka.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [Orders] = 1 })).EnsureSuccess();
        await DeleteAsync(site);

        Assert.Contains("Copied 2 records into orders, at their old offsets", (await RestoreAsync(site)).Succeeded().Out);

        await using var producer = site.Kafka.CreateProducer<string, string>();
        await LostCluster.SendAsync(producer, Orders, "next");
        Assert.Equal([(1, "a1"), (2, "a2"), (6, "next")], await site.ReadAsync(Orders));
        var starts = await site.Kafka.Admin.ListOffsetsAsync(new Dictionary<TopicPartition, OffsetSpec> { [Orders] = OffsetSpec.Earliest });
        Assert.Equal(1, starts[Orders].Value.Offset);
        Assert.Equal(["retention.bytes", "retention.ms"], site.Kafka.Broker.Image.Configurations.OfTopic("orders").Keys);
    }

    [Fact]
    public async Task A_compacted_topic_comes_back_with_its_records_without_keys_although_another_point_is_lost()
    {
        await using var site = await LostCluster.StartAsync(1, LostCluster.NoHistory);
        await site.Kafka.CreateTopicAsync("other", 1);
        await DeleteAsync(site, "other");
        string[] ofOther = [.. site.Files("*.point").Where(static path => File.ReadAllText(path).Contains("\"other\""))];
        await FillAsync(site, [], null!, "a1");
        string compact = $"--bootstrap-server {site.Kafka.BootstrapServers} --alter --topic orders --add-config cleanup.policy=compact";
        (await OurTool.RunAsync("configs", compact)).Succeeded();
        await UntilCompactedAsync();
        await DeleteAsync(site);
        Array.ForEach(ofOther, File.Delete);

        Assert.Contains("restore point may contain orders", (await RestoreAsync(site)).Failed().Error);
        (await RestoreAsync(site, "--accept-loss")).Succeeded();
        Assert.Equal([(0, null!), (1, "a1")], await site.ReadAsync(Orders));
        await UntilCompactedAsync();

        Task UntilCompactedAsync() => Poll.UntilAsync(
            "the setting", LostCluster.Bound, () => site.Kafka.Broker.Image.Configurations.OfTopic("orders").ContainsValue("compact"));
    }

    [Fact]
    public async Task A_transaction_whose_abort_marker_is_lost_does_not_commit_with_the_next()
    {
        // The first sweep, which would join the packs, comes after 60 rounds.
        await using var site = await LostCluster.StartAsync(1, ("barnabas.remote.storage.backup.interval.ms", "1000"));
        await site.Kafka.CreateTopicAsync("orders", 1);
        await using var payer = site.Kafka.CreateProducer<string, string>(new ProducerOptions { TransactionalId = "payer" });
        await payer.InitTransactionsAsync();
        payer.BeginTransaction();
        await LostCluster.SendAsync(payer, Orders, "aborted");
        await site.NextPointAsync();
        string[] before = site.Files("*.pack");
        await payer.AbortTransactionAsync();
        await Poll.UntilAsync("the marker", LostCluster.Bound, async () => await site.EndAsync(Orders) == 2);
        await site.NextPointAsync();
        string[] withMarker = [.. site.Files("*.pack").Except(before)];
        payer.BeginTransaction();
        await LostCluster.SendAsync(payer, Orders, "committed");
        await payer.CommitTransactionAsync();
        await DeleteAsync(site);
        Array.ForEach(withMarker, File.Delete);

        (await RestoreAsync(site, "--accept-loss")).Succeeded();
        Assert.Equal([(2, "committed")], await site.ReadAsync(Orders));
    }

    [Fact]
    public async Task A_transaction_that_commits_after_the_point_is_named()
    {
        await using var site = await LostCluster.StartAsync(1);
        await FillAsync(site, [], "a0");
        await using var payer = site.Kafka.CreateProducer<string, string>(new ProducerOptions { TransactionalId = "payer" });
        await payer.InitTransactionsAsync();
        payer.BeginTransaction();
        await LostCluster.SendAsync(payer, Orders, "open");
        await DeleteAsync(site);
        await payer.CommitTransactionAsync();

        Assert.Contains("from offset 1 is aborted, although it may have committed", (await RestoreAsync(site)).Succeeded().Out);
        Assert.Equal([(0, "a0")], await site.ReadAsync(Orders));
    }

    [Fact]
    public async Task The_offsets_of_a_lost_last_pack_are_not_used_again()
    {
        // The first sweep, which would join the packs, comes after 60 rounds.
        await using var site = await LostCluster.StartAsync(1, ("barnabas.remote.storage.backup.interval.ms", "1000"));
        await FillAsync(site, [], "a0");
        await site.NextPointAsync();
        string[] before = site.Files("*.pack");
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await LostCluster.SendAsync(producer, Orders, "lost");
        await DeleteAsync(site);
        Array.ForEach([.. site.Files("*.pack").Except(before)], File.Delete);

        (await RestoreAsync(site, "--accept-loss")).Succeeded();
        await LostCluster.SendAsync(producer, Orders, "next");
        Assert.Equal([(0, "a0"), (2, "next")], await site.ReadAsync(Orders));
    }

    [Fact]
    public async Task A_lost_segment_is_said_to_be_skipped()
    {
        await using var site = await LostCluster.StartAsync(1);
        await site.CreateTieredAsync("orders");
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await LostCluster.SendAsync(producer, Orders, "a0", "lost", "a2", "a3");
        await Poll.UntilAsync("the uploads", LostCluster.Bound, () => site.Files($"{2:D20}-*.rsm-manifest").Length > 0);
        await DeleteAsync(site);
        Array.ForEach(site.Files($"{1:D20}-*.log"), File.Delete);

        Assert.Contains("for offsets 1 to 1, and consumers skip them.", (await RestoreAsync(site, "--accept-loss")).Succeeded().Out);
        Assert.Equal([(0, "a0"), (2, "a2"), (3, "a3")], await site.ReadAsync(Orders));
    }

    [Fact]
    public async Task A_tiered_topic_comes_back_although_its_uploads_were_stopped()
    {
        await using var site = await LostCluster.StartAsync(1);
        (string, string)[] settings =
        [
            ("remote.storage.enable", "true"), ("remote.log.copy.disable", "true"),
            ("retention.ms", "3600000"), ("local.retention.ms", "3600000"),
            ("retention.bytes", "5000000"), ("local.retention.bytes", "5000000"),
        ];
        await FillAsync(site, settings, "a0");
        await DeleteAsync(site);

        (await RestoreAsync(site)).Succeeded();
        Assert.Equal([(0, "a0")], await site.ReadAsync(Orders));
        var restored = site.Kafka.Broker.Image.Configurations.OfTopic("orders");
        Assert.Equal(("true", LiftedLimit.Value), (restored["remote.log.copy.disable"], restored["retention.bytes"]));
    }

    [Fact]
    public async Task A_topic_comes_back_without_a_setting_that_only_earlier_versions_of_Kafka_accept()
    {
        await using var site = await LostCluster.StartAsync(1, LostCluster.NoHistory);
        await FillAsync(site, [("segment.bytes", "2000000"), ("segment.ms", "3600000")], "a0");
        await DeleteAsync(site);
        foreach (string point in site.Files("*.point"))
        {
            File.WriteAllText(point, File.ReadAllText(point).Replace("\"2000000\"", "\"20000\"", StringComparison.Ordinal));
        }

        Assert.Contains("comes back without segment.bytes", (await RestoreAsync(site)).Succeeded().Out);
        Assert.Equal([(0, "a0")], await site.ReadAsync(Orders));
        Assert.Equal(["retention.bytes", "retention.ms", "segment.ms"], site.Kafka.Broker.Image.Configurations.OfTopic("orders").Keys);
    }

    [Fact]
    public async Task A_topic_comes_back_with_its_replicas_while_a_broker_is_down()
    {
        await using var site = await LostCluster.StartAsync(3);
        await FillAsync(site, [], "a0");
        await DeleteAsync(site);
        await site.Kafka.Node(3).StopAsync();

        (await RestoreAsync(site)).Succeeded();

        Assert.Equal([(0, "a0")], await site.ReadAsync(Orders));
        Assert.Equal(3, site.Kafka.Broker.Image.Topics.Partition("orders", 0)!.Replicas.Length);
    }

    private static async Task FillAsync(LostCluster site, (string, string)[] settings, params string[] keys)
    {
        await site.Kafka.CreateTopicAsync("orders", 1, settings);
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await LostCluster.SendAsync(producer, Orders, keys);
    }

    private static async Task DeleteAsync(LostCluster site, string topic = "orders")
    {
        await site.NextPointAsync();
        (await site.Kafka.Admin.DeleteTopicsAsync([topic])).EnsureSuccess();
        await UntilGoneAsync(site, topic);
        await site.NextPointAsync();
    }

    private static Task UntilGoneAsync(LostCluster site, string topic = "orders") =>
        Poll.UntilAsync("the deletion", LostCluster.Bound, () => site.Kafka.Broker.Image.Topics.Find(topic) is null);

    private static Task<ToolResult> RestoreAsync(LostCluster site, string flags = "") => OurTool.RunAsync(
        "restore",
        ["--config", site.WriteConfiguration(1), .. OurTool.Words($"--topic orders --bootstrap-server {site.Kafka.BootstrapServers} {flags}")]);
}
