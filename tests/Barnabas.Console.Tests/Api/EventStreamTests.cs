using System.Net.ServerSentEvents;
using System.Text.Json.Nodes;
using Barnabas.Network.Serving;
using Barnabas.Testing;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class EventStreamTests(Shop shop)
{
    [Fact]
    public async Task An_answer_is_sent_again_only_if_it_has_changed()
    {
        await shop.Site.Cluster.CreateTopicAsync("still");
        string? id = (string?)(await shop.Site.CallAsync("POST records/tail?topic=still", new { }))["topicId"];
        using var response = await shop.Site.OpenAsync("POST records/tail?topic=still", new { });
        using var text = new StreamReader(await response.Content.ReadAsStreamAsync());
        string data = $$"""data: {"records":[],"rest":[],"ends":{"0":0},"bytesRead":0,"gaps":[],"topicId":"{{id}}"}""";
        foreach (string line in new[] { "event: message", data, "", ":", "" })
        {
            Assert.Equal(line, await text.ReadLineAsync());
        }
    }

    [Fact]
    public async Task A_tail_goes_on_where_it_was_and_sends_each_match_once()
    {
        await shop.Site.FillAsync<string>("resumed", 1, 3, number => new("", null, $"match {number}"));
        await using var events = shop.Site.FollowAsync("POST records/tail?topic=resumed", JsonNode.Parse("""{"filter":"match","after":{"0":1}}"""));
        Assert.Equal("2 1", await NextAsync());
        await shop.Site.CallAsync("POST records?topic=resumed", new { value = "other"u8.ToArray() });
        await shop.Site.CallAsync("POST records?topic=resumed", new { value = "match"u8.ToArray() });
        Assert.Equal("4", await NextAsync());

        async Task<string> NextAsync()
        {
            Assert.True(await events.MoveNextAsync());
            return events.Current.Data["records"] is JsonArray { Count: > 0 } records ? string.Join(' ', records.Select(record => record!["offset"])) : await NextAsync();
        }
    }

    [Fact]
    public async Task A_stream_outlives_neither_a_right_nor_its_session()
    {
        var alice = new TestUser("alice").Reads("orders");
        await using var site = await Site.StartAsync(new() { SecurityProtocol = SecurityProtocol.SaslPlaintext, Users = [alice] });
        await site.Cluster.CreateTopicAsync("orders");
        await site.CallAsync("POST session", new { user = alice.Name, password = alice.Password });
        await using var list = site.FollowAsync("GET topics");
        await using var tail = site.FollowAsync("POST records/tail?topic=orders", new { });
        Assert.True(await list.MoveNextAsync() && await tail.MoveNextAsync());
        Assert.Single(list.Current.Data["topics"]!.AsArray());

        await site.Cluster.Admin.DeleteAclsAsync([new() { Principal = "User:alice" }]);
        await site.UntilAsync("GET topics", answer => answer["topics"] is JsonArray { Count: 0 });
        Assert.Equal(403, await EndAsync(tail));
        await site.CallAsync("DELETE session");
        Assert.Equal(401, await EndAsync(list));
    }

    [Fact]
    public async Task Beyond_the_limit_a_call_is_answered_once()
    {
        await using var site = await Site.StartAsync();
        var responses = await Task.WhenAll(Enumerable.Range(0, EventStreams.MaxAtOnce + 1).Select(_ => site.OpenAsync("GET groups")));
        Assert.Equal("""{"gaps":[],"groups":[]}""", await Assert.Single(responses, response => response.Content.Headers.ContentType!.MediaType == "application/json").Content.ReadAsStringAsync());
        Array.ForEach(responses, response => response.Dispose());
    }

    private static async Task<int> EndAsync(IAsyncEnumerator<SseItem<JsonNode>> events)
    {
        var last = events.Current;
        while (await events.MoveNextAsync())
        {
            last = events.Current;
        }

        Assert.Equal("error", last.EventType);
        return (int)last.Data["status"]!;
    }
}
