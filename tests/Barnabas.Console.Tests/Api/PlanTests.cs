using System.Net;
using System.Text.Json.Nodes;
using Barnabas.Client;
using Barnabas.Protocol.Apis;
using Barnabas.Testing;
using Barnabas.Testing.Fakes;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class PlanTests(Shop shop)
{
    private Site Site => shop.Site;

    [Fact]
    public async Task A_plan_for_one_topic_does_not_delete_its_successor()
    {
        await Site.Cluster.CreateTopicAsync("planned-twice");
        var plan = await Site.CallAsync("DELETE topic/plan?topic=planned-twice");
        await Site.CallAsync($"DELETE topic?topic=planned-twice&{Shown(plan)}");
        await Site.Cluster.CreateTopicAsync("planned-twice");

        var refusal = await Site.CallAsync($"DELETE topic?topic=planned-twice&{Shown(plan)}", null, HttpStatusCode.Conflict);

        await Site.CallAsync($"DELETE topic?topic=planned-twice&{Shown(refusal["plan"]!)}");
    }

    [Fact]
    public async Task The_deletion_of_a_topic_that_is_being_written_says_that_the_topic_returns()
    {
        await using var site = await Site.StartAsync(new() { Configuration = Setting("auto.create.topics.enable", "true") });
        await site.Cluster.CreateTopicAsync("busy");
        var plan = await site.CallAsync("DELETE topic/plan?topic=busy");
        Assert.Empty(plan["warnings"]!.AsArray());
        await site.CallAsync("POST records?topic=busy", new { value = "" });

        var changed = (await site.CallAsync($"DELETE topic?topic=busy&{Shown(plan)}", null, HttpStatusCode.Conflict))["plan"]!;

        Assert.Contains("it will create the topic again", $"{changed["warnings"]}");
    }

    [Fact]
    public async Task A_protected_topic_is_marked_and_its_plans_are_refused()
    {
        await using var site = await Site.StartAsync();
        await site.Cluster.CreateTopicAsync("ledger");
        await site.CallAsync("PUT broker/config?broker=all", Setting("barnabas.topic.rule.keep", "protected=true"));

        await site.UntilAsync("GET topic?topic=ledger", static topic => (bool)topic["isProtected"]!);
        Assert.Contains("cannot be deleted", $"{(await site.CallAsync("DELETE topic/plan?topic=ledger"))["refusal"]}");
        var lower = await site.CallAsync("PUT topic/config/plan?topic=ledger", Setting("retention.ms", "1000"));
        Assert.Contains("protects topic ledger", $"{lower["refusal"]}");
        Assert.Contains("cannot be emptied", $"{(await site.CallAsync("DELETE topic/records/plan?topic=ledger"))["refusal"]}");
    }

    [Fact]
    public async Task A_deletion_asks_again_if_its_restore_point_cannot_be_saved()
    {
        using var directory = new TemporaryDirectory();
        string store = Directory.CreateDirectory(Path.Combine(directory.Path, "store")).FullName;
        await using var site = await Site.StartAsync(new KafkaClusterOptions
        {
            Configuration = new Dictionary<string, string>
            {
                ["barnabas.remote.storage.url"] = new Uri(store).AbsoluteUri,
                ["remote.log.manager.task.interval.ms"] = "100",
                ["rlmm.config.remote.log.metadata.topic.num.partitions"] = "1",
            },
        });
        await site.FillAsync("orders", 1, 3, Shop.Order);
        await site.UntilAsync("GET topic/backup?topic=orders", static backup => (bool)backup["savesPoint"]!);
        var plan = await site.CallAsync("DELETE topic/plan?topic=orders");

        // The first query finds out whether the topic has a backup.
        site.Cluster.Replies.Next(ApiKey.DescribeCluster, FakeReply.Answer(new Protocol.Messages.DescribeClusterResponse()));
        var changed = (await site.CallAsync($"DELETE topic?topic=orders&{Shown(plan)}", null, HttpStatusCode.Conflict))["plan"]!;

        Assert.Contains("could not be saved", $"{changed["warnings"]}");
        await site.CallAsync($"DELETE topic?topic=orders&{Shown(changed)}");
    }

    [Theory]
    [InlineData(-1, "earliest", 0, "100 records again and skip none")]
    [InlineData(0, "shift", 1, "up to 99 records again and skip up to 1")]
    [InlineData(0, "latest", 0, "0 records again and skip 1")]
    public async Task The_reset_of_a_queue_counts_what_is_settled(int unsettled, string to, int value, string expected)
    {
        string name = $"jobs-{to}";
        await Site.FillAsync(name, 1, 100, Shop.Order);
        (await Site.Cluster.Admin.AlterShareGroupOffsetsAsync(name, new Dictionary<TopicPartition, long> { [new(name, 0)] = 0 })).EnsureSuccess();
        await using (var consumer = Site.Cluster.CreateShareConsumer<string?, string>(name))
        {
            consumer.Subscribe([name]);
            var deliveries = await consumer.ReadAllAsync().Take(100).ToListAsync();
            await Task.WhenAll(deliveries.Where(one => one.Record.Offset != unsettled).Select(static one => one.AcceptAsync()));
        }

        var plan = await Site.CallAsync($"PUT queue/offsets/plan?group={name}", new { topic = name, to, value });

        Assert.Contains(expected, $"{plan["summary"]}{plan["warnings"]}");
        await Site.CallAsync($"PUT queue/offsets?group={name}&{Shown(plan)}", plan["details"]);
        await Site.CallAsync($"DELETE group?group={name}");
    }

    [Theory]
    [InlineData("min.compaction.lag.ms", "This keeps less data, and can delete up to 1 record of min.compaction.lag.ms.", "latest value")]
    [InlineData("delete.retention.ms", "This keeps less data.", "Tombstones are removed sooner")]
    public async Task Compacting_sooner_needs_a_confirmation(string key, string summary, string warning)
    {
        await Site.Cluster.CreateTopicAsync(key, 1, ("cleanup.policy", "compact"), (key, "2592000000"));
        await Site.CallAsync($"POST records?topic={key}", new { key = "aw==", value = "" });

        var plan = (await Site.CallAsync($"PUT topic/config?topic={key}&shown={{}}", Setting(key, "0"), HttpStatusCode.Conflict))["plan"]!;

        Assert.StartsWith(summary, $"{plan["warnings"]![0]}");
        Assert.Contains(warning, $"{plan["warnings"]}");
        await Site.CallAsync($"PUT topic/config?topic={key}&{Shown(plan)}", Setting(key, "0"));
    }

    [Fact]
    public async Task Settings_list_unset_keys_of_Barnabas_and_refuse_a_negative_size()
    {
        Assert.Contains("barnabas.balancer.throttle", $"{await Site.CallAsync("GET broker/config?broker=1")}");
        Assert.Contains("barnabas.check.records", $"{await Site.CallAsync("GET topic/config?topic=shop.orders")}");
        await Site.CallAsync("PUT topic/config?topic=shop.orders", Setting("retention.bytes", "-5"), HttpStatusCode.BadRequest);
        await Site.CallAsync("POST topic?topic=negative", new { config = Setting("retention.bytes", "-5") }, HttpStatusCode.BadRequest);
    }

    [Fact]
    public async Task A_stopped_redrive_says_how_many_records_it_has_copied()
    {
        await using var site = await Site.StartAsync();
        await site.FillAsync("failed", 1, 2000, static id => Shop.Order(id) with { Timestamp = null });
        await site.Cluster.CreateTopicAsync("retried");
        TaskCompletionSource arrived = new(TaskCreationOptions.RunContinuationsAsynchronously), released = new();
        site.Cluster.Replies.Next(ApiKey.EndTxn, FakeReply.Default);
        site.Cluster.Replies.Next(ApiKey.EndTxn, _ =>
        {
            arrived.SetResult();
            return FakeReply.When(released.Task);
        });
        var running = site.CallAsync("POST redrive?topic=failed&action=7", new { target = "retried", ends = new Dictionary<int, long> { [0] = 2000 } });
        await arrived.Task;

        Assert.Equal(500, (int)(await site.CallAsync("DELETE action?action=7"))["done"]!);
        released.SetResult();

        var result = await running;
        Assert.Equal((1000, true), ((int)result["records"]!, (bool)result["isStopped"]!));
    }

    internal static string Shown(JsonNode plan) => $"shown={Uri.EscapeDataString(plan["stakes"]!.ToJsonString())}";

    private static Dictionary<string, string> Setting(string key, string value) => new() { [key] = value };
}
