using System.Text.Json.Nodes;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class RecordApiTests(Shop shop)
{
    [Theory]
    [InlineData("newest", 0, null, 599, -1, 600)]
    [InlineData("oldest", 0, null, 0, 1, 600)]
    [InlineData("offset", 10, 2, 32, 3, 190)]
    [InlineData("offset", 999, null, 0, 0, 0)]
    [InlineData("time", Shop.Opening + 499_500, null, 500, 1, 100)]
    [InlineData("time", long.MaxValue, null, 0, 0, 0)]
    public async Task Pages_hold_each_record_once_in_the_order_of_time(string from, long at, int? partition, int first, int step, int count) =>
        Assert.Equal(Enumerable.Range(0, count).Select(number => first + (number * step)), (await ReadAsync("shop.orders", "", from, at, partition)).Select(IdOf));

    [Theory]
    [InlineData("key=order-7", 7)]
    [InlineData("key:order-59 .id < 591", 590, 59)]
    [InlineData("phone .id>=400", 500, 400)]
    [InlineData("header.source!=web .id<=100", 100, 0)]
    [InlineData(".items.sku=A12 .items.sku=\"gift box\"", 12)]
    [InlineData(".total=37.50 .customer.country=FR", 401, 201, 1)]
    [InlineData("\"id\":77,", 77)]
    [InlineData(".country=FR")]
    [InlineData("value:order-7")]
    public async Task A_filter_finds_exactly_its_records(string filter, params int[] ids) => Assert.Equal(ids, (await ReadAsync("shop.orders", filter)).Select(IdOf));

    [Fact]
    public async Task Large_records_of_one_instant_are_all_found_although_no_call_can_hold_them()
    {
        await shop.Site.FillAsync<byte[]>("large", 8, 24, _ => new("", null, Shop.Opening, null, new byte[300_000]));
        Assert.InRange((await shop.Site.CallAsync("POST records/search?topic=large", new { }))["records"]!.AsArray().Count, 0, 16);
        var places = (await ReadAsync("large", "")).Select(record => $"{record["partition"]}@{record["offset"]}").ToArray();
        Assert.Equal(24, places.Length);
        Assert.Distinct(places);
    }

    [Theory]
    [InlineData("oldest", 0, 1)]
    [InlineData("newest", 2000, -1)]
    public async Task A_long_search_reads_this_nodes_log_with_few_requests(string from, int first, int step)
    {
        await using var site = await Site.StartAsync();
        await site.FillAsync<string>("long", 1, 2001, id => new("", null, $$"""{"id":{{id}},"rare":{{id % 500}},"text":"{{new string('x', 2000)}}"}"""));
        int fetches = 0, calls = 0;
        site.Cluster.Replies.On(ApiKey.Fetch, _ => FakeReply.Change<FetchResponse>(_ => Interlocked.Increment(ref fetches)));
        List<int> ids = [];
        for (JsonArray? rest = null; rest is not []; calls++)
        {
            var page = await site.CallAsync("POST records/search?topic=long", new { from, filter = ".rare=0", rest });
            ids.AddRange(page["records"]!.AsArray().Select(record => IdOf(record!)));
            rest = page["rest"]!.AsArray();
        }

        Assert.Equal(Enumerable.Range(0, 5).Select(number => first + (500 * number * step)), ids);
        Assert.InRange(fetches, 1, calls);
    }

    [Fact]
    public async Task A_search_is_subject_to_quotas()
    {
        await using var site = await Site.StartAsync();
        await site.FillAsync<byte[]>("metered", 1, 20, _ => new("", null, new byte[100_000]));
        await site.CallAsync("PUT quotas", new { key = "consumer_byte_rate", value = 50_000, user = "ANONYMOUS" });
        await Wait.UntilAsync(() => Task.FromResult(!site.Cluster.Broker.Image.ClientQuotas.Entities.IsEmpty));

        var page = await site.CallAsync("POST records/search?topic=metered", new { from = "oldest", filter = "nothing" });

        Assert.InRange((long)page["bytesRead"]!, 1, 1_500_000);
    }

    [Fact]
    public async Task A_tail_shows_records_although_it_cannot_read_every_partition()
    {
        await shop.Site.FillAsync<byte[]>("wide", 20, 20, _ => new("", null, new byte[300_000]));

        Assert.InRange((await shop.Site.CallAsync("POST records/tail?topic=wide", new { }))["records"]!.AsArray().Count, 1, 19);
    }

    [Fact]
    public async Task Keys_that_look_like_numbers_are_equal_only_if_spelt_alike()
    {
        string[] keys = ["7", "007", "7.0", "10"];
        await shop.Site.FillAsync("agents", 1, keys.Length, id => Shop.Order(id) with { Key = keys[id] });
        Assert.Equal([1], (await ReadAsync("agents", "key=007")).Select(IdOf));
        Assert.Equal([3], (await ReadAsync("agents", "key>9")).Select(IdOf));
    }

    [Fact]
    public async Task A_compacted_topic_is_read_across_its_gaps()
    {
        // Records 0 to 59, and every thousandth, have keys of their own. The last one comes weeks later, and so closes the segment.
        int[] kept = [.. Enumerable.Range(0, 60), 1000, 2000, 2999, 3000];
        await shop.Site.FillAsync("profiles", 1, 3000, id => Shop.Order(id) with { Key = id < 60 || id % 1000 == 0 ? $"{id}" : "same" });
        await shop.Site.CallAsync("PUT topic/config?topic=profiles", JsonNode.Parse("""{"cleanup.policy":"compact"}"""));
        await shop.Site.CallAsync("POST records?topic=profiles", new { key = "", value = """{"id":3000}"""u8.ToArray() });
        await shop.Site.Cluster.UntilAsync(async _ => (await ReadAsync("profiles", ".id=60", "oldest")).Count == 0, "the log is compacted", TimeSpan.FromMinutes(2));

        Assert.Equal(kept, (await ReadAsync("profiles", "", "oldest")).Select(IdOf));
        Assert.Equal(kept.OrderDescending(), (await ReadAsync("profiles", "")).Select(IdOf));
        Assert.Equal(kept[^3..], (await ReadAsync("profiles", "", "offset", 1001)).Select(IdOf));
        Assert.Equal(kept[^3..], (await ReadAsync("profiles", "", "time", Shop.Opening + 1_500_000)).Select(IdOf));
    }

    [Fact]
    public async Task Records_of_aborted_and_open_transactions_are_marked()
    {
        await shop.Site.Cluster.CreateTopicAsync("transfers", 1, ("compression.type", "gzip"));
        await using var producer = shop.Site.Cluster.CreateProducer<string, string>(new() { TransactionalId = "bank" });
        await producer.InitTransactionsAsync();
        foreach (var end in new Func<CancellationToken, Task>[] { producer.AbortTransactionAsync, producer.CommitTransactionAsync, producer.FlushAsync })
        {
            _ = producer.BeginTransaction();
            await producer.SendAsync(new("transfers", "key", "value"));
            await end(default);
        }

        Assert.Equal(["undecided", null, "aborted"], (await ReadAsync("transfers", "")).Select(record => (string?)record["transaction"]));
    }

    [Fact]
    public async Task A_topic_that_is_written_to_has_a_rate()
    {
        await shop.Site.Cluster.CreateTopicAsync("busy");
        await Wait.UntilAsync(async () =>
        {
            await shop.Site.CallAsync("POST records?topic=busy", new { value = "" });
            return (await shop.Site.CallAsync("GET topics"))["topics"]!.AsArray().Any(topic => (string?)topic!["name"] == "busy" && (double?)topic["rate"] > 0);
        });
    }

    private static int IdOf(JsonNode record) => (int)JsonNode.Parse(Convert.FromBase64String((string)record["value"]!))!["id"]!;

    private async Task<List<JsonNode>> ReadAsync(string topic, string filter, string from = "newest", long at = 0, int? partition = null)
    {
        List<JsonNode> records = [];
        for (JsonArray? rest = null; rest is not [];)
        {
            var page = await shop.Site.CallAsync($"POST records/search?topic={topic}", new { from, at, partition, filter, rest });
            Assert.Empty(page["gaps"]!.AsArray());
            records.AddRange(page["records"]!.AsArray()!);
            rest = page["rest"]!.AsArray();
        }

        return records;
    }
}
