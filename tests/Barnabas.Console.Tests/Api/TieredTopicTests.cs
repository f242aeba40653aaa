using System.Text.Json.Nodes;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class TieredTopicTests
{
    /// <summary>The header of a batch, and one empty record.</summary>
    private const int BatchBytes = 61 + 7;

    [Fact]
    public async Task The_pages_cover_both_tiers_and_name_a_partition_that_cannot_be_read()
    {
        using var store = new TemporaryDirectory();
        Dictionary<string, string> settings = new()
        {
            ["barnabas.remote.storage.url"] = new Uri(store.Path).AbsoluteUri,
            ["barnabas.remote.storage.backup.interval.ms"] = "1000",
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
        var page = await SearchAsync(site, "kept", static found => found["rest"]!.AsArray().Count + found["gaps"]!.AsArray().Count == 0);
        var failed = await SearchAsync(site, "lost", static found => found["gaps"]!.AsArray().Count > 0);
        var stake = await site.CallAsync(
            "POST topic/config/preview?topic=kept", new Dictionary<string, string> { ["retention.bytes"] = $"{topic["summary"]!["bytes"]}" });

        Assert.Equal("""[{"partition":0,"localStart":3,"uploadLag":2}]""", topic["tiers"]!.ToJsonString());
        Assert.Equal([0, 1, 2, 3, 4], OffsetsIn(page));
        Assert.Empty(OffsetsIn(failed));
        Assert.Contains("object store", (string)Assert.Single(failed["gaps"]!.AsArray())!);
        Assert.Equal(3, (int)stake["records"]!);

        await site.UntilAsync("GET why?kind=topic&name=kept", static now => now.ToJsonString().Contains("the newest restore point is"));
        await site.UntilAsync("GET topic?topic=kept", static now => (long?)now["summary"]!["remoteBytes"] == 3 * BatchBytes);
        Assert.Equal(3, await AtStakeAsync("remote.storage.enable", "false"));
        Assert.Equal(3, await AtStakeAsync("remote.storage.enable", null));

        Assert.Equal(ErrorCode.None, site.Cluster.Broker.Partitions.Find("kept", 0, out var partition));
        await site.CallAsync("PUT topic/config?topic=kept", new Dictionary<string, string> { ["local.retention.bytes"] = "0" });
        Assert.Equal(ErrorCode.None, partition!.Log.Roll());
        await site.UntilAsync("GET topic?topic=kept", static now => (long?)now["summary"]!["remoteBytes"] == 5 * BatchBytes);
        Assert.Equal(0, await AtStakeAsync("retention.bytes", "1000000000000"));
        Assert.Equal(1, await AtStakeAsync("retention.bytes", $"{4 * BatchBytes}"));

        // Apache Kafka reports no remote sizes.
        site.Cluster.Replies.On(ApiKey.DescribeLogDirs, FakeReply.Change<DescribeLogDirsResponse>(static response =>
        {
            response.UnknownTaggedFields = null;
            response.Results[0].Topics.ForEach(static one => one.Partitions[0].UnknownTaggedFields = null);
        }));
        Assert.Null(await AtStakeAsync("retention.bytes", "1000000000000"));
        await site.UntilAsync("GET topic?topic=kept", static now => now["summary"]!["remoteBytes"] is null);
        await site.UntilAsync("GET topic?topic=__remote_log_metadata", static now => (long?)now["summary"]!["remoteBytes"] == 0);

        async Task<long?> AtStakeAsync(string key, string? value) =>
            (long?)(await site.CallAsync("POST topic/config/preview?topic=kept", new Dictionary<string, string?> { [key] = value }))["records"];
    }

    /// <summary>On a busy machine, a search runs out of time before it has read everything.</summary>
    private static async Task<JsonNode> SearchAsync(Site site, string topic, Predicate<JsonNode> hasEnded)
    {
        JsonNode? page = null;
        await site.Cluster.UntilAsync(
            async _ => hasEnded(page = await site.CallAsync($"POST records/search?topic={topic}", new { from = "oldest" })),
            $"a search of {topic} ends",
            TimeSpan.FromMinutes(2));
        return page!;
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
