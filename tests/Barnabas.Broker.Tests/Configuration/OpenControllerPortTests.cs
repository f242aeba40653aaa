using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Testing.Disks;

namespace Barnabas.Broker.Tests.Configuration;

public sealed class OpenControllerPortTests
{
    private const string Secured = "listeners=SASL_PLAINTEXT://127.0.0.1:0";
    private const string Grown = $"{Secured},CONTROLLER://:0\ncontroller.listener.names=CONTROLLER";
    private const string Mapped = $"{Grown}\nlistener.security.protocol.map=SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:";

    private readonly MemoryDisk _disk = new(TimeProvider.System);
    private readonly LogLines _log = new();

    [Theory]
    [InlineData(null)]
    [InlineData(Secured)]
    [InlineData($"{Mapped}SASL_PLAINTEXT")]
    [InlineData($"{Mapped}PLAINTEXT")]
    public async Task Open_port_stops_the_start_until_it_has_a_protocol(string? before)
    {
        if (before is not null)
        {
            await RunAsync(before);
        }

        var refusal = await Assert.ThrowsAsync<BrokerStartException>(() => RunAsync(Grown));

        Assert.Contains("CONTROLLER:SASL_SSL", refusal.Message);
        Assert.DoesNotContain(_log.Texts, static line => line.Contains("loop has failed"));
        await RunAsync($"{Mapped}SASL_PLAINTEXT");
    }

    [Theory]
    [InlineData("SASL_PLAINTEXT://one:9092,CONTROLLER://one:9093", "", true)]
    [InlineData("SASL_PLAINTEXT://one:9092,CONTROLLER://127.0.0.1:9093", "", true)]
    [InlineData("PLAINTEXT://one:9092,SSL://one:9094,CONTROLLER://one:9093", "", true)]
    [InlineData("SSL://one:9092,CONTROLLER://one:9093", "listener.security.protocol.map=SSL:SSL,CONTROLLER:PLAINTEXT", false)]
    [InlineData("PLAINTEXT://one:9092,CONTROLLER://one:9093", "", false)]
    public void Port_is_refused_if_only_the_default_leaves_it_open(string listeners, string map, bool isRefused)
    {
        var properties = PropertiesReader.Parse($"""
            node.id=1
            process.roles=broker,controller
            listeners={listeners}
            inter.broker.listener.name={listeners.Split(':')[0]}
            controller.listener.names=CONTROLLER
            {map}
            """);

        Assert.Equal(isRefused, OpenControllerPorts.WhyRefused(BrokerConfiguration.Parse(properties)) is not null);
    }

    private async Task RunAsync(string listeners)
    {
        var properties = PropertiesReader.Parse($"""
            node.id=1
            process.roles=broker,controller
            log.dirs=/data
            inter.broker.listener.name=SASL_PLAINTEXT
            sasl.enabled.mechanisms=SCRAM-SHA-512
            {listeners}
            """);
        var options = new BrokerOptions { Configuration = BrokerConfiguration.Parse(properties), Disk = _disk, Logging = _log };
        await using var node = await CheckedStart.StartAsync(options);
    }
}
