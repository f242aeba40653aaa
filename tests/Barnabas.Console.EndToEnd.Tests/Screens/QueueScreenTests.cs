using Barnabas.Client;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Client.Sharing;
using Barnabas.WebConsole.EndToEnd.Tests.Fixtures;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.EndToEnd.Tests.Screens;

public sealed class QueueScreenTests(ShopInBrowser shop)
{
    [Fact]
    public async Task A_queue_shows_what_holds_it_up_and_its_dead_letters()
    {
        await using var site = await Site.StartAsync();
        var cluster = site.Cluster;
        (await cluster.Admin.UpdateFeaturesAsync(new Dictionary<string, FeatureUpdate> { ["share.version"] = new(2) })).EnsureSuccess();
        await site.FillAsync("mail", 1, 150, Shop.Order);
        await site.CommitAsync("archive", "mail", 120);
        await cluster.ConfigureGroupAsync(
            "mailers", ("share.partition.max.record.locks", "100"), ("share.record.lock.duration.ms", "60000"),
            ("errors.deadletterqueue.topic.name", "dlq.mail"));
        (await cluster.Admin.AlterShareGroupOffsetsAsync("mailers", new Dictionary<TopicPartition, long> { [new("mail", 0)] = 0 })).EnsureSuccess();
        var tab = await shop.OpenAsync("groups", site);
        await tab.SeeAsync("mailers Empty 0 unknown 150");

        ShareConsumerOptions options = new() { GroupId = "mailers", ClientId = "<b>mailer</b>", ShareAcquireMode = ShareAcquireMode.RecordLimit };
        await using (var consumer = cluster.CreateShareConsumer<string?, string>(options))
        {
            consumer.Subscribe(["mail"]);
            var deliveries = await consumer.ReadAllAsync().Take(100).ToListAsync();
            await Task.WhenAll(deliveries.Skip(2).Select(static delivery => delivery.AcceptAsync()));
            await tab.SeeAsync("mailers Held up 2 0 52");
            await tab.InspectAsync("queues");
            deliveries[1].Reject();
            await tab.FollowAsync("mailers");
            await tab.SeeAsync("mail-0: offset 0 holds the queue up");
            await tab.SeeAsync("(client <b>mailer</b> at 127.0.0.1) in delivery 1 of 5");
            await tab.SeeAsync("dead letters cannot be written");
            await tab.InspectAsync("queue");
            await cluster.CreateTopicAsync("dlq.mail", 1, ("errors.deadletterqueue.group.enable", "true"));
            await tab.MissAsync("dead letters cannot be written");
        }

        await tab.SeeAsync("Members 0");
        await tab.PressAsync("Reset offsets");
        await tab.ChooseAsync("Move to", "The end");
        await tab.SeeAsync("0 150 Skips 51");
        await tab.ConfirmAsync("Reset");
        await tab.SeeAsync("Lag 0");
        await tab.SeeAsync("dlq.mail 1 record");
        await tab.SeeAsync("0 0 unknown 0");
        foreach (string dialog in new[] { "Delete group", "Delete offsets" })
        {
            await tab.PressAsync(dialog);
            await tab.ConfirmAsync("Cancel");
        }

        await tab.FollowAsync("dlq.mail");
        await tab.SeeAsync("rejected");
        await tab.SeeAsync("No copy");
        await tab.PressAsync("Open offset 0 of partition 0");
        await tab.MissAsync("Send again");
        await tab.FollowAsync("Open the original");
        await tab.SeeAsync("Partition 0, offset 1");
        tab.AssertUndisturbed();
    }
}
