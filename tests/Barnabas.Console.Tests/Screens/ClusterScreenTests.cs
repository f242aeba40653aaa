using Barnabas.Client.Administration.Topics;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Screens;

public sealed class ClusterScreenTests(Shop shop)
{
    [Fact]
    public async Task A_lost_broker_is_explained_and_drained()
    {
        await using var site = await Site.StartAsync(new() { Brokers = 3 });
        NewTopic[] topics = [new("orders") { Assignments = [[2, 1], [3, 2]] }, new("scratch") { Assignments = [[3]] }];
        (await site.Cluster.Admin.CreateTopicsAsync(topics)).EnsureSuccess();
        await site.Cluster.LeaderAsync(new("orders", 0));
        await site.CallAsync("POST records?topic=orders", new { partition = 0, value = new byte[50_000] });
        await site.Cluster.Node(3).StopAsync();

        var tab = await shop.OpenAsync("topics", site);
        await tab.SeeAsync("orders 1 out of sync 2 1 48.9 KiB");
        await tab.SeeAsync("scratch 1 offline 1 unknown unknown");
        await tab.FollowAsync("scratch");
        await tab.SeeAsync("The records of partition 0 are unknown");
        await tab.FollowAsync("Cluster");
        await tab.SeeAsync("Brokers up 2 of 3");
        await tab.SeeAsync("scratch-0 Offline Broker 3 is down.");
        await tab.InspectAsync("cluster");
        await tab.FollowAsync("orders-1");
        await tab.SeeAsync("Controller orders-1");
        await tab.InspectAsync("why");

        await tab.FollowAsync("Cluster");
        await tab.PressAsync("Drain broker 3");
        await tab.SeeAsync("orders-1 3, 2 1, 2");
        await tab.ConfirmAsync("Start moving");

        await tab.LoadAsync(site.Url, "topic?topic=orders&tab=partitions");
        await tab.SeeAsync("1 2 1, 2 –");
        await tab.PressAsync("Reassign partition 0");
        await tab.FillAsync("Brokers", "2, 1, 3");
        await tab.SeeAsync("3 replicas instead of 2");
        await tab.ConfirmAsync("Reassign");
        await tab.FollowAsync("Cluster");
        await tab.SeeAsync("Moving 1 partition");
        await tab.SeeAsync("orders-0 2, 1 2, 1, 3 unknown");
        await tab.PressAsync("Revert the move of orders-0");
        await tab.ConfirmAsync("Revert");
        await tab.MissAsync("Moving");
    }
}
