using System.Net;
using System.Text.Json.Nodes;
using Barnabas.Broker.Lifecycle;
using Barnabas.Client.Administration;
using Barnabas.Client.Errors;
using Barnabas.Client.Security;
using Barnabas.Operations;
using Barnabas.Protocol.Errors;
using Barnabas.Testing;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.Tests.Fixtures;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.WebConsole.Tests.Serving;

public sealed class StandaloneConsoleTests(Shop shop)
{
    private static readonly HttpAddress FreePort = HttpAddress.Parse("127.0.0.1:0");

    private AdminOptions ToShop => new() { BootstrapServers = shop.Site.Cluster.BootstrapServers };

    [Fact]
    public async Task A_cluster_is_shown_without_a_node()
    {
        await using var console = await StartAsync(FreePort, ToShop);
        var http = shop.Site.Http;
        var session = (await http.GetFromJsonAsync<JsonNode>($"{console.Url}/api/session"))!;
        Assert.Equal(
            (null, ToShop.BootstrapServers, false, false, true),
            ((int?)session["node"], (string?)session["cluster"], (bool)session["needsLogin"]!, (bool)session["hasRegistry"]!, (bool)session["hasHistory"]!));
        Assert.Contains("shop.orders", await http.GetStringAsync($"{console.Url}/api/topics"));
        Assert.Contains("events", await http.GetStringAsync($"{console.Url}/api/why?kind=topic&name=shop.orders"));
        using var found = await http.PostAsJsonAsync($"{console.Url}/api/records/search?topic=shop.refunds", new { });
        Assert.Equal(12, (await found.Content.ReadFromJsonAsync<JsonNode>())!["records"]!.AsArray().Count);
    }

    [Theory]
    [InlineData("/api/topics", "Origin", "http://other.example", 403, "other sites")]
    [InlineData("/api/topics", "X-Forwarded-For", "192.0.2.7", 403, "only on loopback")]
    [InlineData("/api/topics", "Host", "other.example", 421, "not a name")]
    [InlineData("/metrics", "Host", "localhost", 404, "no metrics")]
    public async Task A_refusal_says_why(string path, string header, string value, int status, string words)
    {
        await using var console = await StartAsync(FreePort, ToShop);
        using HttpRequestMessage request = new(HttpMethod.Get, console.Url + path) { Headers = { { header, value } } };
        using var response = await shop.Site.Http.SendAsync(request);
        Assert.Equal(status, (int)response.StatusCode);
        Assert.Contains(words, await response.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task Only_the_default_port_is_replaced_if_it_is_taken()
    {
        var taken = HttpAddress.Parse(shop.Site.Url) with { Source = "--listen" };
        Assert.Contains("--listen", (await Assert.ThrowsAsync<BrokerStartException>(() => StartAsync(taken, ToShop))).Message);
        await using var console = await StartAsync(taken with { IsDefault = true }, ToShop);
        Assert.NotEqual(shop.Site.Url, console.Url);
    }

    [Fact]
    public async Task Credentials_serve_only_the_browser_that_has_the_token()
    {
        await using var cluster = await KafkaCluster.StartSecureAsync(new TestUser("alice").Reads("open"));
        await cluster.CreateTopicAsync("open");
        await cluster.CreateTopicAsync("secret");
        var alice = cluster.As("alice", new AdminOptions());
        var refusal = await Assert.ThrowsAnyAsync<KafkaException>(() => StartAsync(FreePort, alice with { Sasl = SaslOptions.Plain("alice", "wrong") }));
        Assert.Equal(ErrorCode.SaslAuthenticationFailed, refusal.Code);

        await using var console = await StartAsync(FreePort, alice, needsToken: true);
        string root = console.Url.Split('?')[0];
        using HttpClient browser = new(new HttpClientHandler { UseProxy = false });
        foreach (string path in new[] { "", "?token=0", "api/topics", "api/topics?token=", "api/session" })
        {
            using var refused = await browser.GetAsync(root + path);
            Assert.Equal(HttpStatusCode.Forbidden, refused.StatusCode);
        }

        using var opened = await browser.GetAsync(console.Url);
        Assert.Equal((HttpStatusCode.OK, root), (opened.StatusCode, $"{opened.RequestMessage!.RequestUri}"));
        string topics = await browser.GetStringAsync($"{root}api/topics");
        Assert.Equal((true, false), (topics.Contains("\"open\""), topics.Contains("secret")));
    }

    [Fact]
    public async Task A_refused_login_stops_the_console_only_if_no_other_cluster_can_be_used()
    {
        await using var cluster = await KafkaCluster.StartSecureAsync(new TestUser("alice"));
        var staging = new ShownCluster("staging", cluster.As("alice", new AdminOptions()) with { Sasl = SaslOptions.Plain("alice", "old") });
        await Assert.ThrowsAsync<OperationException>(() => StandaloneConsole.StartAsync(FreePort, [staging], false, NullLoggerFactory.Instance));

        await using var console = await StandaloneConsole.StartAsync(
            FreePort, [staging, new ShownCluster("shop", ToShop)], false, NullLoggerFactory.Instance);

        Assert.StartsWith("Cluster staging: ", Assert.Single(console.Warnings));
        Assert.Contains("shop.orders", await shop.Site.Http.GetStringAsync($"{console.Url}/clusters/shop/api/topics"));
        using var refused = await shop.Site.Http.GetAsync($"{console.Url}/clusters/staging/api/topics");
        Assert.Equal(HttpStatusCode.Forbidden, refused.StatusCode);
    }

    private static Task<StandaloneConsole> StartAsync(HttpAddress address, AdminOptions client, bool needsToken = false) =>
        StandaloneConsole.StartAsync(address, [new ShownCluster(null, client)], needsToken, NullLoggerFactory.Instance);
}
