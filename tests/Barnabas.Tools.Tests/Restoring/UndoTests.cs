using System.Text.Json;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Copying;
using Barnabas.Tools.Tests.Running;
using static Barnabas.Tools.Tests.Restoring.UndoBench;

namespace Barnabas.Tools.Tests.Restoring;

/// <summary>What <c>barnabas undo</c> finds, brings back and reports.</summary>
[Slow]
public sealed class UndoTests
{
    /// <summary>No point comes by itself, so a command that waits for one fails.</summary>
    private static readonly (string, string) OnlyOnDemand = ("barnabas.remote.storage.backup.interval.ms", "600000");

    /// <summary>Points are thinned out after 60 rounds, and the one before the mistake has to outlast a slow machine.</summary>
    private static readonly (string, string) EverySecond = ("barnabas.remote.storage.backup.interval.ms", "1000");

    [Theory]
    [InlineData("undo orders")]
    [InlineData("restore --topic orders --since start")]
    public async Task The_preview_and_the_last_lines_name_the_records_that_no_point_has(string command)
    {
        await using var site = await LostCluster.StartAsync(1, OnlyOnDemand);
        await site.WriteAsync(Orders, "a0", "a1");
        await SaveAsync(site);
        await site.WriteAsync(Orders, "lost", "lost");
        await site.DeleteRecordsAsync(before: 4);
        await site.WriteAsync(Orders, "a4");
        const string Gap = "orders-0 has a gap: no restore point has offsets 2 to 3.";

        Assert.Contains(Gap, (await RunAsync(site, $"{command} --dry-run")).Succeeded().Lines);
        string[] lines = (await RunAsync(site, $"{command} --yes")).Succeeded().Lines;

        Assert.Equal(["orders-0 has offsets 0 to 4, except for 2 offsets.", Gap], lines[^2..]);
        Assert.Equal([(0, "a0"), (1, "a1"), (4, "a4")], await site.ReadAsync(Orders));
        Assert.Contains("nothing to undo", (await site.UndoAsync()).Succeeded().Out);
    }

