using System.Net;
using System.Text.Json.Nodes;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Records;
using Barnabas.Testing;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

/// <summary>Each redrive makes progress, and the pages show what is left.</summary>
public sealed class RedriveProgressApiTests
{
    private const string DeadLetters = "orders.billing.dead-letter", Target = "orders.billing.redrive";
    private const string Preview = $"POST redrive/preview?topic={DeadLetters}", Run = $"POST redrive?topic={DeadLetters}";

    [Fact]
    public async Task A_repeat_beyond_the_limit_is_continued_until_it_is_complete()
    {
        await using var site = await Site.StartAsync();
        await site.FillAsync(DeadLetters, 2, 10_003, Letter);
        await site.Cluster.CreateTopicAsync(Target);
        var repeat = new { again = true };

        Assert.Equal(10_000, await RedriveAsync(site, repeat));
        Assert.Equal(1, await RedriveAsync(site, new { again = true, records = new[] { new { partition = 0, offset = 2 } } }));
        Assert.Equal((3, true), await PreviewAsync(repeat));
        Assert.Equal((10_000, false), await PreviewAsync(new { again = true, startsOver = true }));
        Assert.Equal(3, await RedriveAsync(site, repeat));

        Assert.Equal((0, false), await PreviewAsync(new { }));
        Assert.Equal((10_000, false), await PreviewAsync(repeat));

        async Task<(int, bool)> PreviewAsync(object choice)
        {
            JsonNode preview = await site.CallAsync(Preview, choice);
            return ((int)preview["records"]!, (bool)preview["continuesRepeat"]!);
        }
    }

    [Fact]
    public async Task The_progress_is_deleted_only_with_the_stakes_of_its_plan()
    {
        const string Group = $"group={DeadLetters}.barnabas-redrive";
        await using var site = await Site.StartAsync();
        await site.FillAsync(DeadLetters, 1, 3, Letter);
        await site.Cluster.CreateTopicAsync(Target);
        await RedriveAsync(site, new { });

        await site.CallAsync($"DELETE group?{Group}", null, HttpStatusCode.Conflict);
        await site.CallAsync($"DELETE group/offsets?{Group}&topic={DeadLetters}", null, HttpStatusCode.Conflict);
        Assert.Equal(0, (int)(await site.CallAsync(Preview, new { }))["records"]!);

        JsonNode plan = await site.CallAsync($"DELETE group/plan?{Group}");
        Assert.Contains("a second time", $"{plan["warnings"]![0]}");
        await site.CallAsync($"DELETE group?{Group}&shown={Uri.EscapeDataString(plan["stakes"]!.ToJsonString())}");
        Assert.Equal(3, (int)(await site.CallAsync(Preview, new { }))["records"]!);
    }

    [Theory]
    [InlineData("cleanup.policy", "compact")]
    [InlineData("max.message.bytes", "2000")]
    public async Task The_error_names_the_record_that_the_target_refuses(string key, string value)
    {
        await using var site = await Site.StartAsync();
        await site.FillAsync(DeadLetters, 1, 5, static id => id == 2 ? new("", null, new string('x', 5000)) : Letter(id));
        await site.Cluster.CreateTopicAsync(Target, 1, (key, value));

        var refusal = await site.CallAsync(Run, new { target = Target, ends = new Dictionary<int, long> { [0] = 5 } }, HttpStatusCode.BadRequest);

        Assert.Contains($"refuses offset 2 of {DeadLetters}-0", (string?)refusal["error"]);
    }

    [Fact]
    public async Task The_list_and_the_group_show_what_waits()
    {
        await using var site = await Site.StartAsync();
        await site.FillAsync("orders", 1, 1, Letter);
        await site.CommitAsync("billing", "orders", 1);
        await site.Cluster.CreateTopicAsync(DeadLetters);
        await site.Cluster.CreateTopicAsync(Target);
        await using var producer = site.Cluster.CreateProducer<string?, string>(new() { TransactionalId = "billing" });
        await producer.InitTransactionsAsync();
        await using (var transaction = producer.BeginTransaction())
        {
            await Task.WhenAll(Enumerable.Range(0, 4).Select(id => producer.SendAsync(Letter(id) with { Topic = DeadLetters })));
            await transaction.CommitAsync();
        }

        await site.UntilAsync($"GET redrive?topic={DeadLetters}", static partitions => (int)partitions[0]!["waiting"]! > 0);
        await RedriveAsync(site, new { search = new { filter = ".id=0 OR .id=2" } });
        Assert.Equal("3 1", await WaitingAsync("search"));
        Assert.Equal("3 1", await WaitingAsync("latest"));

        await RedriveAsync(site, new { });
        Assert.Equal("", await WaitingAsync("search"));
        await site.UntilAsync("GET group?group=billing", static group => group["serviceDeadLetters"] is JsonArray and [{ } only] && (int?)only["waiting"] == 0);
        Assert.Equal(DeadLetters, (string?)(await site.CallAsync($"GET group?group={DeadLetters}.barnabas-redrive"))["redriveOf"]);

        async Task<string> WaitingAsync(string route)
        {
            JsonNode page = await site.CallAsync($"POST records/{route}?topic={DeadLetters}", new { onlyWaiting = true });
            return string.Join(' ', page["records"]!.AsArray().Select(static record => record!["offset"]));
        }
    }

    [Fact]
    public async Task An_offline_partition_is_named_and_holds_up_no_others()
    {
        await using var site = await Site.StartAsync(new KafkaClusterOptions { Brokers = 3 });
        NewTopic[] topics = [new(DeadLetters) { Assignments = [[3], [1]] }, new(Target) { Assignments = [[1]] }];
        (await site.Cluster.Admin.CreateTopicsAsync(topics)).EnsureSuccess();
        await using var producer = site.Cluster.CreateProducer<string?, string>();
        await Task.WhenAll(Enumerable.Range(0, 6).Select(id => producer.SendAsync(Letter(id) with { Topic = DeadLetters, Partition = id % 2 })));
        Assert.Equal(1, await RedriveAsync(site, new { records = new[] { new { partition = 0, offset = 0 } } }));
        await site.Cluster.Node(3).StopAsync();
        await site.UntilAsync($"GET topic?topic={DeadLetters}", static topic => (int)topic["partitions"]![0]!["leader"]! < 0);

        JsonArray progress = (await site.CallAsync($"GET redrive?topic={DeadLetters}")).AsArray();
        Assert.Equal([(1, null), (0, 3)], progress.Select(static partition => ((int)partition!["start"]!, (int?)partition["waiting"])));
        Assert.Equal("[0]", (await site.CallAsync(Preview, new { }))["offline"]!.ToJsonString());
        Assert.Equal(3, await RedriveAsync(site, new { }));

        await site.Cluster.Node(3).StartAgainAsync();
        await site.UntilAsync($"GET redrive?topic={DeadLetters}", static partitions => (int?)partitions[0]!["waiting"] == 2);
    }

    private static ProducerRecord<string?, string> Letter(int id) => Shop.Order(id) with { Timestamp = null };

    /// <summary>The target has spaces around it, as if it had been pasted.</summary>
    private static async Task<int> RedriveAsync(Site site, object choice)
    {
        JsonNode preview = await site.CallAsync(Preview, choice);
        int copied = (int)(await site.CallAsync(Run, new { target = $" {Target} ", ends = preview["ends"], choice }))["records"]!;
        Assert.Equal((int)preview["records"]!, copied);
        return copied;
    }
}
