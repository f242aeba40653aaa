using System.Net;
using Barnabas.Testing;
using Barnabas.WebConsole.Serving;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.WebConsole.Tests.Monitoring;

public sealed class DefaultPortTests
{
    [Theory]
    [InlineData(true, "localhost", true)]
    [InlineData(true, "host.docker.internal", true)]
    [InlineData(true, "other.example", false)]
    [InlineData(false, "other.example", true)]
    public async Task Metrics_of_the_default_port_answer_only_to_local_names(bool isDefault, string host, bool isServed)
    {
        await using var cluster = await KafkaCluster.StartAsync();
        HttpAddress address = HttpAddress.Parse("127.0.0.1:0") with { IsDefault = isDefault };
        await using var server = await ConsoleServer.StartAsync(address, cluster.Broker.Monitor.Configuration, () => cluster.Broker, TimeProvider.System, NullLoggerFactory.Instance);
        server.Monitoring.Attach(cluster.Broker);
        using HttpClient http = new(new HttpClientHandler { UseProxy = false });
        using HttpRequestMessage request = new(HttpMethod.Get, $"{server.Address}/metrics") { Headers = { Host = host } };

        using HttpResponseMessage response = await http.SendAsync(request);

        Assert.Equal(isServed ? HttpStatusCode.OK : HttpStatusCode.MisdirectedRequest, response.StatusCode);
    }
}
