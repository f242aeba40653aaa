using Barnabas.Client.Administration.Configs;
using Barnabas.WebConsole.EndToEnd.Tests.Fixtures;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.EndToEnd.Tests.Screens;

public sealed class RuleScreenTests(ShopInBrowser shop)
{
    [Fact]
    public async Task A_topic_shows_its_rules_and_a_form_shows_their_refusal()
    {
        await using var site = await Site.StartAsync();
        await site.FillAsync("orders", 1, 3, Shop.Order);
        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> rule = new()
        {
            [ConfigResource.AllBrokers] = [ConfigAlteration.Set("barnabas.topic.rule.shop", "replicas=3.. partitions=..4 retention.ms=..604800000 protected=true")],
        };
        (await site.Cluster.Admin.IncrementalAlterConfigsAsync(rule)).EnsureSuccess();

        var tab = await shop.OpenAsync("topic?topic=orders", site);
        await tab.FollowAsync("Configuration");
        await tab.SeeAsync("cannot be deleted or emptied; replicas must be at least 3; partitions must be at most 4");
        await tab.SeeAsync("The topic breaks the rule shop: replicas must be at least 3, not 1.");
        await tab.SeeAsync("retention.ms must be at most 7 days");

        await tab.FollowAsync("Partitions");
        await tab.PressAsync("Add partitions");
        await tab.FillAsync("New total", "5");
        await tab.PressAsync("Add");
        await tab.SeeAsync("The rule 'shop' refuses this for topic orders: partitions must be at most 4, not 5.");
    }
}
