using Barnabas.Testing;
using Barnabas.WebConsole.EndToEnd.Tests.Fixtures;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.EndToEnd.Tests.Screens;

public sealed class UndoScreenTests(ShopInBrowser shop)
{
    [Fact]
    public async Task A_topic_reminds_of_a_limit_that_a_restore_has_lifted_until_it_is_set()
    {
        // The spelling that a restore leaves.
        await shop.Site.Cluster.CreateTopicAsync("restored", 1, ("retention.ms", "-01"));
        var tab = await shop.OpenAsync("topic?topic=restored");
        await tab.SeeAsync("barnabas topics set restored retention.ms=<limit>");
        await tab.InspectAsync("lifted");

        await shop.Site.CallAsync("PUT topic/config?topic=restored", new Dictionary<string, string> { ["retention.ms"] = "-1" });
        await tab.MissAsync("A restore has lifted");
        await tab.SeeAsync("Keeps its records forever");
    }

    [Fact]
    public async Task With_a_backup_the_dialogs_say_how_to_undo_a_deletion()
    {
        using var store = new TemporaryDirectory();
        await using var site = await Site.StartAsync(new KafkaClusterOptions
        {
            Configuration = new Dictionary<string, string>
            {
                ["barnabas.remote.storage.url"] = new Uri(store.Path).AbsoluteUri,
                ["barnabas.remote.storage.backup.exclude.topics"] = "scratch",
                ["remote.log.manager.task.interval.ms"] = "100",
                ["rlmm.config.remote.log.metadata.topic.num.partitions"] = "1",
            },
        });
        await site.FillAsync("orders", 1, 30, Shop.Order);
        await site.FillAsync("scratch", 1, 3, Shop.Order);
        await site.UntilAsync("GET topic/backup?topic=orders", static backup => (bool)backup["savesPoint"]!);

        var tab = await shop.OpenAsync("topic?topic=orders", site);
        foreach (var (action, title) in new[] { ("Empty", "Emptied orders"), ("Delete", "Deleted orders") })
        {
            await tab.PressAsync($"{action} topic");
            await tab.SeeAsync("The topic has a backup");
            await tab.MissAsync("cannot be undone");
            await tab.FillAsync("Type the topic's name to confirm", "orders");
            await tab.InspectAsync($"before-{action}");
            await tab.PressAsync(action);
            await tab.SeeAsync(title);
            await tab.SeeAsync("barnabas undo orders --config");
            await tab.InspectAsync("undo");
            await tab.ConfirmAsync("Close");
        }

        await tab.FollowAsync("scratch");
        await tab.PressAsync("Delete topic");
        await tab.SeeAsync("This can be undone only if a backup has the topic.");
        await tab.FillAsync("Type the topic's name to confirm", "scratch");
        await tab.ConfirmAsync("Delete");
        await tab.SeeAsync("Create topic");
    }
}
