using System.Text.Json.Nodes;
using Barnabas.Protocol.Errors;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class TieredTopicTests
{
    [Fact]
    public async Task The_pages_cover_both_tiers_and_name_a_partition_that_cannot_be_read()
    {
        using var store = new TemporaryDirectory();
        Dictionary<string, string> settings = new()
        {
            ["barnabas.remote.storage.url"] = new Uri(store.Path).AbsoluteUri,
            ["remote.log.manager.task.interval.ms"] = "50",
            ["log.retention.check.interval.ms"] = "50",
            ["log.initial.task.delay.ms"] = "0",
            ["rlmm.config.remote.log.metadata.topic.num.partitions"] = "1",
        };
        await using var site = await Site.StartAsync(new() { Configuration = settings });
        await FillAsync(site, "kept");
        await FillAsync(site, "lost");
        Directory.Delete(Directory.GetDirectories(store.Path, "lost-*").Single(), recursive: true);

        var topic = await site.CallAsync("GET topic?topic=kept");
        var page = await site.CallAsync("POST records/search?topic=kept", new { from = "oldest" });
        var failed = await site.CallAsync("POST records/search?topic=lost", new { from = "oldest" });
        var stake = await site.CallAsync(
            "POST topic/config/preview?topic=kept", new Dictionary<string, string> { ["retention.bytes"] = $"{topic["summary"]!["bytes"]}" });

        Assert.Equal("""[{"partition":0,"localStart":3,"uploadLag":2}]""", topic["tiers"]!.ToJsonString());
        Assert.Equal([0, 1, 2, 3, 4], OffsetsIn(page));
        Assert.Empty(OffsetsIn(failed));
        Assert.Contains("object store", (string)Assert.Single(failed["gaps"]!.AsArray())!);
        Assert.Equal(3, (int)stake["records"]!);
    }

    private static IEnumerable<long> OffsetsIn(JsonNode page) => page["records"]!.AsArray().Select(static record => (long)record!["offset"]!);

    /// <summary>Leaves three records in the store, and two on the disk.</summary>
    private static async Task FillAsync(Site site, string topic)
    {
        await site.Cluster.CreateTopicAsync(topic, 1, ("remote.storage.enable", "true"), ("local.retention.bytes", "1"));
        Assert.Equal(ErrorCode.None, site.Cluster.Broker.Partitions.Find(topic, 0, out var partition));
        for (int offset = 0; offset < 5; offset++)
        {
            Assert.Equal(ErrorCode.None, offset == 3 ? partition!.Log.Roll() : ErrorCode.None);
            await site.CallAsync($"POST records?topic={topic}", new { value = "" });
        }

        await site.UntilAsync($"GET topic?topic={topic}", static described => (long?)described["tiers"]![0]!["localStart"] == 3);
    }
}
