using System.Net;
using System.Text.Json.Nodes;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;
using Barnabas.WebConsole.EndToEnd.Tests.Fixtures;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.Tests.Fixtures;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Playwright;

namespace Barnabas.WebConsole.EndToEnd.Tests.Screens;

public sealed class ClusterScreenTests(ShopInBrowser shop)
{
    [Fact]
    public async Task A_healthy_cluster_shows_its_traffic_disks_lag_and_changes()
    {
        await using var site = await Site.StartAsync(new() { InMemoryDisk = true });
        await site.FillAsync("orders", 1, 50, Shop.Order);
        await site.CommitAsync("billing", "orders", 40);
        await site.CommitAsync("billing", "orders", 10);
        var tab = await shop.OpenAsync("topics", site);

        await tab.FollowAsync("No problems");
        await tab.SeeAsync("No problems. Brokers up 1 of 1");
        await tab.SeeAsync("Backup age No backup");
        await tab.SeeAsync("Groups with the most lag billing 40");
        await tab.SeeAsync("partition 0 to 10 (was 40)");
        await site.CallAsync("POST records?topic=orders", new { value = new byte[200_000] });
        await Assertions.Expect(tab.Page.Locator("figcaption").First).ToContainTextAsync("KiB/s");
        await tab.InspectAsync("overview");

        await tab.FollowAsync("All changes");
        await tab.SeeAsync("Show events");
        await tab.SeeAsync("created topic \"orders\"");
    }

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
        await tab.FollowAsync("3 problems");
        await tab.SeeAsync("1 partition is offline: clients can neither write nor read there. Broker 3 is down. The election waits for broker 3");
        await tab.SeeAsync("Broker 3 is down. Fix: Start node 3.");
        await tab.SeeAsync("Brokers up 2 of 3");
        await tab.SeeAsync("scratch-0 Offline Broker 3 is down.");
        await tab.SeeAsync($"2 {site.Cluster.Node(2).DataDirectory}");
        await tab.InspectAsync("cluster");
        await tab.FollowAsync("orders-1");
        await tab.SeeAsync("Controller orders-1");
        await tab.InspectAsync("why");

        await tab.FollowAsync("Cluster");
        await tab.PressAsync("Drain broker 3");
        await tab.SeeAsync("orders-1 3, 2 1, 2");
        await tab.InspectAsync("drain");
        await tab.ConfirmAsync("Start moving");
        await tab.SeeAsync("Draining broker 3");
        await tab.SeeAsync("scratch-0 has no leader to copy from");
        await tab.InspectAsync("draining");

