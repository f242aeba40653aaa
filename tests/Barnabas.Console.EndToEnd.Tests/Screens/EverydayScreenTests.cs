using System.Text.Json.Nodes;
using Barnabas.Client.Records;
using Barnabas.WebConsole.EndToEnd.Tests.Fixtures;
using Barnabas.WebConsole.Tests.Fixtures;
using Microsoft.Playwright;

namespace Barnabas.WebConsole.EndToEnd.Tests.Screens;

public sealed class EverydayScreenTests(ShopInBrowser shop)
{
    [Fact]
    public async Task A_topic_leads_with_its_records_and_not_with_warnings()
    {
        var tab = await shop.OpenAsync("topic?topic=shop.orders");
        await tab.TurnIntoLaptopAsync();
        await tab.SeeAsync("order-599");
        Assert.InRange((await tab.Page.Locator("tbody").BoundingBoxAsync())!.Y, 0, tab.Page.ViewportSize!.Height / 2);
        await tab.PressAsync("Delete topic");
        await tab.SeeAsync("cannot be undone");
        Assert.Equal(0, await tab.Page.Locator("main .danger, dialog .notice").CountAsync());
        await tab.ConfirmAsync("Cancel");
    }

    [Theory]
    [InlineData("retention.ms", "2592000000", "Keeps 30 days")]
    [InlineData("cleanup.policy", "compact", "Keeps the latest record of each key")]
    public async Task A_topic_says_what_it_keeps(string key, string value, string note)
    {
        await shop.Site.Cluster.CreateTopicAsync(key, 1, (key, value));
        var tab = await shop.OpenAsync($"topic?topic={key}");
        await Assertions.Expect(tab.Page.Locator(".note")).ToHaveTextAsync(note, new LocatorAssertionsToHaveTextOptions { IgnoreCase = true });
        await shop.Site.CallAsync($"DELETE topic?topic={key}");
    }

    [Fact]
    public async Task A_record_leads_to_its_neighbours_in_the_list()
    {
        var tab = await shop.OpenAsync("topic?topic=shop.refunds&from=offset&at=10");
        await tab.PressAsync("Open offset 10 of partition 0");
        await tab.PressAsync("Next");
        await tab.SeeAsync("order-11");

        // The list ends here, and the button keeps the focus.
        await tab.Page.Keyboard.PressAsync("Enter");
        await tab.SeeAsync("Partition 0, offset 11");
        await tab.PressAsync("Previous");
        await tab.SeeAsync("order-10");
        await tab.ConfirmAsync("Close");
    }

    [Fact]
    public async Task Commits_are_readable()
    {
        var tab = await shop.OpenAsync("topic?topic=__consumer_offsets&filter=ledger");
        await tab.SeeAsync("""{"group":"ledger","topic":"shop.payments","partition":1} {"offset":205,""");
    }

    [Fact]
    public async Task The_form_proposes_the_type_of_the_newest_records()
    {
        int id = await SchemaSamples.RegisterAsync(shop.Site, "returns-Refund", "PROTOBUF", SchemaSamples.Events);
        byte[] refund = SchemaSamples.Framed(id, SchemaSamples.RefundIndexes + SchemaSamples.Refund);
        await shop.Site.FillAsync("returns", 1, 1, _ => new ProducerRecord<string?, byte[]>("", null, refund));
        var tab = await shop.OpenAsync("topic?topic=returns");
        await tab.PressAsync("Produce a record");
        await tab.SeeAsync($"Protobuf, version 1, id {id}");
        await Assertions.Expect(tab.Page.GetByLabel("Value message")).ToHaveValueAsync("Refund");
        await tab.FillAsync("Value", """{"amount":5}""");
        await tab.InspectAsync("produce-followed");
        await tab.ConfirmAsync("Produce");
        await tab.SeeAsync("""Refund v1 {"amount":5,""");
    }

    [Fact]
    public async Task A_download_has_every_record_that_matches()
    {
        var tab = await shop.OpenAsync("topic?topic=shop.orders&filter=.customer.country%3DDE");
        var rows = JsonNode.Parse(await tab.DownloadAsync("Download JSON"))!.AsArray();
        Assert.Equal(Enumerable.Range(0, 150).Select(static n => $"order-{4 * n}"), rows.Select(static row => (string)row!["key"]!));
        Assert.Equal(151, (await tab.DownloadAsync("Download CSV")).AsSpan().Count('\n'));
    }

    [Fact]
    public async Task Times_are_shown_and_typed_in_the_chosen_zone()
    {
        var tab = await shop.OpenAsync("topic?topic=shop.orders&from=time&at=1");
        await tab.SeeAsync("2025-10-09 10:53:20.000 +02:00");
        await tab.ChooseAsync("Time zone", "UTC");
        try
        {
            await tab.FillAsync("UTC", "2025-10-09T09:03:18");
            await tab.PressAsync("Search");
            await tab.SeeAsync("Headers 2025-10-09 09:03:18.000 UTC 1 199 order-598");
        }
        finally
        {
            await tab.ChooseAsync("Time zone", "Local time");
        }
    }

    [Fact]
    public async Task The_list_of_topics_takes_wildcards()
    {
        var tab = await shop.OpenAsync("topics");
        await tab.FillAsync("Search topics", "sh?p.p*s");
        await Assertions.Expect(tab.Page.Locator("tbody a")).ToHaveTextAsync(["shop.page-views", "shop.payments"]);
    }

    [Theory]
    [InlineData(700)]
    [InlineData(860)]
    public async Task A_groups_lag_is_drawn_at_once_and_stays_in_view(int width)
    {
        string topic = $"warehouse.europe.deliveries.confirmed-by-the-carrier.v{width}";
        await shop.Site.FillAsync(topic, 1, 5, Shop.Order);
        await shop.Site.CommitAsync($"depot-{width}", topic, 2);
        var tab = await shop.OpenAsync($"group?group=depot-{width}");
        await tab.Page.SetViewportSizeAsync(width, 900);

        Assert.Equal(100, await tab.Page.Locator("polyline").EvaluateAsync<int>("line => line.getBBox().width"));
        Assert.True(await tab.Page.Locator(".table").EvaluateAsync<bool>("box => box.scrollWidth <= box.clientWidth"));
        await shop.Site.CallAsync($"DELETE group?group=depot-{width}");
        await shop.Site.CallAsync($"DELETE topic?topic={topic}");
    }
}
