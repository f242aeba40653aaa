using System.Net;
using System.Text;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Http;
using Barnabas.Network.Serving;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Http;

public sealed class RegistryEndpointTests
{
    [Theory]
    [InlineData("", "PLAINTEXT", "only on loopback")]
    [InlineData("", "SASL_PLAINTEXT", "need TLS")]
    [InlineData("open", "PLAINTEXT", "\"error_code\":40401")]
    [InlineData("OPEN", "SASL_PLAINTEXT", "name and password")]
    [InlineData("LOCAL", "PLAINTEXT", "bound to loopback")]
    [InlineData("TYPO", "PLAINTEXT", "no listener TYPO")]
    [Slow]
    public async Task Other_machines_get_as_far_as_at_the_named_listener(string name, string protocol, string words)
    {
        // OPEN is configured for all interfaces, but the test binds it to loopback, and only says that the call comes from elsewhere.
        using var directory = new TemporaryDirectory();
        await using var broker = await KafkaBroker.StartAsync(new()
        {
            Configuration = BrokerConfiguration.Parse(new Dictionary<string, string>
            {
                ["node.id"] = "1",
                ["log.dirs"] = directory.Path,
                ["listeners"] = "LOCAL://127.0.0.1:0,OPEN://0.0.0.0:0",
                ["advertised.listeners"] = "LOCAL://127.0.0.1:0,OPEN://kafka.invalid:9092",
                ["listener.security.protocol.map"] = $"LOCAL:PLAINTEXT,OPEN:{protocol}",
                ["inter.broker.listener.name"] = "LOCAL",
                ["sasl.enabled.mechanisms"] = "SCRAM-SHA-256",
                ["barnabas.schema.registry.listener.name"] = name,
            }),
            Bind = (endpoint, settings) => Acceptor.Bind(endpoint with { Host = "127.0.0.1" }, settings),
            Logging = NullLoggerFactory.Instance,
        });
        HttpCall call = new()
        {
            Method = "GET",
            Target = "/subjects/absent/versions",
            Header = header => header == "Host" ? "kafka.invalid:8081" : null,
            Body = Stream.Null,
            Peer = IPAddress.Parse("192.0.2.7"),
        };

        var response = await broker.RegistryEndpoint.ServeAsync(call, TestContext.Current.CancellationToken);

        Assert.Contains(words, Encoding.UTF8.GetString(response.Body.Span));
    }
}
