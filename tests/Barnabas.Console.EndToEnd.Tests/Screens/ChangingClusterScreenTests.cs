using Barnabas.Client.Administration.Security;
using Barnabas.Client.Administration.Topics;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Apis;
using Barnabas.Testing;
using Barnabas.Testing.Fakes;
using Barnabas.WebConsole.EndToEnd.Tests.Fixtures;
using Barnabas.WebConsole.Tests.Fixtures;
using Microsoft.Playwright;

namespace Barnabas.WebConsole.EndToEnd.Tests.Screens;

/// <summary>The cluster changes between a dialog's plan and the click, or during the action.</summary>
public sealed class ChangingClusterScreenTests(ShopInBrowser shop)
{
    private const string TypeName = "Type the topic's name to confirm";

    private Site Site => shop.Site;

    [Fact]
    public async Task Emptying_stops_if_records_have_arrived_and_then_includes_all_arrivals()
    {
        await Site.Cluster.CreateTopicAsync("filling");
        var tab = await shop.OpenAsync("topic?topic=filling");
        await tab.PressAsync("Empty topic");
        await tab.SeeAsync("This deletes the 0 records of filling.");
        await tab.FillAsync(TypeName, "filling");
        await Site.CallAsync("POST records?topic=filling", new { value = "" });

        await tab.PressAsync("Empty");
        await tab.SeeAsync("This deletes the 1 record of filling, and all that arrives meanwhile.");
        await tab.SeeAsync("Nothing was changed");
        await tab.InspectAsync("changed-plan");
        await Site.CallAsync("POST records?topic=filling", new { value = "" });
        await tab.ConfirmAsync("Empty");

        await tab.SeeAsync("The topic has no records.");
    }

    [Fact]
    public async Task A_reset_stops_if_the_group_has_read_on()
    {
        await Site.FillAsync("scans", 1, 600, Shop.Order);
        await Site.CommitAsync("scanner", "scans", 100);
        var tab = await shop.OpenAsync("group?group=scanner");
        await tab.PressAsync("Reset offsets");
        await tab.ChooseAsync("Move to", "A relative offset");
        await tab.FillAsync("Shift by", "-10");
        await tab.SeeAsync("read 10 records again");
        await Site.CommitAsync("scanner", "scans", 600);

        await tab.PressAsync("Reset");
        await tab.SeeAsync("read 510 records again");
        Assert.Equal(600, await CommittedAsync());
        await tab.InspectAsync("changed-reset");
        await tab.ConfirmAsync("Reset");

        Assert.Equal(90, await CommittedAsync());

        async Task<long> CommittedAsync() => (await Site.Cluster.Admin.ListConsumerGroupOffsetsAsync("scanner")).Values.Single().Value!.Offset;
    }

    [Fact]
    public async Task Cancel_stops_a_deletion_or_says_that_it_cannot_and_the_result_follows_the_user()
    {
        await Site.Cluster.CreateTopicAsync("doomed");
        var tab = await shop.OpenAsync("topic?topic=doomed");
        await tab.PressAsync("Delete topic");
        await tab.FillAsync(TypeName, "doomed");
        var held = new TaskCompletionSource<IRoute>();
        await tab.Page.RouteAsync("**/api/topic?*shown=*", held.SetResult, new PageRouteOptions { Times = 1 });
        await tab.PressAsync("Delete");
        await tab.Page.RunAndWaitForResponseAsync(() => tab.PressAsync("Cancel"), static response => response.Request.Method == "DELETE");
        await (await held.Task).ContinueAsync();
        await tab.SeeAsync("Cancelled. Nothing was changed.");
        Assert.True((await Site.Cluster.Admin.DescribeTopicsAsync(["doomed"]))["doomed"].IsSuccess);

        TaskCompletionSource arrived = new(TaskCreationOptions.RunContinuationsAsynchronously), released = new();
        Site.Cluster.Replies.Next(ApiKey.DeleteTopics, _ =>
        {
            arrived.SetResult();
            return FakeReply.When(released.Task);
        });
        await tab.PressAsync("Delete");
        await arrived.Task;
        await tab.PressAsync("Cancel");
        await tab.SeeAsync("This can no longer be cancelled.");
        await tab.InspectAsync("too-late");
        await tab.ConfirmAsync("Close");
        await tab.OpenSectionAsync("Groups");
        await tab.SeeAsync("This can no longer be cancelled.");
        await tab.InspectAsync("running");
        released.SetResult();

        await tab.SeeAsync("Delete doomed: done.");
        await tab.SeeAsync("It was too late to cancel.");
        Assert.EndsWith("#/groups", tab.Page.Url);
        await tab.InspectAsync("result");
        await tab.PressAsync("Dismiss");
        await tab.MissAsync("doomed");
    }

