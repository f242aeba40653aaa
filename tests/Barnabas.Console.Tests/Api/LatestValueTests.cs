using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;
using Barnabas.WebConsole.Records;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class LatestValueTests(Shop shop)
{
    [Theory]
    [InlineData("all", "", 10)]
    [InlineData("filtered", "value:even", 10)]
    [InlineData("large", "", 6000)]
    public async Task The_pages_have_the_last_value_of_each_key_once(string name, string filter, int padding)
    {
        string topic = $"latest-{name}";
        var random = new Random(7);
        (string Key, string? Value)[] writes =
        [
            .. from number in Enumerable.Range(0, 3000)
               let value = $"{(random.Next(2) == 0 ? "even" : "odd")} {number} {new string('.', padding)}"
               select ($"key-{(random.Next(400) * 3) + (number % 3)}", random.Next(5) == 0 ? null : value),
        ];
        await shop.Site.FillAsync<string?>(topic, 3, writes.Length, number => new("", writes[number].Key, writes[number].Value));
        var expected = writes.GroupBy(static write => write.Key).Select(static key => key.Last())
            .Where(write => write.Value?.StartsWith(filter is "" ? "" : "even", StringComparison.Ordinal) == true);

        var pages = await PagesAsync(topic, filter);

        Assert.Equal(expected.Select(static write => $"{write.Key}={write.Value}").Order(), pages.SelectMany(ValuesOf).Order());
        Assert.InRange(pages.Count, 2, 20);
        Assert.All(pages, static page => Assert.InRange(ValuesOf(page).Length, 0, LatestSearch.PageSize));
        Assert.Empty(pages.SelectMany(static page => page["notes"]!.AsArray()));
    }

    [Fact]
    public async Task Aborted_records_do_not_count_and_an_open_transaction_is_named()
    {
        await shop.Site.Cluster.CreateTopicAsync("latest-balances");
        await using var producer = shop.Site.Cluster.CreateProducer<string, string?>(new() { TransactionalId = "teller" });
        await producer.InitTransactionsAsync();
        await WriteAsync(("a", "1"), ("b", "1"));
        await producer.CommitTransactionAsync();
        await WriteAsync(("a", "aborted"), ("b", null));
        await producer.AbortTransactionAsync();
        await WriteAsync(("a", "2"));

        var page = Assert.Single(await PagesAsync("latest-balances"));
        Assert.Equal(["b=1", "a=1"], ValuesOf(page));
        Assert.Contains("open transaction, so its records from offset 6 on", (string?)Assert.Single(page["notes"]!.AsArray()));

        await producer.CommitTransactionAsync();
        await Wait.UntilAsync(async () => ValuesOf((await PagesAsync("latest-balances"))[0]) is ["a=2", "b=1"]);

        async Task WriteAsync(params (string Key, string? Value)[] records)
        {
            _ = producer.BeginTransaction();
            await Task.WhenAll(records.Select(record => producer.SendAsync(new("latest-balances", record.Key, record.Value))));
        }
    }

    [Fact]
    public async Task Records_without_a_key_and_keys_in_several_partitions_are_named_and_the_newest_record_counts()
    {
        (string? Key, string? Value)[] writes = [("a", "1"), ("a", null), (null, "2"), ("", "3"), ("b", "4"), ("b", "5")];
        await shop.Site.FillAsync<string?>(
            "latest-split", 2, writes.Length, number => new("", null, Shop.Opening + number, writes[number].Key, writes[number].Value));

        var page = Assert.Single(await PagesAsync("latest-split"));

        Assert.Equal(["=3", "b=5"], ValuesOf(page).Order(StringComparer.Ordinal));
        Assert.Matches("(?s)without a key.*several partitions", page["notes"]!.ToJsonString());
    }

    [Fact]
    public async Task A_partition_that_cannot_be_read_stays_unread()
    {
        await shop.Site.FillAsync<string>("latest-broken", 1, 3, static number => new("", "a", $"{number}"));
        shop.Site.Cluster.Replies.On(ApiKey.Fetch, FakeReply.Change<FetchResponse>(static response =>
            response.Responses.Find(static topic => topic.Topic == "latest-broken")?.Partitions[0].ErrorCode = ErrorCode.KafkaStorageError));
        JsonNode failed = await CallAsync("latest-broken", new { });
        shop.Site.Cluster.Replies.Reset(ApiKey.Fetch);

        Assert.Empty(ValuesOf(failed));
        Assert.StartsWith("Partition 0 cannot be read.", (string?)Assert.Single(failed["gaps"]!.AsArray()));
        Assert.Equal(["a=2"], ValuesOf(await CallAsync("latest-broken", new { rest = failed["rest"], seen = failed["seen"] })));
    }

    [Fact]
    public async Task A_search_stops_at_its_limit_of_keys_and_leaves_the_rest_unread()
    {
        byte[] seen = new byte[SeenKeys.SavedBytes * (SeenKeys.MaxKeys - 2)];
        new Random(7).NextBytes(seen);
        var rest = new[] { new { partition = 0, low = 0, high = 12, window = 50 } };

        JsonNode page = await CallAsync("shop.refunds", new { rest, seen });

        Assert.Equal([11, 10], page["records"]!.AsArray().Select(static record => (int)record!["offset"]!));
        Assert.Equal((SeenKeys.MaxKeys, 10), ((int)page["keyLimit"]!, (int)page["rest"]![0]!["high"]!));
    }

    [Theory]
    [InlineData("key=order-5", 1)]
    [InlineData("key=order-5 .id=5", 1)]
    [InlineData("NOT key!=order-5 OR key=order-6", 2)]
    public async Task Keys_that_cannot_match_do_not_use_up_the_limit(string filter, int values)
    {
        byte[] seen = new byte[SeenKeys.SavedBytes * (SeenKeys.MaxKeys - 3)];
        new Random(7).NextBytes(seen);

        JsonNode page = await CallAsync("shop.refunds", new { filter, rest = new[] { new { partition = 0, low = 0, high = 12, window = 50 } }, seen });

        Assert.Equal((values, 0), (ValuesOf(page).Length, page["rest"]!.AsArray().Count));
    }

    [Fact]
    public async Task A_later_page_withdraws_a_value_that_another_partition_has_deleted()
    {
        await shop.Site.FillAsync<string?>("latest-moved", 2, 2, static number => new("", null, Shop.Opening + number, "a", number == 0 ? "old" : null));
        JsonNode first = await CallAsync("latest-moved", new { partition = 0 });

        JsonNode second = await CallAsync("latest-moved", new { rest = new[] { new { partition = 1, low = 0, high = 1 } }, seen = first["seen"] });

        Assert.Equal((string?)first["records"]![0]!["keyId"], (string?)Assert.Single(second["replaced"]!.AsArray()));
    }

    [Fact]
    public async Task A_further_page_without_its_keys_is_refused()
    {
        var rest = new[] { new { partition = 0, low = 0, high = 5 } };
        foreach (byte[]? seen in new[] { null, new byte[5], new byte[SeenKeys.SavedBytes * (SeenKeys.MaxKeys + 1)] })
        {
            JsonNode refusal = await shop.Site.CallAsync("POST records/latest?topic=shop.refunds", new { rest, seen }, HttpStatusCode.BadRequest);
            Assert.Contains("previous page", (string?)refusal["error"]);
        }
    }

    private static string[] ValuesOf(JsonNode page) =>
        [.. page["records"]!.AsArray().Select(static record => $"{TextOf(record!["key"])}={TextOf(record["value"])}")];

    private static string TextOf(JsonNode? base64) => Encoding.UTF8.GetString(Convert.FromBase64String((string)base64!));

    private Task<JsonNode> CallAsync(string topic, object query) => shop.Site.CallAsync($"POST records/latest?topic={topic}", query);

    private async Task<List<JsonNode>> PagesAsync(string topic, string filter = "")
    {
        List<JsonNode> pages = [await CallAsync(topic, new { filter })];
        while (pages[^1]["rest"]!.AsArray() is [_, ..] rest)
        {
            Assert.Empty(pages[^1]["gaps"]!.AsArray());
            pages.Add(await CallAsync(topic, new { filter, rest, seen = pages[^1]["seen"] }));
        }

        return pages;
    }
}
