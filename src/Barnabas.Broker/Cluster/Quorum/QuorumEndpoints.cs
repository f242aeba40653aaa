using Barnabas.Broker.Configuration;
using Barnabas.Network.Serving;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Voters;

namespace Barnabas.Broker.Quorum;

/// <summary>The addresses of the quorum in a node's configuration. Stateless.</summary>
internal static class QuorumEndpoints
{
    /// <summary>The servers in controller.quorum.bootstrap.servers get ids that count down from this one, because their real ids are unknown.</summary>
    private const int FirstContact = -2;

    /// <summary>Where other nodes reach this controller, in the order of controller.listener.names; empty for a node that is only a broker.</summary>
    public static IReadOnlyList<VoterEndpoint> OfSelf(BrokerConfiguration configuration)
    {
        var endpoints = new List<VoterEndpoint>();
        foreach (string name in configuration.IsController ? configuration.ControllerListenerNames : [])
        {
            if (configuration.AdvertisedListeners.Concat(configuration.Listeners).FirstOrDefault(listener => listener.Name == name) is { } listener)
            {
                endpoints.Add(new VoterEndpoint(name, AddressOf(listener, configuration)));
            }
        }

        return endpoints;
    }

    /// <summary>The servers through which a node finds a quorum whose voters it does not know.</summary>
    public static IReadOnlyDictionary<int, NodeAddress> Contacts(BrokerConfiguration configuration) => BootstrapServers.Of(configuration)
        .Select(static (server, index) => (Id: FirstContact - index, Address: new NodeAddress(server.Host, server.Port)))
        .ToDictionary(static contact => contact.Id, static contact => contact.Address);

    /// <summary>controller.quorum.voters has the address of the first listener only.</summary>
    private static NodeAddress AddressOf(ListenerEndpoint listener, BrokerConfiguration configuration) =>
        listener.Name == configuration.ControllerListenerNames[0] && configuration.QuorumVoters.FirstOrDefault(voter => voter.Id == configuration.NodeId) is { } self
            ? new NodeAddress(self.Host, self.Port)
            : new NodeAddress(listener.Host.Length == 0 || listener.Host == "0.0.0.0" ? MachineName.Full : listener.Host, listener.Port);
}
