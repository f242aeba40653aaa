using Barnabas.Client.Records;
using Barnabas.WebConsole.EndToEnd.Tests.Fixtures;
using Barnabas.WebConsole.Tests.Fixtures;
using Microsoft.Playwright;

namespace Barnabas.WebConsole.EndToEnd.Tests.Screens;

public sealed class DeadLetterScreenTests(ShopInBrowser shop)
{
    private const string DeadLetters = "orders.billing.dead-letter", Target = "orders.billing.redrive";

    [Fact]
    public async Task Dead_letters_show_their_failure_and_are_put_back()
    {
        await using var site = await Site.StartAsync();
        await site.FillAsync(DeadLetters, 1, 5, Letter);
        await site.Cluster.CreateTopicAsync(Target);
        await site.Cluster.CreateTopicAsync("payroll");
        var tab = await shop.OpenAsync($"topic?topic={DeadLetters}", site);
        await tab.SeeAsync("TimeoutException: The bank did not respond.");
        await tab.InspectAsync("dead-letters");

        await tab.PressAsync("Open offset 1 of partition 0");
        await tab.SeeAsync("billing could not handle offset 41 of orders-2 in 4 attempts. System.TimeoutException: The bank did not respond.");
        await tab.InspectAsync("dead-letter");
        await tab.PressAsync("Send again");
        await Assertions.Expect(tab.Page.GetByLabel("To the topic")).ToHaveValueAsync(Target);
        await tab.ConfirmAsync("Cancel");

        await tab.PressAsync("Redrive");
        await tab.SeeAsync($"The headers of 1 record do not name {Target}.");
        await tab.InspectAsync("redrive");
        await tab.PressAsync("Put back");
        await tab.SeeAsync($"Copied 5 records to {Target}.");
        await tab.ConfirmAsync("Close");
        await tab.PressAsync("Redrive");
        await tab.SeeAsync("No records are waiting to be put back.");

        Assert.Equal(5, (await site.CallAsync($"POST records/search?topic={Target}", new { }))["records"]!.AsArray().Count);
        Assert.Empty((await site.CallAsync("POST records/search?topic=payroll", new { }))["records"]!.AsArray());
    }

    [Fact]
    public async Task A_dead_letter_of_Spring_shows_its_failure_and_its_numbers()
    {
        var headers = new Headers()
            .Add("kafka_dlt-exception-fqcn", "java.io.IOException").Add("kafka_dlt-exception-message", "No route")
            .Add("kafka_dlt-original-topic", "trips").Add("kafka_dlt-original-partition", new byte[] { 0, 0, 0, 2 })
            .Add("kafka_dlt-original-offset", new byte[] { 0, 0, 0, 0, 0, 0, 0xbc, 0x55 });
        await shop.Site.FillAsync<byte[]>("trips-dlt", 1, 1, _ => new("", null, null, "trip", [0, 0, 0, 0, 1, 0x80, 0x86, 0], headers));
        var tab = await shop.OpenAsync("topic?topic=trips-dlt");
        await tab.SeeAsync("Long 25200128 5 IOException: No route");
        await tab.PressAsync("Open offset 0 of partition 0");
        await tab.SeeAsync("could not handle offset 48213 of trips-2");
        await tab.SeeAsync("kafka_dlt-original-offset 48213");
        await tab.PressAsync("Send again");
        await Assertions.Expect(tab.Page.GetByLabel("To the topic")).ToHaveValueAsync("");
    }

    private static ProducerRecord<string?, string> Letter(int number) => Shop.Order(number) with
    {
        Timestamp = null,
        Headers = new()
        {
            { "barnabas-original-topic", "orders" },
            { "barnabas-original-partition", "2" },
            { "barnabas-original-offset", $"{40 + number}" },
            { "barnabas-group", "billing" },
            { "barnabas-reason", number == 3 ? "deserialization" : "handler" },
            { "barnabas-exception-type", number == 3 ? "System.Text.Json.JsonException" : "System.TimeoutException" },
            { "barnabas-exception-message", number == 3 ? "'<' is an invalid start of a value." : "The bank did not respond." },
            { "barnabas-attempts", "4" },
            { "barnabas-redrive-topic", number == 4 ? "payroll" : Target },
        },
    };
}
