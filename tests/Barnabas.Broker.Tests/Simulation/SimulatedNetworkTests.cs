using Barnabas.Network.Serving;
using Barnabas.Simulation.Nodes;

namespace Barnabas.Broker.Tests.Simulation;

/// <summary>The network between simulated nodes and their clients: docs/design/simulated-nodes.md.</summary>
public sealed class SimulatedNetworkTests
{
    [Fact]
    public void Only_clients_lose_their_connections_to_a_replaced_process_and_only_when_its_id_leads_again()
    {
        var world = new World(new Trace(log: null));
        var random = new Random(1);
        var network = new SimulatedNetwork(world, random, Settings.Of(random, Features.None));
        var client = new Process(world, 101, "client1", random) { IsClient = true };
        Process follower = Listen(1);
        Process replaced = Listen(3);
        SimulatedTransport old = Connect(client);
        SimulatedTransport fetcher = Connect(follower);
        replaced.IsReplaced = true;
        network.TakeAddresses(replaced);
        Listen(3);
        SimulatedTransport fresh = Connect(client);

        network.DisconnectClientsFromReplaced(follower.Name);
        Assert.True(old.IsOpen);
        network.DisconnectClientsFromReplaced(replaced.Name);

        Assert.Equal((false, true, true), (old.IsOpen, fetcher.IsOpen, fresh.IsOpen));

        Process Listen(int id)
        {
            var process = new Process(world, id, Node.NameOf(id), random);
            network.Bind(process, new ListenerEndpoint("PLAINTEXT", process.Name, Node.ClientPort, SecurityProtocol.Plaintext)).Listen();
            return process;
        }

        SimulatedTransport Connect(Process from) => network.Connect(from, Node.NameOf(3), Node.ClientPort);
    }
}
