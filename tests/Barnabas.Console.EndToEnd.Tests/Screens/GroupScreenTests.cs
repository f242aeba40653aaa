using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Operations.Surveys;
using Barnabas.Protocol.Messages;
using Barnabas.WebConsole.EndToEnd.Tests.Fixtures;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.EndToEnd.Tests.Screens;

public sealed class GroupScreenTests(ShopInBrowser shop)
{
    [Fact]
    public async Task Records_that_a_service_has_skipped_are_shown_for_its_group_and_their_topic()
    {
        await shop.Site.FillAsync("telegrams", 1, 20, Shop.Order);
        var commit = new OffsetAndMetadata(20) { Metadata = $"barnabas skipped.deserialization=17@{Shop.Opening}" };
        var commits = new Dictionary<TopicPartition, OffsetAndMetadata> { [new TopicPartition("telegrams", 0)] = commit };
        (await shop.Site.Cluster.Admin.AlterConsumerGroupOffsetsAsync("postman", commits)).EnsureSuccess();
        const string Event = "Client telegrams-0 group postman has skipped 17 records so far: deserialization failed";

        var tab = await shop.OpenAsync("topic?topic=telegrams&tab=why");
        await tab.SeeAsync(Event);
        await tab.LoadAsync(shop.Site.Url, "group?group=postman&tab=why");
        await tab.TurnIntoLaptopAsync();
        await tab.SeeAsync("Lag 0 Skipped 17 records");
        await tab.SeeAsync(Event);
        await tab.InspectAsync("skips");
    }

    [Fact]
    public async Task A_group_shows_members_lag_and_events_and_is_reset_once_it_is_empty()
    {
        var cluster = shop.Site.Cluster;
        await shop.Site.FillAsync("parcels", 3, 600, Shop.Order);
        await shop.Site.CommitAsync("shipping", "parcels", 100, 50, 20);
        var tab = await shop.OpenAsync("groups");
        await tab.SeeAsync("shipping Empty classic 1 430");
        await tab.InspectAsync("groups");
        await tab.FollowAsync("shipping");
        await tab.SeeAsync("Lag 430");
        await shop.Site.CommitAsync("shipping", "parcels", 200, 150, 120);
        await tab.SeeAsync("Down 300 in");
        await tab.Page.ReloadAsync();
        await tab.SeeAsync("peak 430");
        await using (var consumer = cluster.CreateConsumer<string, string>(new ConsumerOptions { GroupId = "shipping", ClientId = "packer", EnableAutoCommit = false }))
        {
            consumer.Subscribe(["parcels"]);
            await Wait.UntilAsync(async () => (await consumer.PollAsync(TimeSpan.FromSeconds(1))).Count > 0);
            await tab.SeeAsync("parcels 2 packer 120 200 80");
            await tab.InspectAsync("group-running");
            await tab.FollowAsync("Members");
            await tab.SeeAsync("parcels: 0, 1, 2");
            await tab.InspectAsync("members");
            await tab.PressAsync("Reset offsets");
            await tab.PressAsync("Reset");
            await tab.SeeAsync("The group has members.");
            await tab.ConfirmAsync("Cancel");
        }

        await tab.SeeAsync("No consumer is running");
        await tab.PressAsync("Reset offsets");
        await tab.ChooseAsync("Move to", "An offset");
        await tab.FillAsync("Offset", "150");
        await tab.SeeAsync("The group will read 50 records again and skip 30.");
        await tab.InspectAsync("reset");
        await tab.ConfirmAsync("Reset");
        Assert.Equal([150, 150, 150], (await cluster.Admin.ListConsumerGroupOffsetsAsync("shipping")).Values.Select(offset => offset.Value!.Offset));
        await tab.FollowAsync("Why");
        await tab.SeeAsync("left");
    }

