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
        await tab.Page.Keyboard.PressAsync("ArrowLeft");
        await tab.Page.Keyboard.PressAsync("ArrowRight");
        await tab.SeeAsync("order-11");
        await tab.Page.Keyboard.PressAsync("ArrowLeft");
        await tab.SeeAsync("order-10");
        await tab.ConfirmAsync("Close");
    }

    [Fact]
    public async Task A_records_link_opens_it_or_says_that_it_is_gone()
    {
        await shop.Site.FillAsync("invitations", 2, 8, Shop.Order);
        var tab = await shop.OpenAsync("topic?topic=invitations&filter=order-5");
        await tab.PressAsync("Open offset 2 of partition 1");
        await tab.PressAsync("Copy link");
        await tab.SeeAsync("Copied the link.");
        string link = (await tab.Page.EvaluateAsync<string>("navigator.clipboard.readText()")).Replace($"{shop.Site.Url}/#/", "");

        await tab.LoadAsync(shop.Site.Url, link);
        await tab.Page.ReloadAsync();
        await tab.SeeAsync("Partition 1, offset 2");
        await tab.SeeAsync("\"id\": 5");
        await tab.ConfirmAsync("Close");
        Assert.DoesNotContain("record=", await tab.Page.EvaluateAsync<string>("location.hash"));

        await shop.Site.CallAsync("DELETE topic/records?topic=invitations");
        await tab.LoadAsync(shop.Site.Url, link);
        await tab.SeeAsync("Partition 1 has no record at offset 2.");
        await shop.Site.CallAsync("DELETE topic?topic=invitations");
    }

    [Fact]
    public async Task On_a_phone_records_begin_high_and_the_value_has_more_room_than_the_headers()
    {
        await shop.Site.FillAsync("traced", 1, 3, static number => Shop.Order(number) with
        {
            Headers = new Headers().Add("traceparent", $"00-{new string('a', 32)}-{new string('b', 16)}-01").Add("source", "web"),
        });
        var tab = await shop.OpenAsync("topic?topic=traced");
        await tab.SeeAsync("order-2");
        await tab.InspectAsync("records-traced");
        await tab.TurnIntoPhoneAsync();
        await tab.SeeAsync("Key and value");

        // With a wide font, the buttons and the figures each take another line.
        Assert.InRange((await tab.Page.Locator("tbody").BoundingBoxAsync())!.Y, 0, 500);
        var value = await tab.Page.Locator(".stacked > div + div").First.BoundingBoxAsync();
        var headers = await tab.Page.Locator(".below code").First.BoundingBoxAsync();
        Assert.InRange(value!.Height, 2 * headers!.Height, 4 * headers.Height);

        await tab.MissAsync("Download JSON");
        await tab.PressAsync("Options");
        await tab.ChooseAsync("Show", "Oldest first");
        await tab.SeeAsync("Download JSON");
        await tab.SeeAsync("Key and value 0 order-0");
        await shop.Site.CallAsync("DELETE topic?topic=traced");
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
    [InlineData(3, "5 minutes ago", 1)]
    [InlineData(450, "15 minutes ago", 50)]
    [InlineData(2700, "1 hour ago", 75)]
    public async Task A_chart_gives_its_readings_their_share_of_the_time_axis(int seconds, string start, int percent)
    {
        var tab = await shop.OpenAsync("nowhere");
        JsonNode group = await shop.Site.CallAsync("GET group?group=ledger");
        await tab.Page.EvaluateAsync(
            "at => sessionStorage.setItem('charts', JSON.stringify([['lag ledger', [{ at, value: 7 }]]]))",
            (double)group["time"]! - (1000 * seconds));
        var response = new RouteFulfillOptions { Body = group.ToJsonString(), ContentType = "application/json" };
        await tab.Page.RouteAsync("**/api/group?*", route => route.FulfillAsync(response));
        try
        {
            await tab.LoadAsync(shop.Site.Url, "group?group=ledger");
            await tab.SeeAsync(start);
            Assert.Equal(percent, await tab.Page.Locator("figure svg").EvaluateAsync<int>(
                "chart => Math.round(100 - chart.querySelector('polyline').points[0].x)"));
        }
        finally
        {
            await tab.Page.UnrouteAllAsync();
        }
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

        Assert.Equal(100, await tab.Page.Locator("figure path").EvaluateAsync<int>("dot => dot.getBBox().x"));
        Assert.True(await tab.Page.Locator(".table").EvaluateAsync<bool>("box => box.scrollWidth <= box.clientWidth"));
        await shop.Site.CallAsync($"DELETE group?group=depot-{width}");
        await shop.Site.CallAsync($"DELETE topic?topic={topic}");
    }
}
