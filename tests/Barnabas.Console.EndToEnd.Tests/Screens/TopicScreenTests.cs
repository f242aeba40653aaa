using Barnabas.Client;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Consuming;
using Barnabas.Protocol.Wire;
using Barnabas.WebConsole.EndToEnd.Tests.Fixtures;
using Barnabas.WebConsole.Tests.Fixtures;
using Microsoft.Playwright;

namespace Barnabas.WebConsole.EndToEnd.Tests.Screens;

public sealed class TopicScreenTests(ShopInBrowser shop)
{
    [Fact]
    public async Task The_list_follows_typing_and_keeps_its_order_in_the_address()
    {
        var tab = await shop.OpenAsync("topics");
        await tab.SeeAsync("shop.orders In sync 3 600");
        await tab.MissAsync("__consumer_offsets");
        await tab.Page.Keyboard.TypeAsync("/shop.p");
        await tab.MissAsync("shop.orders");
        await tab.Page.Keyboard.PressAsync("Backspace");
        await tab.PressAsync("Worst lag");
        await tab.Page.ReloadAsync();
        await Assertions.Expect(tab.Page.Locator("td:last-child").First).ToHaveTextAsync("1,380");
        await tab.MissAsync("…");
        await tab.InspectAsync("topics");
    }

    [Fact]
    public async Task A_phone_shows_the_columns_that_do_not_fit_below_their_row()
    {
        var tab = await shop.OpenAsync("topic?topic=shop.orders&tab=partitions");
        await tab.TurnIntoPhoneAsync();
        await tab.SeeAsync("Replicas 1 First offset 0 End offset 200");
        await tab.FollowAsync("Configuration");
        await tab.SeeAsync("Set by server.properties log.retention.ms");
    }

    [Fact]
    public async Task More_tabs_than_the_browser_has_connections_all_stay_current()
    {
        await shop.Site.Cluster.CreateTopicAsync("watched");
        var tab = await shop.OpenAsync("topics?q=watched");
        // Windows that a page opens share its process, which makes them cheap.
        await tab.Page.EvaluateAsync("() => { window.others = Array.from({ length: 7 }, () => open(location.href)); }");
        try
        {
            await AllShowAsync("0");
            await shop.Site.CallAsync("POST records?topic=watched", new { value = "" });
            await AllShowAsync("1");
            Assert.Equal(4, await tab.Page.EvaluateAsync<int>("navigator.locks.query().then(locks => locks.held.length)"));
        }
        finally
        {
            await tab.Page.EvaluateAsync("others.forEach(other => other.close())");
        }

        async Task AllShowAsync(string records)
        {
            await shop.Site.Cluster.UntilAsync(_ => Task.FromResult(tab.Page.Context.Pages.Count == 8), "the tabs are open", TimeSpan.FromMinutes(1));
            await Task.WhenAll(tab.Page.Context.Pages.Select(page => Assertions.Expect(page.Locator("td:nth-child(4)")).ToHaveTextAsync(records)));
        }
    }

    [Fact]
    public async Task A_copy_is_marked_with_its_age_and_its_hold()
    {
        await using var site = await Site.StartAsync();
        await site.Cluster.CreateTopicAsync("copied", 1, ("barnabas.mirror", "copying:old/new"));
        var tab = await shop.OpenAsync("topic?topic=copied", site);
        await tab.SeeAsync("This topic is a copy, and refuses producers. Its age is unknown.");

        Guid id = (await site.Cluster.Admin.DescribeTopicsAsync(["copied"]))["copied"].Value.Id;
        long since = TimeProvider.System.GetUtcNow().AddHours(-3).ToUnixTimeMilliseconds();
        await RecordAsync("copying|");
        tab = await shop.OpenAsync("topics", site);
        await tab.SeeAsync("copied Copy, 3 hours old");
        await tab.InspectAsync("copies");

        await RecordAsync("held|the source has another record at offset 7");
        await tab.SeeAsync("copied Copy, held");
        await tab.FollowAsync("copied");
        await tab.SeeAsync("This topic is a copy, and refuses producers. It was last complete 3 hours ago.");
        await tab.SeeAsync("A partition is held: the source has another record at offset 7");
        await tab.InspectAsync("copy");

        async Task RecordAsync(string state)
        {
            var progress = new OffsetAndMetadata(0, $"1|{KafkaUuid.ToText(id)}|0|{since}|1|0|0|0|0|{state}");
            Dictionary<TopicPartition, OffsetAndMetadata> offsets = new() { [new TopicPartition("copied", 0)] = progress };
            (await site.Cluster.Admin.AlterConsumerGroupOffsetsAsync("barnabas-mirror", offsets)).EnsureSuccess();
        }
    }

