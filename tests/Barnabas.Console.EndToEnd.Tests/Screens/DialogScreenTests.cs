using Barnabas.WebConsole.EndToEnd.Tests.Fixtures;
using Barnabas.WebConsole.Tests.Fixtures;
using Microsoft.Playwright;

namespace Barnabas.WebConsole.EndToEnd.Tests.Screens;

/// <summary>Dialogs that need a special state are checked by the tests that confirm or inspect them.</summary>
public sealed class DialogScreenTests(ShopInBrowser shop)
{
    [Theory]
    [InlineData("topic?topic=shop.refunds&from=offset&at=11", "order-11")]
    [InlineData("group?group=analytics", "Reset offsets")]
    [InlineData("subjects", "Register a schema")]
    public async Task Every_dialog_of_a_page_fits_a_laptop(string page, string whenLoaded)
    {
        var tab = await shop.OpenAsync(page);
        await tab.SeeAsync(whenLoaded);
        var buttons = await tab.Page.Locator("[aria-haspopup=dialog]").AllAsync();
        Assert.NotEmpty(buttons);
        foreach (var button in buttons)
        {
            await button.PressAsync("Enter");
            await tab.ConfirmAsync(await tab.Page.Locator(".closing button").First.InnerTextAsync());
        }
    }

    [Fact]
    public async Task A_shorter_retention_says_what_is_at_stake_and_asks_first()
    {
        await shop.Site.FillAsync("receipts", 2, 1200, Shop.Order);
        var tab = await shop.OpenAsync("topic?topic=receipts&tab=configuration");
        await tab.PressAsync("Edit retention.ms");
        await tab.FillAsync("Value", "3m");
        await tab.SeeAsync("Write retention.ms as a number with a unit");
        await tab.FillAsync("Value", "30");
        await tab.SeeAsync("That is 30 milliseconds.");
        await tab.PressAsync("Save");
        await tab.SeeAsync("This keeps less data, and can delete about 1,200 records");
        await Assertions.Expect(tab.Page.Locator(".closing .primary")).ToBeDisabledAsync();
        await tab.InspectAsync("retention");
        await tab.FillAsync("Type the topic's name to confirm", "receipts");

        await tab.FillAsync("Value", "30d");
        await tab.PressAsync("Save");
        await tab.SeeAsync("That is 30 days.");
        await tab.SeeAsync("This keeps less data");
        await tab.FillAsync("Type the topic's name to confirm", "receipts");
        await tab.ConfirmAsync("Save");
        await tab.SeeAsync("2592000000 30 days This topic");

        await tab.LoadAsync(shop.Site.Url, "broker?broker=1&q=log.retention.bytes");
        await tab.PressAsync("Edit log.retention.bytes");
        await tab.FillAsync("Value", "1 KiB");
        await tab.PressAsync("Save");
        await tab.SeeAsync("This keeps less data, and can delete about");
        await tab.ConfirmAsync("Cancel");
    }

    [Fact]
    public async Task A_reset_of_all_topics_warns_above_its_table()
    {
        await shop.Site.FillAsync("clicks", 12, 120, Shop.Order);
        await shop.Site.FillAsync("visits", 1, 50, Shop.Order);
        await shop.Site.CommitAsync("funnel", "clicks", [.. Enumerable.Repeat(10L, 11), 3]);
        await shop.Site.CommitAsync("funnel", "visits", 5);
        await shop.Site.CallAsync("DELETE topic/records?topic=visits", new { });
        var tab = await shop.OpenAsync("group?group=funnel&sort=-Topic");
        await tab.SeeAsync("45 records were deleted unread");
        await tab.InspectAsync("lag-reasons");
        await tab.PressAsync("Reset offsets");
        await tab.ChooseAsync("Topic", "All topics");
        await tab.ChooseAsync("Move to", "A time");
        await tab.FillAsync("Local time", "2026-01-01T00:00");
        await Assertions.Expect(tab.Page.Locator("dialog .warn")).ToContainTextAsync("skip 7. It has lost 45 records");
        await tab.SeeAsync("Effect clicks-11 3 10 Skips 7 visits-0 5 50 Passes 45 deleted");
        await tab.ConfirmAsync("Reset");
        await tab.SeeAsync("Lag 0 State");
    }

    [Fact]
    public async Task A_new_record_starts_as_an_example_of_both_schemas()
    {
        await using var site = await Site.StartAsync();
        await site.Cluster.CreateTopicAsync("towns");
        var town = new { schema = """{"type":"record","name":"Town","fields":[{"name":"people","type":"int"}]}""" };
        await site.Http.AskAsync(site.Url, "POST /subjects/towns-key/versions", 200, RegistryCalls.Schema);
        await site.Http.AskAsync(site.Url, "POST /subjects/towns-value/versions", 200, JsonContent.Create(town));
        var tab = await shop.OpenAsync("topic?topic=towns", site);
        await tab.PressAsync("Produce a record");
        await tab.SeeAsync("version 1, id 1");
        await tab.SeeAsync("version 1, id 2");
        await tab.ConfirmAsync("Produce");
        await tab.SeeAsync("""Avro v1 "" Avro v1 {"people":0}""");

        await tab.PressAsync("Produce a record");
        await tab.SeeAsync("version 1, id 2");
        await tab.ChooseAsync("Value format", "Text");
        await tab.PressAsync("Produce");
        await tab.SeeAsync("The record was not sent: its value names no schema of towns-value");
        await tab.SelectAsync("Send without checking");
        await tab.ConfirmAsync("Produce");
        await tab.SeeAsync("Produced offset 1 of towns-0.");

        await tab.FillAsync("Until", "2020-01-01T00:00");
        await tab.PressAsync("Search");
        await tab.SeeAsync("There are no records here.");
    }
}
