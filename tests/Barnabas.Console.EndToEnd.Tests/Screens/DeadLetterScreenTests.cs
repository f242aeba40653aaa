using System.Text.Json.Nodes;
using Barnabas.Client.Consuming;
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
        await tab.SeeAsync("Waiting");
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
    public async Task Chosen_dead_letters_are_sent_once_while_others_arrive_and_leave()
    {
        await using var site = await Site.StartAsync();
        await site.FillAsync(DeadLetters, 1, 6, Letter);
        await site.Cluster.CreateTopicAsync(Target);
        await using var producer = site.Cluster.CreateProducer<string?, string>();
        await using var consumer = site.Cluster.CreateConsumer<string?, string>(new ConsumerOptions { AutoOffsetReset = AutoOffsetReset.Earliest });
        consumer.Assign([new(Target, 0)]);
        var handling = consumer.ReadAllAsync().Select(static record => record.Key).TakeWhile(static key => key != "end").ToListAsync();
        var tab = await shop.OpenAsync($"topic?topic={DeadLetters}", site);
        await tab.PressAsync("Open offset 1 of partition 0");
        await tab.PressAsync("Send again");
        await tab.InspectAsync("resend-dead-letter");
        await tab.ConfirmAsync("Send");
        await tab.SeeAsync("Put back");
        await tab.PressAsync("Open offset 1 of partition 0");
        await tab.PressAsync("Send again");
        await tab.PressAsync("Send");
        await tab.SeeAsync("this dead letter was put back before");
        await tab.ConfirmAsync("Cancel");

        await tab.SelectAsync("Select offset 2 of partition 0");
        await tab.SelectAsync("Select offset 5 of partition 0");
        await tab.InspectAsync("dead-letters-selected");
        await tab.TurnIntoPhoneAsync();
        await tab.PressAsync("Redrive 2 records");
        await tab.SeeAsync("2 records will be copied");
        await site.CallAsync(
            $"POST records?topic={Target}",
            new { key = "order-5"u8.ToArray(), value = "", deadLetter = new { topic = DeadLetters, partition = 0, offset = 5 } });
        await PutBackAsync("1 record");
        await tab.MissAsync("Clear the selection");

        await tab.FillAsync("Filter", ".id>=2");
        await tab.PressAsync("Redrive");
        await tab.SeeAsync("2 records will be copied");
        await tab.InspectAsync("redrive-filtered");
        await producer.SendAsync(Letter(6) with { Topic = DeadLetters });
        await PutBackAsync("2 records");
        await tab.SeeAsync("Only those that wait (2)");

        await producer.SendAsync(new(Target, "end", ""));
        Assert.Equal(["order-1", "order-5", "order-2", "order-3", "order-4"], await handling);
        await tab.OpenSectionAsync("Groups");
        await tab.SeeAsync($"{DeadLetters}.barnabas-redrive Redrive progress");
        await tab.SeeAsync("Total lag 0");
        await tab.FollowAsync($"{DeadLetters}.barnabas-redrive");
        await tab.SeeAsync("This group has no consumers, and no lag.");
        await tab.InspectAsync("redrive-group");
        await tab.PressAsync("Delete group");
        await tab.SeeAsync("the next redrive sends those a second time");
        await Assertions.Expect(tab.Page.Locator("dialog button.danger")).ToBeDisabledAsync();
        await tab.FillAsync("Type the dead-letter topic's name to confirm", DeadLetters);
        await tab.ConfirmAsync("Delete");

        async Task PutBackAsync(string records)
        {
            await tab.PressAsync("Put back");
            await tab.SeeAsync($"Copied {records} to {Target}.");
            await tab.ConfirmAsync("Close");
        }
    }

    [Fact]
    public async Task Every_button_uses_the_selection_that_the_list_shows()
    {
        await using var site = await Site.StartAsync();
        await site.FillAsync(DeadLetters, 1, 6, static number => Letter(number) with { Key = $"order-{number % 3}" });
        await site.FillAsync("orders", 1, 1, Shop.Order);
        await site.CommitAsync("billing", "orders", 1);
        await site.Cluster.CreateTopicAsync("replay");
        var tab = await shop.OpenAsync($"topic?topic={DeadLetters}&from=latest", site);
        await tab.SeeAsync("3 keys");

        await tab.FillAsync("Filter", "NOT key=order-0");
        await tab.PressAsync("Redrive");
        await tab.SeeAsync("Only the 2 records that the list shows.");
        await tab.FillAsync("Into the topic", " replay ");
        await tab.SelectAsync("Repeat those that were put back before");
        await tab.SeeAsync("The headers of 2 records do not name replay.");
        await tab.PressAsync("Put back");
        await tab.SeeAsync("Copied 2 records to replay.");
        await tab.ConfirmAsync("Close");

        await tab.FillAsync("Filter", "");
        await tab.ChooseAsync("Show", "Oldest first");
        await tab.SelectAsync("Only those that wait (4)");
        await tab.MissAsync("Put back");
        Assert.Equal([0, 1, 2, 3], await DownloadAsync());
        await tab.SelectAsync("Select offset 1 of partition 0");
        await tab.SelectAsync("Select offset 3 of partition 0");
        Assert.Equal([1, 3], await DownloadAsync());

        await tab.OpenSectionAsync("Groups");
        await tab.FollowAsync("billing");
        await tab.SeeAsync("4 of 6 records waiting");
        await tab.InspectAsync("group-dead-letters");

        async Task<IEnumerable<int>> DownloadAsync() =>
            JsonNode.Parse(await tab.DownloadAsync("Download JSON"))!.AsArray().Select(static row => (int)row!["offset"]!);
    }

    [Fact]
    public async Task A_long_repeat_continues_into_the_topic_that_was_typed()
    {
        await using var site = await Site.StartAsync();
        await site.FillAsync(DeadLetters, 1, 10_002, static number => new ProducerRecord<string?, string>("", null, $"{number}"));
        await site.Cluster.CreateTopicAsync("replay");
        var tab = await shop.OpenAsync($"topic?topic={DeadLetters}", site);
        await tab.PressAsync("Redrive");
        await tab.FillAsync("Into the topic", "replay");
        await tab.SelectAsync("Repeat those that were put back before");
        await tab.PressAsync("Put back");
        await tab.SeeAsync("Copied 10,000 records to replay. More remain.");
        await tab.ConfirmAsync("Close");

        await tab.PressAsync("Redrive");
        await tab.SelectAsync("Repeat those that were put back before");
        await tab.SeeAsync("This continues the repeat");
        await tab.InspectAsync("redrive-continued");
        await tab.PressAsync("Put back");
        await tab.SeeAsync("Copied 2 records to replay.");
    }

    [Fact]
    public async Task Dead_letters_of_several_topics_are_not_mixed_unnoticed_and_long_names_fit_a_phone()
    {
        string[] sources = ["mail", new('m', 120)];
        await shop.Site.FillAsync("dlq.mixed", 1, 2, number => Letter(number) with
        {
            Headers = new Headers().Add("__dlq.errors.topic", sources[number]).Add("__dlq.errors.offset", "0"),
        });
        var tab = await shop.OpenAsync("topic?topic=dlq.mixed");
        await tab.PressAsync("Redrive");
        await tab.SeeAsync("These dead letters come from several topics.");
        await tab.ConfirmAsync("Cancel");

        await tab.FillAsync("Filter", $"header.__dlq.errors.topic={sources[1]}");
        await tab.PressAsync("Redrive");
        await tab.SeeAsync("1 record will be copied");
        await tab.InspectAsync("redrive-long-name");
        await tab.TurnIntoPhoneAsync();
        Assert.True(await tab.Page.Locator("dialog").EvaluateAsync<bool>("dialog => dialog.scrollWidth <= dialog.clientWidth"));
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
