using System.Net;
using Barnabas.Broker;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Testing.Disks;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Serving;

[Slow]
public sealed class SmallHeapTests
{
    [Fact]
    public async Task A_node_whose_heap_cannot_hold_a_survey_refuses_its_console_but_serves_health_checks()
    {
        using var files = new TemporaryDirectory();
        var configuration = BrokerConfiguration.Parse(new Dictionary<string, string>
        {
            ["node.id"] = "1",
            ["listeners"] = "PLAINTEXT://127.0.0.1:0",
            ["log.dirs"] = files.Path,
        });
        await using var broker = await KafkaBroker.StartAsync(
            new BrokerOptions { Configuration = configuration, Disk = new MemoryDisk(TimeProvider.System), HeapBytes = 1 << 20 });
        await using var server = await Site.ServeAsync(broker);
        await using var admin = new AdminClient(new AdminOptions { BootstrapServers = $"127.0.0.1:{broker.Listeners[0].Port}" });
        using var http = new HttpClient(new HttpClientHandler { UseProxy = false }) { BaseAddress = new Uri(server.Address.ToString()) };
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("api/session")).StatusCode);

        (await admin.CreateTopicsAsync([new NewTopic("wide", Partitions: 700)])).EnsureSuccess();
        await Wait.UntilAsync(() => Task.FromResult(broker.Image.Topics.Find("wide") is not null));

        using var refused = await http.GetAsync("api/topics");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, refused.StatusCode);
        Assert.Contains("for 700 partitions, but this node has 1 MiB. Run barnabas console", await refused.Content.ReadAsStringAsync());
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("health/live")).StatusCode);
    }
}
