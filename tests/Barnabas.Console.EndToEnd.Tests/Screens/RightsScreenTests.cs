using Barnabas.Network.Serving;
using Barnabas.Testing;
using Barnabas.WebConsole.EndToEnd.Tests.Fixtures;
using Barnabas.WebConsole.Tests.Fixtures;
using Microsoft.Playwright;

namespace Barnabas.WebConsole.EndToEnd.Tests.Screens;

public sealed class RightsScreenTests(ShopInBrowser shop)
{
    [Fact]
    public async Task A_consumer_is_offered_no_change_and_learns_why_the_charts_are_empty()
    {
        TestUser user = new TestUser("carol").Reads("orders");
        await using var site = await Site.StartAsync(
            new KafkaClusterOptions { Brokers = 2, SecurityProtocol = SecurityProtocol.SaslPlaintext, Users = [user] });
        await site.FillAsync("orders", 2, 6, Shop.Order);
        var tab = await shop.OpenAsync("topic?topic=orders", site);
        await tab.FillAsync("User", user.Name);
        await tab.FillAsync("Password", user.Password);
        await tab.PressAsync("Sign in");

        await tab.SeeAsync("order-5");
        await Assertions.Expect(tab.Page.Locator("h1 ~ .row button")).ToHaveCountAsync(0);
        await tab.InspectAsync("consumer-topic");

        await tab.OpenSectionAsync("Cluster");
        await tab.SeeAsync("Traffic in You lack the Describe permission on the cluster");
        await tab.MissAsync("Drain");
        await tab.InspectAsync("consumer-cluster");
    }

    [Fact]
    public async Task A_forbidden_page_is_tried_again_after_half_a_minute()
    {
        var tab = await shop.NewTabAsync();
        try
        {
            int calls = 0;
            await tab.Page.RouteAsync("**/api/acls", route => route.FulfillAsync(new RouteFulfillOptions
            {
                Status = 403,
                ContentType = "application/json",
                Body = $$"""{"error":"Refusal {{Interlocked.Increment(ref calls)}}."}""",
            }));
            await tab.Page.Clock.InstallAsync(new ClockInstallOptions { TimeString = "2026-01-01T00:00:00Z" });
            await tab.Page.Clock.PauseAtAsync("2026-01-02T00:00:00Z");
            await tab.LoadAsync(shop.Site.Url, "access");
            await tab.SeeAsync("Refusal 1.");

            for (int seconds = 0; seconds < 29; seconds++)
            {
                await tab.Page.Clock.RunForAsync(1000);
            }

            Assert.Equal(1, Volatile.Read(ref calls));
            await tab.Page.Clock.RunForAsync(1000);
            await tab.SeeAsync("Refusal 2.");
        }
        finally
        {
            await tab.Page.CloseAsync();
        }
    }
}
