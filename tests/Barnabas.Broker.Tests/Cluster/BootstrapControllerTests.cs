using Barnabas.Broker.Configuration;
using Barnabas.Broker.Membership;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Testing.Disks;

namespace Barnabas.Broker.Tests.Cluster;

public sealed class BootstrapControllerTests
{
    [Fact]
    [Slow]
    public async Task Admin_client_reaches_the_active_controller_through_any_controller()
    {
        int[] ports = [Ports.Next(), Ports.Next()];
        KafkaBroker[] nodes = await Task.WhenAll(ports.Select((port, id) => Task.Run(() => KafkaBroker.StartAsync(new()
        {
            ClusterId = "4L6g3nShT-eMCtK--X86sw",
            Disk = new MemoryDisk(TimeProvider.System),
            Configuration = BrokerConfiguration.Parse(new Dictionary<string, string>
            {
                ["node.id"] = $"{id}",
                ["process.roles"] = "controller",
                ["log.dirs"] = "/data",
                ["listeners"] = $"CONTROLLER://127.0.0.1:{port}",
                ["controller.listener.names"] = "CONTROLLER",
                ["controller.quorum.voters"] = $"0@127.0.0.1:{ports[0]},1@127.0.0.1:{ports[1]}",
            }),
        }))));
        try
        {
            foreach (int port in ports)
            {
                await using var admin = new AdminClient(new() { BootstrapControllers = $"127.0.0.1:{port}" });

                Assert.Equal(2, (await admin.DescribeMetadataQuorumAsync()).Voters.Length);
                (await admin.IncrementalAlterConfigsAsync(new Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>>
                {
                    [new(ConfigResourceType.Broker, "")] = [ConfigAlteration.Set("log.retention.ms", $"{port}")],
                })).EnsureSuccess();
            }
        }
        finally
        {
            await Task.WhenAll(nodes.Select(static node => node.KillAsync()));
        }
    }

    [Theory]
    [InlineData("CONTROLLER://0.0.0.0:9093", "", "voter")]
    [InlineData("CONTROLLER://:9093", "", "voter")]
    [InlineData("CONTROLLER://bound:9093", "", "bound")]
    [InlineData("CONTROLLER://0.0.0.0:9093", "CONTROLLER://advertised:9093", "advertised")]
    public void Controller_registers_an_address_that_clients_can_reach(string listeners, string advertised, string host)
    {
        Dictionary<string, string> properties = new()
        {
            ["node.id"] = "1",
            ["process.roles"] = "controller",
            ["listeners"] = listeners,
            ["advertised.listeners"] = advertised,
            ["controller.listener.names"] = "CONTROLLER",
            ["controller.quorum.voters"] = "1@voter:9093",
        };
        var configuration = BrokerConfiguration.Parse(properties.Where(static pair => pair.Value.Length > 0).ToDictionary());

        Assert.Equal(host, Assert.Single(Registration.OfController(configuration, InMemoryController.Identity, new(1))!.Listeners).Host);
    }
}
