using System.Net;
using System.Text.Json.Nodes;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Network.Serving;
using Barnabas.Testing;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

/// <summary>What the pages offer and show to a user who may look at the cluster, and read some topics.</summary>
public sealed class LimitedUserTests : IAsyncLifetime
{
    private static readonly TestUser Viewer = new TestUser("vera").Reads("billing-invoices")
        .May(AclOperation.Describe, AclResourceType.Cluster, "kafka-cluster")
        .May(AclOperation.Describe, AclResourceType.Group, "audit");

    private Site _site = null!;

    public async ValueTask InitializeAsync()
    {
        _site = await Site.StartAsync(new() { SecurityProtocol = SecurityProtocol.SaslPlaintext, Users = [Viewer] });
        await _site.FillAsync("billing-invoices", 1, 3, Shop.Order);
        await _site.FillAsync("secret.plans", 2, 100, Shop.Order);
        await _site.CommitAsync("audit", "billing-invoices", 1);
        await _site.CallAsync("POST session", new { user = Viewer.Name, password = Viewer.Password });
    }

    public ValueTask DisposeAsync() => _site.DisposeAsync();

    [Fact]
    public async Task No_change_is_offered_and_a_refusal_names_the_right()
    {
        var topic = await _site.CallAsync("GET topic?topic=billing-invoices");
        var cluster = await _site.CallAsync("GET rights");
        var group = (await _site.CallAsync("GET group?group=audit"))["may"]!;

        Assert.All(
            [topic["mayGrow"], topic["mayConfigure"], topic["mayReassign"], cluster["mayAlter"], cluster["mayAlterConfigs"], group["delete"]],
            static may => Assert.False((bool)may!));
        Assert.EndsWith("This needs Alter on the topic.", await RefusalAsync("PUT topic/partitions?topic=billing-invoices", 5));
        Assert.EndsWith("This needs Delete on the group.", await RefusalAsync("DELETE group?group=audit", null));
        Assert.EndsWith("This needs DescribeConfigs on the cluster.", await RefusalAsync("GET quotas", null));

        async Task<string> RefusalAsync(string call, object? body) => $"{(await _site.CallAsync(call, body, HttpStatusCode.Forbidden))["error"]}";
    }

    [Fact]
    public async Task The_usage_has_the_prefixes_of_teams_the_hidden_topics_and_the_reads_of_the_console_apart()
    {
        var team = new AclBinding(AclResourceType.Topic, "billing-", "User:billing", AclOperation.All) { PatternType = AclPatternType.Prefixed };
        (await _site.Cluster.Admin.CreateAclsAsync([team])).EnsureSuccess();
        await _site.CallAsync("POST records/search?topic=billing-invoices", new { });

        await _site.UntilAsync("GET usage", static usage => Names(usage, "prefixes", "prefix") is ["(topics that you may not see)", "billing-"]);
        var usage = await _site.CallAsync("GET usage");

        Assert.Equal((1, 2), ((int)usage["prefixes"]![0]!["topics"]!, (int)usage["prefixes"]![0]!["partitions"]!));
        Assert.Equal(["admin", "vera (console)"], Names(usage, "users", "user"));

        static string[] Names(JsonNode usage, string table, string column) => [.. usage[table]!.AsArray().Select(row => $"{row![column]}")];
    }
}
