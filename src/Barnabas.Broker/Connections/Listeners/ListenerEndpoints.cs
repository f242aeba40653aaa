using Barnabas.Broker.Configuration;
using Barnabas.Network.Serving;

namespace Barnabas.Broker.Listeners;

/// <summary>Determines the addresses that clients are given from the bound sockets. Stateless.</summary>
internal static class ListenerEndpoints
{
    /// <summary>Returns the advertised listeners. Port 0 is replaced by the port that was bound.</summary>
    public static IEnumerable<ListenerEndpoint> Advertised(BrokerConfiguration configuration, IReadOnlyList<ListenerEndpoint> bound) =>
        configuration.AdvertisedListeners.Select(advertised => advertised with
        {
            Host = advertised.Host.Length > 0 ? advertised.Host : MachineName.Full,
            Port = advertised.Port != 0 ? advertised.Port : bound.First(socket => socket.Name == advertised.Name).Port,
        });
}
