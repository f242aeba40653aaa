using System.Net;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Network.Serving;
using Barnabas.Testing;
using Barnabas.WebConsole.EndToEnd.Tests.Fixtures;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.EndToEnd.Tests.Screens;

public sealed class AccessScreenTests(ShopInBrowser shop)
{
    [Fact]
    public async Task An_administrator_adds_a_user_with_a_right_and_a_quota_and_removes_them()
    {
        await using var site = await Site.StartAsync(new() { SecurityProtocol = SecurityProtocol.SaslSsl, Users = [new TestUser("bob").Writes("orders").Reads("stock")] }, "https://127.0.0.1:0");
        await site.Cluster.CreateTopicAsync("orders");
        var tab = await shop.OpenAsync("access", site);
        await tab.FillAsync("User", "admin");
        await tab.FillAsync("Password", "wrong");
        await tab.PressAsync("Sign in");
        await tab.SeeAsync("the password is wrong");
        await tab.InspectAsync("login");
        await tab.FillAsync("Password", "admin-secret");
        await tab.PressAsync("Sign in");

        const string Rule = "alice may read topic orders from any host", Quota = "User alice may produce 1 MiB a second to each broker";
        await tab.PressAsync("Add ACL");
        await tab.FillAsync("User", "*");
        await tab.FillAsync("Name", "orders");
        await tab.FillAsync("Host", "192.0.2.7");
        await tab.ChooseAsync("Permission", "Deny");
        await tab.ChooseAsync("Match", "Starts with");
        await tab.SeeAsync("Nobody may read any topic that starts with orders from 192.0.2.7");
        await tab.FillAsync("User", "alice");
        await tab.FillAsync("Host", "");
        await tab.ChooseAsync("Match", "Is named");
        await tab.SeeAsync("alice may not read topic orders from any host");
        await tab.ChooseAsync("Permission", "Allow");
        await tab.SeeAsync(Rule);
        await tab.InspectAsync("access");
        await tab.ConfirmAsync("Add");

        await MistakesAreRefusedOrMarkedAsync(tab, site);
        await PresetsAddTheAclsOfKafkasToolAsync(tab, site);

        await tab.FollowAsync("Quotas");
        await tab.PressAsync("Set quota");
        await tab.FillAsync("User", "alice");
        await tab.FillAsync("Limit", "1 MiB");
        await tab.ConfirmAsync("Save");
        await tab.SeeAsync(Quota);
        await tab.InspectAsync("quotas");
        await tab.PressAsync($"Remove: {Quota}");
        await tab.ConfirmAsync("Remove");
        await tab.SeeAsync("no quotas");

        await tab.FollowAsync("Usage");
        await tab.SeeAsync("Storage, with all replicas");

        await tab.FollowAsync("Users");
        await tab.PressAsync("Add user");
        await tab.FillAsync("Name", "alice");
        await tab.ChooseAsync("Mechanism", "SCRAM-SHA-256");
        await tab.FillAsync("Password", "a \"b\" \\c;");
        await tab.ConfirmAsync("Save");
        await tab.SeeAsync("alice SCRAM-SHA-256");
        await tab.InspectAsync("users");
        await site.CallAsync("POST session", new { user = "alice", password = "a \"b\" \\c;" });
        await site.CallAsync("POST records/search?topic=orders", new { });

        await tab.FollowAsync("ACLs");
        await tab.PressAsync($"Remove: {Rule}");
        await tab.ConfirmAsync("Remove");
        await tab.MissAsync(Rule);
        await tab.SeeAsync("bob may write to topic orders");
        await site.CallAsync("POST records/search?topic=orders", new { }, HttpStatusCode.Forbidden);

        await tab.FollowAsync("Users");
        await tab.PressAsync("Remove alice, SCRAM-SHA-256");
        await tab.ConfirmAsync("Remove");
        await tab.MissAsync("alice");
        await site.CallAsync("POST records/search?topic=orders", new { }, HttpStatusCode.Unauthorized);
        await tab.PressAsync("Sign out");
        await tab.SeeAsync("Sign in");
    }

    [Fact]
    public async Task Without_an_authorizer_the_page_says_how_to_get_one() => await (await shop.OpenAsync("access")).SeeAsync("authorizer.class.name=");

    private static async Task MistakesAreRefusedOrMarkedAsync(Tab tab, Site site)
    {
        await tab.PressAsync("Add ACL");
        (string, string, string)[] mistakes =
            [("carol", "orders*", "choose \"Starts with\""), ("Group:devs", "orders", "is not a user"), ("carol\u00a0", " orders ", "U+00A0")];
        foreach (var (user, name, refusal) in mistakes)
        {
            await tab.FillAsync("User", user);
            await tab.FillAsync("Name", name);
            await tab.PressAsync("Add");
            await tab.SeeAsync(refusal);
        }

        await tab.ConfirmAsync("Cancel");
        (await site.Cluster.Admin.CreateAclsAsync([new(AclResourceType.Topic, "orders*", "User:Group:devs", AclOperation.Read)])).EnsureSuccess();
        const string Stored = "User:Group:devs may read topic \"orders*\" (literally) from any host";
        await tab.SeeAsync($"{Stored} Probably a mistake.");
        await tab.InspectAsync("acls");
        await tab.PressAsync($"Remove: {Stored}");
        await tab.ConfirmAsync("Remove");
        await tab.MissAsync("Probably a mistake");
    }

    /// <summary>The expected ACLs are those of Apache Kafka's AclCommand.</summary>
    private static async Task PresetsAddTheAclsOfKafkasToolAsync(Tab tab, Site site)
    {
        await tab.PressAsync("Allow a producer");
        await tab.FillAsync("User", "dave");
        await tab.FillAsync("Topic", "orders");
        await tab.FillAsync("Transactional id", "tx");
        await tab.InspectAsync("preset");
        await tab.ConfirmAsync("Add");
        await tab.PressAsync("Allow a consumer");
        await tab.FillAsync("User", "dave");
        await tab.ChooseAsync("Match", "Starts with");
        await tab.FillAsync("Topic", "shop.");
        await tab.FillAsync("Group", "billing");
        await tab.ConfirmAsync("Add");
        await tab.SeeAsync("dave may consume in any group that starts with billing");
        string[] expected =
        [
            "Group Prefixed billing Read", "Topic Literal orders Create", "Topic Literal orders Describe", "Topic Literal orders Write",
            "Topic Prefixed shop. Describe", "Topic Prefixed shop. Read", "TransactionalId Literal tx Describe", "TransactionalId Literal tx Write",
        ];
        var stored = await site.Cluster.Admin.DescribeAclsAsync(new() { Principal = "User:dave", Host = "*", Permission = AclPermission.Allow });
        Assert.Equal(expected, stored.Select(acl => $"{acl.ResourceType} {acl.PatternType} {acl.ResourceName} {acl.Operation}").Order(StringComparer.Ordinal));
    }
}