    [Fact]
    public async Task A_partition_that_stands_still_is_marked_and_leads_to_its_record()
    {
        long now = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        await shop.Site.FillAsync("vouchers", 3, 600, number => Shop.Order(number) with { Timestamp = now - ((600 - number) * 9000) });
        await shop.Site.CommitAsync("accounting", "vouchers", 200, 41, 200);
        await using var consumer = shop.Site.Cluster.CreateConsumer<string, string>(
            new ConsumerOptions { GroupId = "accounting", ClientId = "bookkeeper", EnableAutoCommit = false });
        consumer.Subscribe(["vouchers"]);
        await Wait.UntilAsync(async () => (await consumer.PollAsync(TimeSpan.FromSeconds(1))).Count > 0);

        var tab = await shop.OpenAsync("group?group=accounting");
        await tab.SeeAsync("vouchers 1 bookkeeper 41 200 159 1.2 hours Stuck at 41");
        await tab.InspectAsync("group");
        await tab.OpenSectionAsync("Groups");
        await tab.SeeAsync("accounting Stable classic 1 159 1.2 hours Stuck");
        await tab.InspectAsync("groups-stuck");
        await tab.OpenSectionAsync("Cluster");
        await tab.SeeAsync("accounting 159 · 1.2 hours behind Stuck");
        await tab.InspectAsync("overview-stuck");

        await tab.FollowAsync("accounting");
        await tab.FollowAsync("Stuck at 41");
        await tab.PressAsync("Open offset 41 of partition 1");
        await tab.SeeAsync("order-124");
    }

    [Fact]
    public async Task A_group_without_members_is_stopped_and_not_stuck()
    {
        var tab = await shop.OpenAsync("group?group=billing");
        await tab.SeeAsync("Stopped at 150");
        await tab.MissAsync("Stuck");
        await tab.InspectAsync("group-stopped");
        await tab.LoadAsync(shop.Site.Url, "groups?q=billing");
        await tab.SeeAsync("Stopped");
        await tab.MissAsync("Stuck");
    }

    [Fact]
    public async Task A_reset_says_which_partitions_it_cannot_count()
    {
        await shop.Site.FillAsync("letters", 2, 20, Shop.Order);
        await shop.Site.CommitAsync("sorting", "letters", 10);
        var tab = await shop.OpenAsync("group?group=sorting");
        await tab.PressAsync("Reset offsets");
        await tab.ChooseAsync("Move to", "The end");
        await tab.SeeAsync("skip none. That does not count 1 partition where it has no offset yet.");
    }

    [Fact]
    public async Task The_offsets_for_one_topic_are_deleted()
    {
        await shop.Site.FillAsync("postcards", 2, 20, Shop.Order);
        await shop.Site.CommitAsync("archive", "postcards", 1, 2);
        await shop.Site.CommitAsync("archive", "shop.refunds", 12);
        var tab = await shop.OpenAsync("group?group=archive");
        await tab.PressAsync("Delete offsets");
        await tab.ChooseAsync("Topic", "postcards");
        await tab.SeeAsync("archive forgets its position in 2 partitions of postcards");
        await tab.InspectAsync("delete-offsets");
        await tab.ConfirmAsync("Delete");
        await tab.MissAsync("postcards");
        await tab.SeeAsync("shop.refunds 0");
    }

    [Fact]
    public async Task Workers_of_Kafka_Connect_have_a_page_and_events()
    {
        await using var worker = new BrokerCalls(1, new() { BootstrapServers = shop.Site.Cluster.BootstrapServers, ClientId = "worker-1" });
        var join = new JoinGroupRequest { GroupId = "connectors", ProtocolType = "connect", SessionTimeoutMs = 600_000, RebalanceTimeoutMs = 600_000, Protocols = [new() { Name = "sessioned" }] };
        await worker.SendAsync(1, join, highestVersion: 3);

        var tab = await shop.OpenAsync("group?group=connectors&tab=members");
        await tab.SeeAsync("worker-1");
        await tab.LoadAsync(shop.Site.Url, "why");
        await tab.ChooseAsync("Kind", "Group");
        await tab.FillAsync("Name", "connectors");
        await tab.PressAsync("Show events");
        await tab.SeeAsync("worker-1");
    }
}
