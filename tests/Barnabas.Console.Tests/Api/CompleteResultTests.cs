using System.Net;
using System.Text.Json.Nodes;
using Barnabas.Client;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

/// <summary>A result is complete, or says what it lacks.</summary>
public sealed class CompleteResultTests(Shop shop)
{
    [Theory]
    [InlineData("search", "time", "1 3 4 6")]
    [InlineData("search", "oldest", "0 1 3 4 5 6")]
    [InlineData("search", "newest", "6 5 4 3 1 0")]
    [InlineData("latest", "newest", "6")]
    public async Task A_search_by_time_finds_records_whose_timestamps_are_out_of_order(string route, string from, string offsets)
    {
        string topic = $"clocks-{route}-{from}";
        int[] seconds = [0, 60, 3600, 120, 180, -3600, 240];
        await shop.Site.FillAsync<string>(topic, 1, seconds.Length, number => new("", null, Shop.Opening + (1000 * seconds[number]), "key", "value"));

        var page = await shop.Site.CallAsync($"POST records/{route}?topic={topic}", new { from, at = Shop.Opening + 30_000, until = Shop.Opening + 300_000 });

        Assert.Equal(offsets, OffsetsOf(page));
    }

    [Fact]
    public async Task A_search_backwards_reads_many_later_records_last()
    {
        await shop.Site.FillAsync<string>(
            "clocks-long", 1, 10_100, static number => new("", null, Shop.Opening + (number == 10_050 ? 0 : number), null, "value"));

        var page = await shop.Site.CallAsync("POST records/search?topic=clocks-long", new { until = Shop.Opening + 3 });
        string found = OffsetsOf(page);
        while (page["rest"]!.AsArray() is [_, ..] rest)
        {
            page = await shop.Site.CallAsync("POST records/search?topic=clocks-long", new { until = Shop.Opening + 3, rest });
            found = $"{found} {OffsetsOf(page)}".Trim();
        }

        Assert.Equal("2 1 0 10050", found);
    }

    [Theory]
    [InlineData("search")]
    [InlineData("latest")]
    public async Task A_further_page_names_deleted_records_and_refuses_a_new_topic(string route)
    {
        string topic = $"overtaken-{route}", call = $"POST records/{route}?topic={topic}";
        await shop.Site.FillAsync(topic, 1, 400, Shop.Order);
        JsonNode first = await shop.Site.CallAsync(call, new { from = "oldest" });
        var further = new { from = "oldest", rest = first["rest"], seen = first["seen"] };

        (await shop.Site.Cluster.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new(topic, 0)] = 120 })).EnsureSuccess();
        JsonNode second = await shop.Site.CallAsync(call, further);
        Assert.Contains(route == "search" ? "70 offsets from 50 on" : "120 offsets from 0 on", (string?)Assert.Single(second["gaps"]!.AsArray()));
        Assert.Single(second["lost"]!.AsArray());

        await CreateAgainAsync(topic, 400);
        Assert.Contains("created again", (string?)(await shop.Site.CallAsync(call, further, HttpStatusCode.BadRequest))["error"]);
    }

    [Fact]
    public async Task A_tail_begins_a_new_topic_at_its_first_record()
    {
        await shop.Site.FillAsync("reborn", 1, 3, Shop.Order);
        JsonNode old = await shop.Site.CallAsync("POST records/tail?topic=reborn", new { });
        await CreateAgainAsync("reborn", 4);

        JsonNode page = await shop.Site.CallAsync("POST records/tail?topic=reborn", new { after = old["ends"], topicId = old["topicId"] });

        Assert.Equal("3 2 1 0", OffsetsOf(page));
        Assert.NotEqual((string?)old["topicId"], (string?)page["topicId"]);
    }

    [Fact]
    public async Task The_text_of_an_earlier_version_does_not_become_the_latest()
    {
        List<(int, int, bool)> answers = [];
        foreach (string schema in new[] { "\"int\"", "\"long\"", "\"int\"", "\"long\"" })
        {
            var answer = await shop.Site.CallAsync(
                "POST subject?subject=widened-value", new { schemaType = "AVRO", schema, references = Array.Empty<object>() });
            answers.Add(((int)answer["version"]!, (int)answer["latestVersion"]!, (bool)answer["isNew"]!));
        }

        Assert.Equal([(1, 1, true), (2, 2, true), (1, 2, false), (2, 2, false)], answers);
    }

    [Theory]
    [InlineData("""{"at":1.5}""", "The field 'at' must be a whole number, and not too large.")]
    [InlineData("""{"partition":40000000000}""", "The field 'partition' must be a whole number, and not too large.")]
    [InlineData("""{"preview":"yes"}""", "The field 'preview' has a value of the wrong kind.")]
    public async Task A_value_that_does_not_fit_is_named_by_its_field(string body, string error) => Assert.Equal(
        error, (string?)(await shop.Site.CallAsync("POST records/search?topic=shop.orders", JsonNode.Parse(body), HttpStatusCode.BadRequest))["error"]);

    private static string OffsetsOf(JsonNode page) => string.Join(' ', page["records"]!.AsArray().Select(static record => record!["offset"]));

    private async Task CreateAgainAsync(string topic, int records)
    {
        (await shop.Site.Cluster.Admin.DeleteTopicsAsync([topic])).EnsureSuccess();
        await shop.Site.FillAsync(topic, 1, records, Shop.Order);
    }
}