    [Fact]
    public async Task A_topic_that_a_restore_holds_names_the_command_that_ends_that()
    {
        await using var site = await Site.StartAsync();
        await site.Cluster.CreateTopicAsync("orders", 1, ("barnabas.mirror", "copying:backup/here"));
        var tab = await shop.OpenAsync("topic?topic=orders", site);
        await tab.SeeAsync("A restore holds this topic");
        await tab.SeeAsync("finish it with barnabas undo orders --config FILE, or add --cancel");
        await tab.MissAsync("is a copy");
        await tab.MissAsync("Produce a record");
        await tab.InspectAsync("restoring");
    }

    [Fact]
    public async Task A_topic_is_emptied_unless_it_is_only_compacted()
    {
        await shop.Site.FillAsync("prices", 2, 8, Shop.Order);
        await SetPolicyAsync("compact");
        var tab = await shop.OpenAsync("topics?q=prices");
        await tab.SeeAsync("prices In sync 2 up to 8");
        await tab.FollowAsync("prices");
        await tab.SeeAsync("Records up to 8");
        await tab.PressAsync("Empty topic");
        await tab.SeeAsync("this one is only compacted");
        await tab.ConfirmAsync("Cancel");

        await SetPolicyAsync("compact,delete");
        await tab.Page.ReloadAsync();
        await tab.PressAsync("Empty topic");
        await tab.SeeAsync("This deletes up to 8 records");
        await tab.SeeAsync("The latest value of every key is deleted too.");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Button, new() { Name = "Empty", Exact = true })).ToBeDisabledAsync();
        await tab.FillAsync("Type the topic's name to confirm", "prices");
        await tab.InspectAsync("empty");
        await tab.ConfirmAsync("Empty");
        await tab.SeeAsync("Records 0");
        await tab.MissAsync("order-7");

        async Task SetPolicyAsync(string policy)
        {
            await shop.Site.CallAsync("PUT topic/config?topic=prices", new Dictionary<string, string> { ["cleanup.policy"] = policy });
            await shop.Site.UntilAsync("GET topic?topic=prices", topic => string.Join(',', topic["cleanupPolicy"]!.AsArray()) == policy);
        }
    }

    [Fact]
    public async Task A_topic_is_created_altered_and_deleted()
    {
        var tab = await shop.OpenAsync("topics");
        await tab.SeeAsync("Create topic");
        await tab.Page.Keyboard.PressAsync("Tab");
        await tab.Page.Keyboard.TypeAsync("\n<b>bad</b>\n");
        await tab.SeeAsync("<b>bad</b>");
        await tab.FillAsync("Name", "invoices");
        await tab.FillAsync("Configuration", "\n cleanup.policy = compact\n");
        await tab.InspectAsync("create");
        await tab.ConfirmAsync("Create");
        await Assertions.Expect(tab.Page.Locator(":focus")).ToHaveTextAsync("Create topic");
        await tab.SeeAsync("Created the topic invoices.");

        await tab.FollowAsync("invoices");
        await tab.FollowAsync("Partitions");
        await tab.PressAsync("Add partitions");
        await tab.FillAsync("New total", "3");
        await tab.ConfirmAsync("Add");
        await tab.SeeAsync("2 1 1 – 0 0 0 B");
        await tab.InspectAsync("partitions");

        await tab.FollowAsync("Configuration");
        await tab.SeeAsync("server.properties log.retention.ms");
        await tab.PressAsync("Edit retention.ms");
        await tab.FillAsync("Value", "2d");
        await tab.ConfirmAsync("Save");
        await tab.SeeAsync("2 days This topic");
        await tab.InspectAsync("configuration");
        await tab.PressAsync("Unset cleanup.policy");
        await tab.PressAsync("Unset");
        await tab.FillAsync("Type the topic's name to confirm", "invoices");
        await tab.ConfirmAsync("Unset");
        await tab.MissAsync("compact This topic");
        var settings = (await shop.Site.Cluster.Admin.DescribeConfigsAsync([ConfigResource.Topic("invoices")])).Values.Single().Value;
        Assert.Equal(("172800000", "delete"), (settings.Find("retention.ms")!.Value, settings.Find("cleanup.policy")!.Value));

        await tab.PressAsync("Delete topic");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Button, new() { Name = "Delete", Exact = true })).ToBeDisabledAsync();
        await tab.FillAsync("Type the topic's name to confirm", "invoices");
        await tab.ConfirmAsync("Delete");
        await tab.SeeAsync("shop.orders");
        await tab.MissAsync("invoices");
    }
}
