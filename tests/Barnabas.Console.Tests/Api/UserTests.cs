using System.Net;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Security;
using Barnabas.Network.Serving;
using Barnabas.Testing;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class UserTests
{
    private static readonly TestUser Operator = new TestUser("olga")
        .May(AclOperation.Alter, AclResourceType.Cluster, "kafka-cluster")
        .May(AclOperation.All, AclResourceType.Topic, "*");

    private static readonly KafkaClusterOptions Secure = new() { SecurityProtocol = SecurityProtocol.SaslPlaintext, Users = [Operator, new("bob")] };

    [Fact]
    public async Task A_removed_user_can_do_nothing_more_even_if_the_name_returns()
    {
        await using var site = await Site.StartAsync(Secure);
        await site.CallAsync("POST session", new { user = Operator.Name, password = Operator.Password });
        await site.CallAsync("POST topic?topic=orders", new { });

        await AlterAsync(site, ScramAlteration.Delete(Operator.Name, ScramMechanism.Sha512));
        await site.UntilAsync("GET session", static session => (bool)session["needsLogin"]!);
        await AlterAsync(site, ScramAlteration.Upsert(Operator.Name, ScramMechanism.Sha512, Operator.Password));

        Assert.Contains("your user was removed", $"{await site.CallAsync("DELETE topic?topic=orders", null, HttpStatusCode.Unauthorized)}");
    }

    [Fact]
    public async Task A_PLAIN_user_who_is_removed_from_the_listener_can_do_nothing_more()
    {
        Dictionary<string, string> settings = new() { ["sasl.enabled.mechanisms"] = "PLAIN" };
        await using var site = await Site.StartAsync(Secure with { Configuration = settings });
        await site.CallAsync("POST session", new { user = Operator.Name, password = Operator.Password });
        await site.CallAsync("POST topic?topic=orders", new { });

        const string Key = "listener.name.sasl_plaintext.plain.sasl.jaas.config";
        string entry = site.Cluster.Broker.Monitor.Configuration.TextOf(Key)!.Replace($"user_{Operator.Name}=", "user_other=");
        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> change = new()
        {
            [ConfigResource.Broker(1)] = [ConfigAlteration.Set(Key, entry)],
        };
        (await site.Cluster.Admin.IncrementalAlterConfigsAsync(change)).EnsureSuccess();
        await site.UntilAsync("GET session", static session => (bool)session["needsLogin"]!);

        Assert.Contains("your user was removed", $"{await site.CallAsync("DELETE topic?topic=orders", null, HttpStatusCode.Unauthorized)}");
    }

    [Fact]
    public async Task Removing_the_last_manager_needs_its_own_confirmation()
    {
        await using var site = await Site.StartAsync(Secure);
        await site.CallAsync("POST session", new { user = Operator.Name, password = Operator.Password });
        var removal = new { name = Operator.Name, mechanism = "Sha512", password = (string?)null };
        var plan = await site.CallAsync("PUT users/plan", removal);
        Assert.Null(plan["word"]);

        await AlterAsync(site, ScramAlteration.Delete(Operator.Name, ScramMechanism.Sha256));
        await AlterAsync(site, ScramAlteration.Delete(TestUser.Admin, ScramMechanism.Sha256));
        await site.CallAsync("PUT users", new { name = TestUser.Admin, mechanism = "Sha512", password = (string?)null });
        await site.UntilAsync("GET users", static users => users.AsArray().Count == 3);

        var changed = (await site.CallAsync($"PUT users?{PlanTests.Shown(plan)}", removal, HttpStatusCode.Conflict))["plan"]!;
        Assert.Equal(Operator.Name, (string?)changed["word"]);
    }

    [Theory]
    [InlineData("DELETE", "Allow")]
    [InlineData("POST", "Deny")]
    public async Task An_ACL_that_locks_out_the_last_manager_needs_its_own_confirmation(string method, string permission)
    {
        await using var site = await Site.StartAsync(Secure);
        await site.CallAsync("POST session", new { user = Operator.Name, password = Operator.Password });
        var acl = new { resourceType = "Cluster", resourceName = "kafka-cluster", principal = "User:olga", operation = "Alter", permission };
        Assert.Null((await site.CallAsync($"{method} acls/plan", acl))["word"]);

        await AlterAsync(site, ScramAlteration.Delete(TestUser.Admin, ScramMechanism.Sha256));
        await site.CallAsync("PUT users", new { name = TestUser.Admin, mechanism = "Sha512", password = (string?)null });
        await site.UntilAsync("GET users", static users => !users.ToJsonString().Contains(TestUser.Admin));
        var plan = (await site.CallAsync($"{method} acls?shown={{}}", acl, HttpStatusCode.Conflict))["plan"]!;

        Assert.Equal("lock out", (string?)plan["word"]);
        await site.CallAsync($"{method} acls?{PlanTests.Shown(plan)}", acl);
        await site.CallAsync("PUT users", new { name = "new", mechanism = "Sha512", password = "x" }, HttpStatusCode.Forbidden);
    }

    [Fact]
    public async Task A_password_for_a_mechanism_that_no_listener_offers_is_refused()
    {
        Dictionary<string, string> settings = new() { ["sasl.enabled.mechanisms"] = "PLAIN,SCRAM-SHA-512" };
        await using var site = await Site.StartAsync(Secure with { Configuration = settings });
        await site.CallAsync("POST session", new { user = Operator.Name, password = Operator.Password });

        var refusal = await site.CallAsync("PUT users?shown={}", new { name = "new", mechanism = "Sha256", password = "x" }, HttpStatusCode.Conflict);

        Assert.Contains("Choose SCRAM-SHA-512", (string?)refusal["error"]);
    }

    private static async Task AlterAsync(Site site, ScramAlteration alteration) =>
        (await site.Cluster.Admin.AlterUserScramCredentialsAsync([alteration])).EnsureSuccess();
}
