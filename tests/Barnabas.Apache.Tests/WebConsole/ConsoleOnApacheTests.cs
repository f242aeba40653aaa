using System.Net;
using System.Text.Json.Nodes;
using Barnabas.Apache.Tests.Clients;
using Barnabas.Client.Integration.Tests.Targets;

namespace Barnabas.Apache.Tests.WebConsole;

public sealed class ConsoleOnApacheTests(ApacheTarget current, OlderApacheTarget older)
{
    [Theory, InlineData(false), InlineData(true)]
    public async Task The_console_shows_and_changes_a_cluster_of_apache_kafka(bool isOlder)
    {
        TargetCluster kafka = isOlder ? older : current;
        await kafka.ReadyAsync();
        using var console = await ConsoleProcess.StartAsync("--bootstrap-server", kafka.BootstrapServers);
        string topic = kafka.NewName("console");

        await CallAsync("POST", $"topic?topic={topic}", new { partitions = 1 });
        await Wait.UntilAsync(async () => (await SendAsync("POST", $"records?topic={topic}", new { value = "hello"u8.ToArray() })).Status == HttpStatusCode.OK);
        Assert.Single((await CallAsync("POST", $"records/search?topic={topic}", new { filter = "hello" }))["records"]!.AsArray());
        await Wait.UntilAsync(async () => (await CallAsync("GET", "topics")).ToJsonString().Contains(topic));
        Assert.Contains("retention.ms", (await CallAsync("GET", $"topic/config?topic={topic}")).ToJsonString());
        Assert.Equal(!isOlder, (bool)(await CallAsync("GET", "cluster"))["hasQuorum"]!);
        Assert.False((bool)(await CallAsync("GET", "session"))["hasHistory"]!);
        Assert.Contains("keeps no events", (await SendAsync("GET", $"why?kind=topic&name={topic}", null)).Text);

        async Task<JsonNode> CallAsync(string method, string path, object? body = null)
        {
            var (status, text) = await SendAsync(method, path, body);
            Assert.True(status == HttpStatusCode.OK, $"{method} {path}: {text}");
            return JsonNode.Parse(text)!;
        }

        async Task<(HttpStatusCode Status, string Text)> SendAsync(string method, string path, object? body)
        {
            using HttpRequestMessage request = new(new(method), $"api/{path}") { Content = JsonContent.Create(body) };
            using var response = await console.Http.SendAsync(request);
            return (response.StatusCode, await response.Content.ReadAsStringAsync());
        }
    }
}