    [Fact]
    public async Task The_last_lines_name_the_lost_records_of_a_partition_that_was_empty_at_the_point()
    {
        await using var site = await LostCluster.StartAsync(1, OnlyOnDemand);
        var second = new TopicPartition("orders", 1);
        await site.Kafka.CreateTopicAsync("orders", 2);
        await site.WriteAsync(Orders, "a0");
        await SaveAsync(site);
        await site.WriteAsync(second, "lost", "lost", "b2");
        (await site.Kafka.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [Orders] = 1, [second] = 2 })).EnsureSuccess();

        string[] lines = (await site.UndoAsync()).Succeeded().Lines;

        Assert.Equal(["orders-1 has offsets 2 to 2.", "orders-1 has a gap: no restore point has offsets 0 to 1."], lines[^2..]);
    }

    [Fact]
    public async Task Without_an_address_undo_calls_the_listener_in_the_file()
    {
        await using var site = await LostCluster.StartAsync(1);
        await site.Kafka.CreateTopicAsync("orders");
        await site.WriteAsync(Orders, "a0");
        await site.DeleteOrdersAsync();
        string file = site.WriteConfiguration(1), text = await File.ReadAllTextAsync(file);
        await File.WriteAllTextAsync(file, text.Replace("//127.0.0.1:0", $"//{site.Kafka.BootstrapServers}", StringComparison.Ordinal));

        (await OurTool.RunAsync("undo", ["orders", "--yes", "--config", file])).Succeeded();

        Assert.Equal(["a0"], await site.ReadAsync(Orders, static record => record.Key));
    }

    [Fact]
    public async Task Only_undo_replaces_a_topic_that_was_created_again_and_it_names_the_settings_that_it_drops()
    {
        await using var site = await LostCluster.StartAsync(1);
        await site.Kafka.CreateTopicAsync("orders", 1, ("compression.type", "lz4"));
        await site.WriteAsync(Orders, "a0");
        await site.DeleteOrdersAsync();
        await site.Kafka.CreateTopicAsync("orders", 1, ("compression.type", "lz4"), ("max.message.bytes", "5000000"));
        await site.WriteAsync(Orders, "b0");

        foreach (string command in new[] { "restore --topic orders --yes", "restore --topic orders --since start --yes" })
        {
            Assert.Matches("never overwrites.*barnabas undo orders", (await RunAsync(site, command)).Failed().Error);
        }

        Assert.Equal([(0, "b0")], await site.ReadAsync(Orders));
        Assert.Contains("are dropped: max.message.bytes=5000000.", (await site.UndoAsync("--dry-run")).Succeeded().Out);
        (await site.UndoAsync()).Succeeded();
        Assert.Equal([(0, "a0"), (1, "b0")], await site.ReadAsync(Orders));
    }

    [Fact]
    public async Task A_dry_run_without_a_cluster_does_not_advise_starting_one()
    {
        await using var site = await LostCluster.StartAsync(1);
        await site.WriteAsync(Orders, "a0");
        await site.NextPointAsync();
        string[] flags = ["--topic", "orders", "--dry-run", "--bootstrap-server", $"127.0.0.1:{Ports.Next()}"];

        ToolResult preview = (await OurTool.RunAsync("restore", [.. flags, "--config", site.WriteConfiguration(1)])).Succeeded();

        Assert.Contains("A dry run needs no cluster", preview.Error);
        Assert.DoesNotContain("server start", preview.Error);
    }

    [Fact]
    public async Task A_new_topic_with_more_partitions_transactions_and_groups_follows_the_deleted_one()
    {
        await using var site = await LostCluster.StartAsync(1);
        await site.Kafka.CreateTopicAsync("orders", 1);
        await site.WriteAsync(Orders, "a0", "a1", "a2");
        await site.CommitAsync(1);
        await site.CommitAsync(2, "stopped");
        await site.CommitAsync(3, "current");
        await site.DeleteOrdersAsync();
        await site.Kafka.CreateTopicAsync("orders", 2);
        await using var payer = site.Kafka.CreateProducer<string, string>(new ProducerOptions { TransactionalId = "payer" });
        await payer.InitTransactionsAsync();
        payer.BeginTransaction();
        await LostCluster.SendAsync(payer, Orders, "aborted");
        await payer.AbortTransactionAsync();
        payer.BeginTransaction();
        await LostCluster.SendAsync(payer, Orders, "b2");
        await payer.CommitTransactionAsync();
        await Poll.UntilAsync("the marker", LostCluster.Bound, async () => await site.EndAsync(Orders) == 4);
        await site.WriteAsync(new TopicPartition("orders", 1), "c0");
        await site.CommitAsync(3);
        await site.CommitAsync(4, "current");

        string said = (await site.UndoAsync()).Succeeded().Out;

        Assert.Contains("The deleted topic had 1 partition, and the new one 2.", said);
        Assert.Contains("barnabas groups seek billing --topic orders --partition 0 --to 1", said);
        Assert.DoesNotMatch("(stopped|current) may have skipped", said);
        Assert.Equal([6, 2, 7], [await site.CommittedAsync(), await site.CommittedAsync("stopped"), await site.CommittedAsync("current")]);
        await site.WriteAsync(Orders, "next");
        await site.UndoAsync();
        Assert.Equal([(0, "a0"), (1, "a1"), (2, "a2"), (5, "b2"), (7, "next")], await site.ReadAsync(Orders));
        Assert.Equal([(0, "c0")], await site.ReadAsync(new TopicPartition("orders", 1)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_new_topic_is_not_taken_for_a_restored_one_if_its_point_has_no_committed_record(bool commitsLater)
    {
        await using var site = await LostCluster.StartAsync(1, OnlyOnDemand);
        await site.WriteAsync(Orders, "a0");
        (await UndoPageTests.RunAsync(site, "topics delete orders --yes")).Succeeded();
        await site.UntilGoneAsync(Orders.Topic);
        await site.Kafka.CreateTopicAsync("orders", 1);
        await using var payer = site.Kafka.CreateProducer<string, string>(new ProducerOptions { TransactionalId = "payer" });
        await payer.InitTransactionsAsync();
        payer.BeginTransaction();
        await LostCluster.SendAsync(payer, Orders, "b0");
        await SaveAsync(site);
        await (commitsLater ? payer.CommitTransactionAsync() : payer.AbortTransactionAsync());
        await Poll.UntilAsync("the marker", LostCluster.Bound, async () => await site.EndAsync(Orders) == 2);

        (await site.UndoAsync()).Succeeded();

        (long, string)[] expected = commitsLater ? [(0, "a0"), (1, "b0")] : [(0, "a0")];
        Assert.Equal(expected, await site.ReadAsync(Orders));
        Assert.Contains("nothing to undo", (await site.UndoAsync()).Succeeded().Out);
    }

    [Fact]
    public async Task A_group_returns_to_its_offsets_through_several_restores()
    {
        await using var site = await LostCluster.StartAsync(1, EverySecond);
        await site.WriteAsync(Orders, "a0", "a1");
        await site.CommitAsync(1);
        await site.NextPointAsync();
        long inFirst = await UndoPageTests.NextMillisecondAsync();
        await site.DeleteOrdersAsync();
        await site.WriteAsync(Orders, "b0", "b1");
        await site.CommitAsync(1);
        await site.NextPointAsync();
        long inSecond = await UndoPageTests.NextMillisecondAsync();
        (await site.UndoAsync()).Succeeded();
        await site.NextPointAsync();
        await site.CommitAsync(4);
        await site.DeleteRecordsAsync(before: 4);
        (await site.UndoAsync()).Succeeded();

        (await site.UndoAsync($"--since {inSecond} --yes", "--group billing")).Succeeded();
        Assert.Equal(3, await site.CommittedAsync());
        (await site.UndoAsync($"--since {inFirst} --yes", "--group billing")).Succeeded();
        Assert.Equal(1, await site.CommittedAsync());
    }

    [Fact]
    public async Task A_deleted_topic_comes_back_once_and_json_has_only_the_result()
    {
        await using var site = await LostCluster.StartAsync(1);
        await site.NextPointAsync();
        Assert.Contains("no topic orders", (await site.UndoAsync()).Failed().Error);
        await site.WriteAsync(Orders, "a0", "a1");
        await site.DeleteOrdersAsync();

        JsonElement result = JsonElement.Parse((await site.UndoAsync("--yes --output json")).Succeeded().Out);

        Assert.Equal(2, result[0].GetProperty("end").GetInt64());
        Assert.Contains("nothing to undo", (await site.UndoAsync()).Succeeded().Out);
        Assert.Contains("never overwrites", (await RunAsync(site, "restore --topic orders --yes")).Failed().Error);
        Assert.Equal([(0, "a0"), (1, "a1")], await site.ReadAsync(Orders));
        await site.UntilSetAsync("retention.ms", null);
    }

    [Fact]
    public async Task A_refused_restore_shows_its_preview_in_the_chosen_form()
    {
        await using var site = await LostCluster.StartAsync(1);
        await site.WriteAsync(Orders, "a0", "a1");
        await site.NextPointAsync();

        string json = (await RunAsync(site, "restore --topic orders --since start --output json")).Failed().Out;
        string table = (await RunAsync(site, "restore --topic orders --since start --output table")).Failed().Out;

        Assert.Equal(2, JsonElement.Parse(json)[0].GetProperty("end").GetInt64());
        Assert.Matches("Start.*End.*Lost", table);
    }

    [Fact]
    public async Task A_limit_that_would_delete_restored_records_stays_lifted()
    {
        await using var site = await LostCluster.StartAsync(1);
        await site.Kafka.CreateTopicAsync("orders", 1, ("retention.ms", "7200000"), ("internal.segment.bytes", "1024"));
        await using var producer = site.Kafka.CreateProducer<string, string>();
        long now = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();

        // A young first segment keeps the old one behind it until a point has both.
        await producer.SendAsync(new("orders", 0, now, "young", new string('.', 700)));
        await producer.SendAsync(new("orders", 0, now - 86_400_000, "old", new string('.', 700)));
        await producer.SendAsync(new("orders", 0, now, "last", new string('.', 700)));
        await site.NextPointAsync();
        await site.DeleteRecordsAsync(before: 1);
        string said = (await site.UndoAsync()).Succeeded().Out;

        Assert.Contains("  barnabas topics set orders retention.ms=7200000", said);
        await UndoPageTests.AwaitRetentionAsync(site);
        Assert.Contains("A restore has lifted retention.ms of", (await UndoPageTests.RunAsync(site, "topics describe orders")).Error);
        Assert.Equal([(0, "young"), (1, "old"), (2, "last")], await site.ReadAsync(Orders));
    }

    [Fact]
    public async Task An_open_transaction_prevents_the_replacement_even_if_its_records_were_deleted()
    {
        await using var site = await LostCluster.StartAsync(1);
        await site.WriteAsync(Orders, "a0");
        await using var payer = site.Kafka.CreateProducer<string, string>(new ProducerOptions { TransactionalId = "payer" });
        await payer.InitTransactionsAsync();
        payer.BeginTransaction();
        await LostCluster.SendAsync(payer, Orders, "open");
        (await UndoPageTests.RunAsync(site, "topics empty orders --yes")).Succeeded();

        Assert.Contains("A transaction is open", (await site.UndoAsync()).Failed().Error);

        await payer.CommitTransactionAsync();
        await Poll.UntilAsync("the marker", LostCluster.Bound, async () => await site.EndAsync(Orders) == 3);
        await site.UntilSetAsync(MirrorSetting.Key, null);
        (await site.UndoAsync()).Succeeded();
        Assert.Equal([(0, "a0"), (1, "open")], await site.ReadAsync(Orders));
    }

    [Fact]
    public async Task Ordinary_retention_is_no_mistake()
    {
        await using var site = await LostCluster.StartAsync(1);
        await site.Kafka.CreateTopicAsync("orders", 1, ("retention.bytes", "2000"), ("internal.segment.bytes", "1024"));
        await site.WriteAsync(Orders, "a0", "a1");
        await site.NextPointAsync();
        await site.WriteAsync(Orders, "a2", "a3", "a4");
        await site.UntilPromisedAsync("the expiry", static now => now.GetProperty("partitions")[0].GetProperty("start").GetInt64() >= 2);

        Assert.Contains("nothing to undo", (await site.UndoAsync()).Succeeded().Out);
    }

    [Fact]
    public async Task A_limit_that_has_deleted_nothing_is_put_back_without_a_replacement()
    {
        await using var site = await LostCluster.StartAsync(1, EverySecond);
        await site.WriteAsync(Orders, "a0");
        await site.NextPointAsync();
        Guid id = site.Kafka.Broker.Image.Topics.Find("orders")!.Id;
        await site.SetAsync("retention.ms", "3600000");

        Assert.Contains("orders keeps its records forever, as before.", (await site.UndoAsync()).Succeeded().Out);

        await site.UntilSetAsync("retention.ms", null);
        Assert.Equal(id, site.Kafka.Broker.Image.Topics.Find("orders")!.Id);
        Assert.Contains("nothing to undo", (await site.UndoAsync()).Succeeded().Out);
    }

    [Fact]
    public async Task A_retention_that_still_deletes_is_corrected()
    {
        await using var site = await LostCluster.StartAsync(1, EverySecond);
        await site.WriteAsync(Orders, "a0", "a1");
        await site.NextPointAsync();
        await site.SetAsync("retention.ms", "1");
        await site.UntilPromisedAsync("the expiry", static now => now.GetProperty("partitions")[0].GetProperty("start").GetInt64() == 2);

        (await site.UndoAsync()).Succeeded();

        await UndoPageTests.AwaitRetentionAsync(site);
        Assert.Equal([(0, "a0"), (1, "a1")], await site.ReadAsync(Orders));
        await site.UntilSetAsync("retention.ms", null);
    }

    private static Task SaveAsync(LostCluster site) => Poll.UntilAsync("a restore point", LostCluster.Bound, async () =>
        await Operations.Topics.RestorePoints.SaveAsync((AdminClient)site.Kafka.Admin, "orders", LostCluster.Bound, TimeProvider.System, default)
            is { IsSaved: true, IsConsistent: true });

    private static Task<ToolResult> RunAsync(LostCluster site, string command) =>
        UndoPageTests.RunAsync(site, $"{command} --config config/server.properties");
}