    [Fact]
    public async Task After_a_lost_response_the_outcome_is_unknown()
    {
        await Site.Cluster.CreateTopicAsync("unsure");
        var tab = await shop.OpenAsync("topic?topic=unsure&tab=partitions");
        await tab.Page.RouteAsync("**/api/records?*", LoseResponseAsync, new PageRouteOptions { Times = 1 });
        await tab.PressAsync("Produce a record");
        await tab.PressAsync("Produce");
        await tab.SeeAsync("The outcome is unknown");

        await tab.ConfirmAsync("Produce");
        await tab.SeeAsync("Produced offset 1 of unsure-0.");
        await tab.PressAsync("Dismiss");

        static async Task LoseResponseAsync(IRoute route)
        {
            await route.FetchAsync();
            await route.AbortAsync();
        }
    }

    [Fact]
    public async Task A_session_ends_with_its_password_and_the_page_says_why()
    {
        await using var site = await Site.StartAsync(new KafkaClusterOptions { SecurityProtocol = SecurityProtocol.SaslPlaintext, Users = [new("bob")] });
        var tab = await shop.OpenAsync("access?tab=users", site);
        await tab.FillAsync("User", "admin");
        await tab.FillAsync("Password", "admin-secret");
        await tab.PressAsync("Sign in");
        await tab.PressAsync("Add user");
        await tab.FillAsync("Name", "bob");
        await tab.FillAsync("Password", "new");
        await tab.PressAsync("Save");
        await tab.SeeAsync("bob already exists. This replaces the password");
        await tab.MissAsync("Add a user");
        await tab.InspectAsync("existing-user");

        (await site.Cluster.Admin.AlterUserScramCredentialsAsync([ScramAlteration.Upsert("admin", ScramMechanism.Sha512, "other")])).EnsureSuccess();

        await tab.SeeAsync("your password was changed or your user was removed");
        await tab.Page.ReloadAsync();
        await tab.SeeAsync("your password was changed or your user was removed");
    }

    [Fact]
    public async Task A_drain_stops_if_partitions_can_no_longer_leave_and_its_cordon_is_a_problem()
    {
        await using var site = await Site.StartAsync(new KafkaClusterOptions { Brokers = 2, InMemoryDisk = true });
        await CreateAsync("narrow", 2);
        var tab = await shop.OpenAsync("cluster", site);
        await tab.PressAsync("Drain broker 2");
        await tab.SeeAsync("narrow-0 2 1");
        await CreateAsync("wide", 1, 2);

        await tab.PressAsync("Start moving");
        await tab.SeeAsync("The drain will not finish");
        await tab.FillAsync("Type “drain” to confirm", "drain");
        await tab.InspectAsync("partial-drain");
        await tab.ConfirmAsync("Start moving");

        await tab.SeeAsync("too many brokers are cordoned");
        await tab.MissAsync("HOST:PORT --alter --entity-type");

        async Task CreateAsync(string topic, params int[] replicas)
        {
            (await site.Cluster.Admin.CreateTopicsAsync([new NewTopic(topic) { Assignments = [[.. replicas]] }])).EnsureSuccess();
            await site.Cluster.LeaderAsync(new(topic, 0));
        }
    }
}
