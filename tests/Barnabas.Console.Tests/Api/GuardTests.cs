using System.Net;
using System.Text.Json.Nodes;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Metadata.Images;
using Barnabas.Network.Serving;
using Barnabas.Testing;
using Barnabas.Testing.Time;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.Sessions;
using Barnabas.WebConsole.Tests.Fixtures;
using Microsoft.AspNetCore.Http;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class GuardTests(Shop shop)
{
    /// <summary>Stands for another machine. Nothing connects to it.</summary>
    private static readonly IPAddress Elsewhere = IPAddress.Parse("192.0.2.7");

    [Theory]
    [InlineData("Origin", "http://other.example", "application/json", 403)]
    [InlineData("Origin", "null", "application/json", 403)]
    [InlineData("Sec-Fetch-Site", "same-site", "application/json", 403)]
    [InlineData("X-Forwarded-For", "192.0.2.7", "application/json", 403)]
    [InlineData("Host", "other.example", "application/json", 421)]
    [InlineData("Host", "localhost", "text/plain", 415)]
    public async Task A_change_from_another_site_is_refused(string header, string value, string type, int status)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{shop.Site.Url}/api/topic?topic=forged") { Content = new StringContent("{}", null, type), Headers = { { header, value } } };
        using var response = await shop.Site.Http.SendAsync(request);
        Assert.Equal(status, (int)response.StatusCode);
        Assert.StartsWith("default-src 'none'; script-src 'self';", response.Headers.GetValues("Content-Security-Policy").Single());
        Assert.DoesNotContain(await shop.Site.Cluster.Admin.ListTopicsAsync(), topic => topic.Name == "forged");
    }

    [Theory]
    [InlineData("GET topic", "{}", 400, "topic is missing")]
    [InlineData("GET group?group=nobody", "{}", 404, "nobody")]
    [InlineData("POST topic?topic=typo", """{"partition":3}""", 400, "'partition'")]
    [InlineData("POST records/search?topic=absent", "{}", 404, "no topic absent")]
    [InlineData("POST records/latest?topic=absent", "{}", 404, "no topic absent")]
    [InlineData("POST records?topic=shop.orders", """{"value":"","partition":3}""", 400, "0 to 2")]
    [InlineData("POST records?topic=shop.orders", "{}", 400, "value")]
    [InlineData("PUT topic/config?topic=shop.orders", """{"retention.ms":"soon"}""", 400, "soon")]
    [InlineData("PUT group/offsets?group=billing", "[null]", 400, "needs an offset")]
    [InlineData("GET cluster/drain?broker=1", "{}", 400, "no further one is running")]
    [InlineData("POST cluster/moves", """[{"topic":"shop.orders","partition":0,"to":null}]""", 409, "had already ended")]
    [InlineData("POST acls", """{"resourceType":"Topic","resourceName":"t","principal":"User:a","operation":"Read","host":"10.0.0.0/8"}""", 400, "need metadata.version 4.4-IV1")]
    [InlineData("POST acls", """{"resourceType":"Topic","resourceName":"*","principal":"User:a","operation":"Read","patternType":"Prefixed"}""", 400, "As a prefix")]
    public async Task Bad_input_is_named(string call, string body, int status, string words) =>
        Assert.Contains(words, (string?)(await shop.Site.CallAsync(call, JsonNode.Parse(body), (HttpStatusCode)status))["error"]);

    [Theory]
    [InlineData(false, true, true)]
    [InlineData(true, false, true)]
    [InlineData(true, true, false)]
    public void Another_machine_needs_a_login_and_tls(bool hasLogin, bool hasTls, bool isRefused) =>
        Assert.Equal(isRefused, Record.Exception(() => SiteRules.CheckPeer(new DefaultHttpContext { Connection = { RemoteIpAddress = Elsewhere } }, hasLogin, hasTls)) is Refusal);

    [Theory]
    [InlineData("User:alice", AclPermission.Deny, "192.0.2.7", true)]
    [InlineData("User:*", AclPermission.Allow, "127.0.0.1", true)]
    [InlineData("User:alice", AclPermission.Deny, "192.0.2.0/24", true)]
    [InlineData("User:alice", AclPermission.Deny, "198.51.100.0/24", false)]
    [InlineData("User:alice", AclPermission.Allow, "127.0.0.0/8", true)]
    [InlineData("User:alice", AclPermission.Allow, "0.0.0.0/0", false)]
    [InlineData("User:bob", AclPermission.Deny, "192.0.2.7", false)]
    [InlineData("User:alice", AclPermission.Allow, "*", false)]
    public void The_console_is_no_way_around_the_host_of_an_acl(string principal, AclPermission permission, string host, bool isRefused)
    {
        var acls = new AclsImage(AclsImage.Empty.Entries.Add(Guid.Empty, new() { Principal = principal, PermissionType = (sbyte)permission, Host = host, ResourceType = 2, PatternType = 3 }));
        Assert.Equal(isRefused, Record.Exception(() => HostAcls.Check(acls, "alice", Elsewhere, matchesRanges: true)) is Refusal);
    }

    [Fact]
    public async Task A_user_has_only_their_own_rights_and_only_until_the_session_ends()
    {
        var time = new RunningTime(TimeProvider.System);
        var alice = new TestUser("alice").Reads("open", "mine").May(AclOperation.Describe, AclResourceType.Topic, "listed");
        await using var site = await Site.StartAsync(new() { SecurityProtocol = SecurityProtocol.SaslPlaintext, Users = [alice] }, time: time);
        foreach (string topic in new[] { "open", "listed", "secret" })
        {
            await site.FillAsync(topic, 1, 1, Shop.Order);
            await site.CommitAsync("secret-group", topic, 0);
            await site.CommitAsync("mine", topic, 0);
        }

        await site.CallAsync("GET topics", null, HttpStatusCode.Unauthorized);
        await site.CallAsync("POST session", new { user = "admin", password = "admin-secret" });
        Assert.Contains("secret", (await site.CallAsync("GET topics")).ToJsonString());
        await site.CallAsync("POST session", new { user = alice.Name, password = alice.Password });
        foreach (string call in new[] { "GET topics", "GET topic?topic=open", "GET groups", "GET group?group=mine", "GET cluster" })
        {
            Assert.DoesNotContain("secret", (await site.CallAsync(call)).ToJsonString());
        }

        Assert.Single((await site.CallAsync("POST records/search?topic=open", new { }))["records"]!.AsArray());
        Assert.Single((await site.CallAsync("POST records/latest?topic=open", new { }))["records"]!.AsArray());
        await site.CallAsync("POST records/latest?topic=listed", new { }, HttpStatusCode.Forbidden);
        await site.CallAsync("POST records?topic=open", new { value = "" }, HttpStatusCode.Forbidden);
        string[] forbidden =
        [
            "POST records/search?topic=listed", "POST topic?topic=new", "DELETE topic?topic=open", "GET topic/config?topic=open", "GET group?group=secret-group",
            "DELETE group?group=mine", "GET acls", "GET users", "GET quotas", "GET usage", "GET cluster/drain?broker=1", "GET why?kind=topic&name=secret",
            "DELETE topic/records?topic=open", "DELETE group/offsets?group=mine&topic=open", "GET broker/config?broker=1", "PUT broker/config?broker=all",
        ];
        foreach (string call in forbidden)
        {
            await site.CallAsync(call, new { }, HttpStatusCode.Forbidden);
        }

        time.Advance(TimeSpan.FromMinutes(32));
        await site.CallAsync("GET topics", null, HttpStatusCode.Unauthorized);
    }

    [Fact]
    public async Task A_cluster_with_only_client_certificates_lets_nobody_in()
    {
        await using var site = await Site.StartAsync(new() { SecurityProtocol = SecurityProtocol.Ssl });
        Assert.Contains("by password", (string?)(await site.CallAsync("GET topics", null, HttpStatusCode.Forbidden))["error"]);
    }
}
