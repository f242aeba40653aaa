using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Network.Serving;
using Barnabas.Testing;
using Barnabas.WebConsole.Cluster;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class SettingTests(Shop shop)
{
    [Theory]
    [InlineData("retention.ms", "30", true, 600)]
    [InlineData("retention.ms", "9000000000000", true, 0)]
    [InlineData("retention.ms", "-1", false, 0)]
    [InlineData("retention.ms", null, false, 0)]
    [InlineData("retention.bytes", "0", true, 600)]
    [InlineData("retention.bytes", "1000000000", true, 0)]
    [InlineData("retention.bytes", null, false, 0)]
    [InlineData("cleanup.policy", "compact, delete", true, 600)]
    [InlineData("cleanup.policy", null, false, 0)]
    public async Task A_preview_counts_the_records_at_stake(string key, string? value, bool keepsLess, int records) =>
        Assert.Equal((keepsLess, records), await PreviewAsync(shop.Site, "topic", "shop.orders", key, value));

    [Fact]
    public async Task A_default_concerns_only_the_topics_that_follow_it()
    {
        Dictionary<string, string> file = new() { ["log.retention.bytes"] = "1000000", ["log.retention.ms"] = "604800000" };
        await using var site = await Site.StartAsync(new() { Configuration = file });
        await site.FillAsync("follows", 1, 10, static id => Shop.Order(id) with { Timestamp = id < 4 ? 1000 : null });
        await site.Cluster.CreateTopicAsync("own", 1, ("retention.ms", "-1"), ("retention.bytes", "-1"));
        await site.CallAsync("POST records?topic=own", new { value = "" });

        Assert.Equal((true, 4), await PreviewAsync(site, "broker", "all", "log.retention.ms", "86400000"));
        Assert.Equal((true, 4), await PreviewAsync(site, "broker", "all", "barnabas.log.keep.late.records", "false"));
        Assert.Equal((false, 0), await PreviewAsync(site, "broker", "all", "barnabas.log.keep.late.records", null));
        Assert.Equal((false, 0), await PreviewAsync(site, "broker", "all", "barnabas.log.cleanup.paused", "false"));
        Assert.Equal((true, 10), await PreviewAsync(site, "broker", "1", "log.retention.bytes", "0"));
        Assert.Equal((false, 0), await PreviewAsync(site, "broker", "1", "log.retention.bytes", "2000000"));
        Assert.Equal((true, 0), await PreviewAsync(site, "topic", "own", "retention.bytes", null));
        Assert.DoesNotContain("closed segments", $"{await site.CallAsync("GET topic/config?topic=own")}");
    }

    [Fact]
    public async Task The_end_of_a_pause_counts_the_records_that_have_expired_meanwhile()
    {
        await using var site = await Site.StartAsync();
        await site.CallAsync("PUT broker/config?broker=all", new Dictionary<string, string> { ["barnabas.log.cleanup.paused"] = "true" });
        await site.UntilAsync("GET broker/config?broker=1", static all => all.AsArray().Any(
            static one => $"{one!["name"]}={one["value"]}" == "barnabas.log.cleanup.paused=true"));
        await site.FillAsync("orders", 1, 10, Shop.Order);
        await site.CallAsync("PUT topic/config?topic=orders", new Dictionary<string, string> { ["retention.ms"] = "1" });

        await site.Cluster.UntilAsync(
            async _ => await PreviewAsync(site, "broker", "all", "barnabas.log.cleanup.paused", null) is (true, >= 10), "the preview counts them");
    }

    [Fact]
    public async Task Unsetting_a_short_retention_keeps_more_also_for_a_user_who_may_not_read_the_default()
    {
        var owner = new TestUser("owner").May(AclOperation.All, AclResourceType.Topic, "orders");
        await using var site = await Site.StartAsync(new() { SecurityProtocol = SecurityProtocol.SaslPlaintext, Users = [owner] });
        await site.Cluster.CreateTopicAsync("orders", 1, ("retention.ms", "86400000"), ("cleanup.policy", "delete"));
        await site.CallAsync("POST session", new { user = owner.Name, password = owner.Password });

        Assert.Equal((false, 0), await PreviewAsync(site, "topic", "orders", "retention.ms", null));
        Assert.Equal((false, 0), await PreviewAsync(site, "topic", "orders", "cleanup.policy", null));
    }

    [Fact]
    public void A_description_loses_its_tags_but_not_its_placeholders() => Assert.Equal(
        "Set a.<name>.b, if x < 1. One Two",
        SettingText.Plain("Set <code>a.<name>.b</code>, if <a href=\"#x\">x</a> &lt; 1.<br/>\n<ul><li>One</li><li>Two</li></ul>"));

    private static async Task<(bool, int)> PreviewAsync(Site site, string kind, string name, string key, string? value)
    {
        var stake = await site.CallAsync($"POST {kind}/config/preview?{kind}={name}", new Dictionary<string, string?> { [key] = value });
        return ((bool)stake["keepsLess"]!, (int)stake["records"]!);
    }
}