        await tab.LoadAsync(site.Url, "topic?topic=orders&tab=partitions");
        await tab.SeeAsync("1 1 1, 2 –");
        await tab.PressAsync("Reassign partition 0");
        await tab.FillAsync("Brokers", "2, 1, 3");
        await tab.SeeAsync("3 replicas instead of 2");
        await tab.InspectAsync("reassign");
        await tab.ConfirmAsync("Reassign");
        await tab.FollowAsync("Cluster");
        await tab.SeeAsync("Moving 1 partition");
        await tab.SeeAsync("orders-0 2, 1 2, 1, 3 unknown");
        await site.CallAsync("POST cluster/moves", JsonNode.Parse("""[{"topic":"orders","partition":0,"to":[1]}]"""), HttpStatusCode.Conflict);
        await tab.PressAsync("Revert the move of orders-0");
        await tab.ConfirmAsync("Revert");
        await tab.MissAsync("Moving");
    }

    [Fact]
    public async Task A_lost_quorum_is_named_first_and_old_figures_are_marked()
    {
        await using var site = await Site.StartAsync(
            new() { Brokers = 3, Configuration = new Dictionary<string, string> { ["offsets.topic.num.partitions"] = "6" } });
        (await site.Cluster.Admin.CreateTopicsAsync([new("orders") { Assignments = [[1, 3], [2, 1]] }])).EnsureSuccess();
        await site.CommitAsync("billing", "orders", 0);
        await site.Cluster.Node(3).StopAsync();
        await site.UntilAsync("GET topics", topics => topics["topics"]!.AsArray().All(topic => (int)topic!["outOfSync"]! > 0));
        // Without a node, every request needs a connection, and must not wait there behind those for the controller.
        await using var console = await StandaloneConsole.StartAsync(
            HttpAddress.Parse("127.0.0.1:0"), [new ShownCluster(null, new() { BootstrapServers = site.Cluster.BootstrapServers })], false, NullLoggerFactory.Instance);

        // Otherwise the controller in node 2 may live just long enough to fence its broker.
        site.Cluster.Node(2).CutOff();
        await site.Cluster.Node(2).KillAsync();

        var tab = await shop.OpenAsync("nowhere");
        await tab.LoadAsync(console.Url, "cluster");
        await Assertions.Expect(tab.Page.Locator("main p").First)
            .ToHaveTextAsync("No controller: only 1 of 3 can be reached, and a majority of 2 is needed.");
        await tab.SeeAsync("Leaders and in-sync replicas below are from before. Fix: Start nodes 2 and 3.");
        await tab.SeeAsync("Partitions that lack replicas Out of date Partition State Why orders-1 Offline");
        await tab.SeeAsync("orders-1 Offline Broker 2 cannot be reached. orders-0 Under-replicated Broker 3 is down. __consumer_offsets");
        Assert.InRange(await tab.Page.GetByRole(AriaRole.Link, new() { Name = "__consumer_offsets" }).CountAsync(), 1, 2);
        await tab.MissAsync("took longer");
        await tab.InspectAsync("no-controller");
        await tab.FollowAsync("Topics");
        await tab.SeeAsync("Some figures are unknown or out of date.");
        await tab.SeeAsync("orders 1 unreachable");
    }

    [Fact]
    public async Task A_brokers_settings_show_their_source_and_change_but_hide_secrets()
    {
        await using var site = await Site.StartAsync(new() { Configuration = new Dictionary<string, string> { ["ssl.key.password"] = "hunter2" } });
        var tab = await shop.OpenAsync("cluster", site);
        await tab.FollowAsync("Settings of broker 1");
        await tab.SeeAsync("Secret server.properties");
        await tab.SeeAsync("1 server.properties Read-only");
        Assert.DoesNotContain("hunter2", (await site.CallAsync("GET broker/config?broker=1")).ToJsonString());

        await tab.FillAsync("Search settings", "message.max.bytes");
        foreach (var (scope, value, shown) in new[] { ("All brokers", "2097152", "2 MiB The cluster"), ("Broker 1", "3145728", "3 MiB The broker") })
        {
            await tab.PressAsync("Edit message.max.bytes");
            await tab.FillAsync("Value", value);
            await tab.ChooseAsync("Apply to", scope);
            await tab.ConfirmAsync("Save");
            await tab.SeeAsync(shown);
        }

        await tab.FillAsync("Search settings", "");
        await tab.InspectAsync("broker");
        foreach (string shown in new[] { "2 MiB The cluster", "1 MiB Default" })
        {
            await tab.FillAsync("Search settings", "message.max.bytes");
            await tab.PressAsync("Unset message.max.bytes");
            await tab.ConfirmAsync("Unset");
            await tab.SeeAsync(shown);
        }
    }

    [Fact]
    public async Task A_plan_shows_each_broker_before_and_after_and_the_brokers_carry_it_out()
    {
        await using var site = await Site.StartAsync(new() { Brokers = 3, InMemoryDisk = true });
        (await site.Cluster.Admin.CreateTopicsAsync([new NewTopic("scans") { Assignments = [[1], [1], [2]] }])).EnsureSuccess();
        for (int partition = 0; partition < 3; partition++)
        {
            await site.Cluster.LeaderAsync(new("scans", partition));
            await site.CallAsync("POST records?topic=scans", new { partition, value = new byte[600_000] });
        }

        var tab = await shop.OpenAsync("cluster", site);
        await tab.PressAsync("Balance");
        await tab.SeeAsync("3 0 B → 586 KiB 0 → 1 0 → 1");
        await tab.InspectAsync("balance");
        var plan = await site.CallAsync("GET cluster/balance");
        await tab.PressAsync("Start balancing");
        await tab.SeeAsync("has moved from 1 to 3");
        await tab.InspectAsync("balancer-events");
        await tab.ConfirmAsync("Close");

        // Many brokers must not push the warnings out of sight.
        plan["brokers"] = new JsonArray([.. Enumerable.Range(0, 30).Select(_ => plan["brokers"]![0]!.DeepClone())]);
        plan["refusal"] = "The balancer is already at work.";
        await tab.Page.RouteAsync(
            "**/api/cluster/balance",
            route => route.FulfillAsync(new RouteFulfillOptions { Body = plan.ToJsonString(), ContentType = "application/json" }),
            new PageRouteOptions { Times = 1 });
        await tab.PressAsync("Balance");
        await tab.SeeAsync("already at work");
        await Assertions.Expect(tab.Page.Locator(".closing .primary")).ToBeDisabledAsync();
        await tab.ConfirmAsync("Cancel");
    }

    [Fact]
    public async Task A_move_shows_how_much_is_copied()
    {
        await using var site = await Site.StartAsync(new() { Brokers = 2, Configuration = new Dictionary<string, string> { ["replication.quota.window.size.seconds"] = "100" } });
        (await site.Cluster.Admin.CreateTopicsAsync([new("scans") { Assignments = [[1]] }])).EnsureSuccess();
        await site.Cluster.LeaderAsync(new("scans", 0));
        for (int batch = 0; batch < 3; batch++)
        {
            await site.CallAsync("POST records?topic=scans", new { value = new byte[600_000] });
        }

        // At a byte a second, the new replica stops after its first fetch.
        await SetAsync(ConfigResource.Broker(2), "follower.replication.throttled.rate", "1");
        await SetAsync(ConfigResource.Topic("scans"), "follower.replication.throttled.replicas", "*");
        await site.CallAsync("POST cluster/moves", await site.CallAsync("GET cluster/drain?broker=1"));
        var tab = await shop.OpenAsync("cluster", site);
        await tab.SeeAsync("scans-0 1 2 586 KiB of 1.7 MiB");
        await tab.SeeAsync("Under-replicated 0");
        await tab.InspectAsync("moving");
        await tab.FollowAsync("Topics");
        await tab.SeeAsync("scans 1 moving");
        await tab.LoadAsync(site.Url, "topic?topic=scans&tab=partitions");
        await tab.SeeAsync("2 copying");
        await tab.FollowAsync("Cluster");
        await tab.SeeAsync("Moving");

        await SetAsync(ConfigResource.Broker(2), "follower.replication.throttled.rate", "1000000000");
        await tab.MissAsync("Moving");
        await site.UntilAsync("GET topic?topic=scans", topic => (int)topic["partitions"]![0]!["leader"]! == 2 && (long?)topic["summary"]!["records"] == 3);

        async Task SetAsync(ConfigResource resource, string key, string value) => (await site.Cluster.Admin.IncrementalAlterConfigsAsync(
            new Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> { [resource] = [ConfigAlteration.Set(key, value)] })).EnsureSuccess();
    }

    [Fact]
    public async Task Without_a_quorum_the_metadata_names_the_controller_and_the_stopped_brokers()
    {
        await using var site = await Site.StartAsync();
        await site.Cluster.CreateTopicAsync("orders");
        site.Cluster.Replies.On(ApiKey.ApiVersions, FakeReply.Change<ApiVersionsResponse>(answer => answer.ApiKeys.RemoveAll(api => (ApiKey)api.ApiKey == ApiKey.DescribeQuorum)));
        site.Cluster.Replies.On(ApiKey.Metadata, FakeReply.Change<MetadataResponse>(answer => answer.Topics.ForEach(topic => topic.Partitions[0].ReplicaNodes = [1, 2])));
        var tab = await shop.OpenAsync("cluster", site);
        await tab.SeeAsync("Brokers up 1 of 2 Controller Node 1");
        await tab.SeeAsync("Broker 2 is down.");
        await tab.MissAsync("Controllers");
        await tab.MissAsync("are unknown");
    }
}
