using System.Net;
using Barnabas.Memory;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.Tests.Fixtures;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.WebConsole.Tests.Registry;

/// <summary>The node's HTTP port and the server of <c>KafkaCluster</c> must behave alike, so most tests run against both.</summary>
public sealed class RegistryPortTests(RegistryPortTests.Node node) : IClassFixture<RegistryPortTests.Node>
{
    private const string Kestrel = "kestrel", Embedded = "embedded";

    private HttpClient Http => node.Site.Http;

    [Theory, InlineData(Kestrel), InlineData(Embedded)]
    public async Task A_subject_is_decoded_exactly_once(string server)
    {
        string[] subjects = [$"{server}/order.proto", $"{server}%2Fx", $"{server} a+b?ü"];
        foreach (string subject in subjects)
        {
            string path = $"/subjects/{Uri.EscapeDataString(subject)}/versions";
            await Http.AskAsync(UrlOf(server), $"POST {path}", 200, RegistryCalls.Schema);
            Assert.Equal(subject, (string?)(await Http.AskAsync(UrlOf(server), $"GET {path}/latest", 200))["subject"]);
        }

        var listed = await Http.AskAsync(UrlOf(server), $"GET //subjects?subjectPrefix={server}", 200);
        Assert.Equivalent(subjects, listed.AsArray().GetValues<string>(), strict: true);
    }

    [Theory]
    [InlineData("application/vnd.schemaregistry.v1+json", 200)]
    [InlineData("application/vnd.schemaregistry+json", 200)]
    [InlineData("application/octet-stream", 200)]
    [InlineData("text/plain", 415)]
    [InlineData("application/x-www-form-urlencoded", 415)]
    public async Task A_body_must_have_a_type_that_no_form_sends(string type, int code) =>
        await Http.AskAsync(node.Site.Url, "POST /subjects/typed/versions", code, new StringContent("""{"schema":"\"int\""}""", null, type));

    [Theory]
    [InlineData("Origin", "http://other.example", 40301)]
    [InlineData("Sec-Fetch-Site", "cross-site", 40301)]
    [InlineData("X-Forwarded-For", "192.0.2.7", 40301)]
    [InlineData("Host", "other.example", 421)]
    public async Task A_call_from_another_site_is_refused(string header, string value, int code)
    {
        foreach (string url in new[] { UrlOf(Kestrel), UrlOf(Embedded) })
        {
            await Http.AskAsync(url, "POST /subjects/forged/versions", code, RegistryCalls.Schema, (header, value));
            await Http.AskAsync(url, "GET /subjects", code, null, (header, value));
            await Http.AskAsync(url, "GET /subjects/forged/versions", 40401);
        }
    }

    [Theory]
    [InlineData("proxy.example:8443", true)]
    [InlineData("SCHEMA-REGISTRY", true)]
    [InlineData("[::1]:8081", true)]
    [InlineData("proxy.example.other.example", false)]
    public async Task Further_host_names_can_be_allowed(string host, bool isServed)
    {
        await Http.AskAsync(node.Site.Url, "GET /subjects", isServed ? 200 : 421, null, ("Host", host));
        using HttpRequestMessage page = new(HttpMethod.Get, $"{node.Site.Url}/api/topics") { Headers = { Host = host } };
        using var response = await Http.SendAsync(page);
        Assert.Equal(isServed ? HttpStatusCode.OK : HttpStatusCode.MisdirectedRequest, response.StatusCode);
        Assert.Equal(!isServed, (await response.Content.ReadAsStringAsync()).Contains("barnabas.http.host.names"));
    }

    [Theory, InlineData(Kestrel), InlineData(Embedded)]
    public async Task A_body_is_bounded_with_and_without_a_length(string server)
    {
        string Padded(int spaces) => $$"""{"schema":"\"long\""{{new string(' ', spaces)}}}""";
        string url = UrlOf(server);
        await Http.AskAsync(url, "POST /subjects/large/versions", 42209, new StringContent(Padded(5 << 20), null, "application/json"));
        await Http.AskAsync(url, "POST /subjects/large/versions", 42209, JsonContent.Create(new { schema = new string(' ', 5 << 20) }));

        // More than may be handled at once, so each must give its place back.
        await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => Http.AskAsync(
            url, "POST /subjects/large/versions", 200, new StringContent(Padded(200_000), null, "application/json"), ("Expect", "100-continue"))));
    }

    [Fact]
    public async Task Large_bodies_need_memory_and_give_it_back()
    {
        string schema = $$"""{"type":"record","name":"Long","doc":"{{new string('x', 256 << 10)}}","fields":[]}""";
        await Http.AskAsync(node.Site.Url, "POST /subjects/long/versions", 200, JsonContent.Create(new { schema }));
        await Http.AskAsync(node.Site.Url, "GET /subjects/long/versions/1", 200);
        MemoryBudget memory = node.Site.Cluster.Broker.Memory;
        await Wait.UntilAsync(() => Task.FromResult(!memory.Holdings().Exists(static held => held.Use == MemoryUse.Http)));

        using MemoryLease everything = memory.Open("others", MemoryUse.Http);
        everything.ForceGrow(memory.Limit);
        await Http.AskAsync(node.Site.Url, "GET /subjects/long/versions/1", 50301);
    }

    [Fact]
    public async Task A_node_that_is_starting_asks_for_a_retry()
    {
        var configuration = node.Site.Cluster.Broker.Monitor.Configuration;
        await using var server = await ConsoleServer.StartAsync(
            HttpAddress.Parse("127.0.0.1:0"), configuration, () => null, TimeProvider.System, NullLoggerFactory.Instance);
        await Http.AskAsync($"{server.Address}", "GET /schemas/ids/1", 50301);
    }

    [Fact]
    public async Task The_console_keeps_its_paths()
    {
        Assert.Contains("<title>Barnabas</title>", await Http.GetStringAsync(node.Site.Url));
        Assert.True((bool)(await node.Site.CallAsync("GET session"))["hasRegistry"]!);
        await Http.AskAsync(node.Site.Url, "GET /subjects/../metrics", 404);
    }

    private string UrlOf(string server) => server == Kestrel ? node.Site.Url : node.Site.Cluster.SchemaRegistryUrl;

    public sealed class Node : IAsyncLifetime
    {
        internal Site Site { get; private set; } = null!;

        public async ValueTask InitializeAsync() => Site = await Site.StartAsync(
            new() { Configuration = new Dictionary<string, string> { ["barnabas.http.host.names"] = "proxy.example, schema-registry" } });

        public ValueTask DisposeAsync() => Site.DisposeAsync();
    }
}
