using Barnabas.Client.Administration.Topics;
using Barnabas.Network.Serving;
using Barnabas.Testing;
using Barnabas.WebConsole.EndToEnd.Tests.Fixtures;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.EndToEnd.Tests.Screens;

/// <summary>What a page says before and after an action.</summary>
public sealed class FeedbackScreenTests(ShopInBrowser shop)
{
    [Fact]
    public async Task Actions_are_confirmed_and_durations_have_units()
    {
        await using var site = await Site.StartAsync(new KafkaClusterOptions { Brokers = 2, InMemoryDisk = true });
        (await site.Cluster.Admin.CreateTopicsAsync([new NewTopic("orders") { Assignments = [[2]] }])).EnsureSuccess();
        await site.CallAsync("PUT broker/config?broker=all", new Dictionary<string, string> { ["barnabas.topic.rule.keep"] = "retention.ms=604800000.." });
        var tab = await shop.OpenAsync("topic?topic=orders&tab=partitions", site);
        await tab.PressAsync("Add partitions");
        await tab.FillAsync("New total", "2");
        await tab.ConfirmAsync("Add");
        await tab.SeeAsync("orders now has 2 partitions.");

        await tab.LoadAsync(site.Url, "topic?topic=orders&tab=configuration&q=retention.ms");
        await tab.PressAsync("Edit retention.ms");
        await tab.Page.Locator("dialog [name=value]").FillAsync("25h");
        await tab.SeeAsync("That is 25 hours.");
        await tab.PressAsync("Save");
        await tab.SeeAsync("retention.ms must be at least 7 days, not 25 hours");
        await tab.ConfirmAsync("Cancel");

        await tab.OpenSectionAsync("Cluster");
        await tab.PressAsync("Drain broker 2");
        await tab.ConfirmAsync("Start moving");
        await tab.SeeAsync("Broker 2 has no replicas left.");
        await tab.SeeAsync("2 Cordoned");
    }

    [Fact]
    public async Task Access_forms_show_their_effect_and_the_next_user_sees_no_chart_of_the_last()
    {
        var bob = new TestUser("bob");
        await using var site = await Site.StartAsync(new KafkaClusterOptions { SecurityProtocol = SecurityProtocol.SaslPlaintext, Users = [bob] });
        var tab = await shop.OpenAsync("access", site);
        await SignInAsync(tab, TestUser.Admin, "admin-secret");
        await tab.PressAsync("Allow a consumer");
        await tab.FillAsync("User", "alice");
        await tab.ChooseAsync("Match", "Starts with");
        await tab.FillAsync("Topic", "shop.");
        await tab.FillAsync("Group", "*");
        await tab.ConfirmAsync("Add");
        await tab.SeeAsync("alice may consume in any group from any host");

        await tab.FollowAsync("Quotas");
        await TypeQuotaAsync("1 MiB");
        await tab.ConfirmAsync("Save");
        await tab.SeeAsync("producer_byte_rate=1048576");
        await TypeQuotaAsync("2 MiB");
        await tab.SeeAsync("This replaces the present quota: User alice may produce 1 MiB");
        await tab.ConfirmAsync("Cancel");

        await tab.OpenSectionAsync("Cluster");
        await tab.SeeAsync("peak");
        await tab.PressAsync("Sign out");
        await SignInAsync(tab, bob.Name, bob.Password);
        await tab.SeeAsync("You lack the Describe permission on the cluster");
        await tab.MissAsync("peak");

        async Task TypeQuotaAsync(string limit)
        {
            await tab.PressAsync("Set quota");
            await tab.FillAsync("User", "alice");
            await tab.FillAsync("Limit", limit);
        }
    }

    private static async Task SignInAsync(Tab tab, string user, string password)
    {
        await tab.FillAsync("User", user);
        await tab.FillAsync("Password", password);
        await tab.PressAsync("Sign in");
    }
}
