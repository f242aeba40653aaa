using System.Text.Json.Nodes;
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
