using System.Text;
using System.Text.Json.Nodes;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

/// <summary>A search that compaction overtakes reads on, or says what it lacks.</summary>
public sealed class CompactedReadTests(Shop shop)
{
    private const int Keys = 600;

    [Theory]
    [InlineData("search")]
    [InlineData("latest")]
    public async Task Keys_that_are_replaced_during_a_search_are_found_beyond_its_first_end(string route)
    {
        string topic = $"replaced-{route}", call = $"POST records/{route}?topic={topic}";
        JsonNode page = await BeginAndOvertakeAsync(topic, call);
        HashSet<string> keys = [.. KeysOf(page)];

        while (page["rest"]!.AsArray() is [_, ..])
        {
            page = await NextAsync(call, page);
            Assert.Empty(page["gaps"]!.AsArray());
            keys.UnionWith(KeysOf(page));
        }

        Assert.Superset(Enumerable.Range(0, Keys).Select(static id => $"order-{id}").ToHashSet(), keys);
    }

    [Fact]
    public async Task A_search_that_is_overtaken_in_its_last_pass_says_so()
    {
        const string Call = "POST records/search?topic=outrun";
        JsonNode page = await BeginAndOvertakeAsync("outrun", Call);
        page["rest"]![0]!["pass"]!["number"] = 10;

        page = await shop.Site.CallAsync(Call, new { from = "oldest", isBulk = true, rest = page["rest"] });

        Assert.Empty(page["rest"]!.AsArray());
        Assert.Contains("keys may be missing", (string?)Assert.Single(page["lost"]!.AsArray()));
    }

    [Fact]
    public async Task Transaction_markers_do_not_make_a_search_read_on()
    {
        await shop.Site.Cluster.CreateTopicAsync("marked");
        await using var producer = shop.Site.Cluster.CreateProducer<string?, string>(new() { TransactionalId = "marked" });
        await producer.InitTransactionsAsync();
        await CommitAsync();
        await CommitAsync();
        JsonNode page = await shop.Site.CallAsync("POST records/search?topic=marked", new { from = "oldest" });
        await CommitAsync();

        page = await NextAsync("POST records/search?topic=marked", page);

        Assert.Equal((30, 0), (page["records"]!.AsArray().Count, page["rest"]!.AsArray().Count));

        async Task CommitAsync()
        {
            await using var transaction = producer.BeginTransaction();
            await Task.WhenAll(Enumerable.Range(0, 40).Select(id => producer.SendAsync(Shop.Order(id) with { Topic = "marked", Timestamp = null })));
            await transaction.CommitAsync();
        }
    }

    private static IEnumerable<string> KeysOf(JsonNode page) =>
        page["records"]!.AsArray().Select(static record => Encoding.UTF8.GetString(Convert.FromBase64String((string)record!["key"]!)));

    private Task<JsonNode> NextAsync(string call, JsonNode page) =>
        shop.Site.CallAsync(call, new { from = "oldest", rest = page["rest"], seen = page["seen"] });

    /// <summary>Reads the first page. Then writes the keys 100 to 299 again, and waits until compaction has removed their first records.</summary>
    private async Task<JsonNode> BeginAndOvertakeAsync(string topic, string call)
    {
        var cluster = shop.Site.Cluster;
        await cluster.CreateTopicAsync(topic, 1, ("cleanup.policy", "compact"), ("segment.ms", "100"), ("min.cleanable.dirty.ratio", "0"));
        await using var producer = cluster.CreateProducer<string?, string>();
        await WriteAsync(0, Keys);
        JsonNode first = await shop.Site.CallAsync(call, new { from = "oldest" });
        await WriteAsync(100, 200);
        await cluster.UntilAsync(IsCompactedAsync, "compaction has removed the records");
        return first;

        Task WriteAsync(int from, int count) =>
            Task.WhenAll(Enumerable.Range(from, count).Select(id => producer.SendAsync(Shop.Order(id) with { Topic = topic, Timestamp = null })));

        async Task<bool> IsCompactedAsync(CancellationToken cancellation)
        {
            // Only a write closes the active segment.
            await WriteAsync(Keys, 1);
            JsonNode page = await shop.Site.CallAsync($"POST records/search?topic={topic}", new { from = "offset", at = 100 });
            return (long)page["records"]![0]!["offset"]! == 300;
        }
    }
}
