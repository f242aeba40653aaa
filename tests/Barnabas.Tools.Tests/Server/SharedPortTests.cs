using System.Net;
using Barnabas.Broker.Lifecycle;
using Barnabas.Cli.LocalClusters;
using Barnabas.Cli.Server;
using Barnabas.Network.Serving;

namespace Barnabas.Tools.Tests.Server;

/// <summary>Starts beside a Kafka in Docker, on a system that would allow a second listener on its port.</summary>
public sealed class SharedPortTests
{
    private static readonly SharedPorts Docker = new(static () => [new IPEndPoint(IPAddress.Any, 9092)]);

    [Theory]
    [InlineData("num.partitions=3", true)]
    [InlineData("listeners=PLAINTEXT://localhost:19092", false)]
    [InlineData("listeners=PLAINTEXT://localhost:9092", false)]
    public void Broker_refuses_the_port_unless_the_user_has_chosen_listeners(string setting, bool refuses)
    {
        Exception? failure = Record.Exception(() => SingleNodeDefaults.RefuseSharedPort([setting], Docker));

        Assert.Equal(refuses ? typeof(BrokerStartException) : null, failure?.GetType());
        Assert.Equal(refuses, failure?.Message.StartsWith("Another process listens on 0.0.0.0:9092", StringComparison.Ordinal) == true);
    }

    [Fact]
    public void Local_cluster_finds_the_node_whose_port_is_shared()
    {
        using var home = new TemporaryDirectory();
        var cluster = LocalCluster.Create(Path.Combine(home.Path, "cluster"), nodes: 2, firstPort: 9092);

        Assert.Equal([9092, null], cluster.Nodes.Select(static node => node.SharedPort(Docker)));
    }
}
