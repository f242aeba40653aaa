using System.Collections.Immutable;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Barnabas.Client.Clusters;

namespace Barnabas.Tools.Watching;

/// <summary>
/// Counts the connections to brokers on this machine by their ports, using the system's tables, because no API of Kafka reports them. Brokers on
/// other machines are left out. Owned by the tool.
/// </summary>
internal sealed class MachineConnections
{
    /// <summary>Whether a host is this machine, for hosts that have been looked up.</summary>
    private readonly Dictionary<string, bool> _hosts = new(StringComparer.OrdinalIgnoreCase);

    /// <returns>Connections by broker, without those on other machines.</returns>
    public async Task<ImmutableDictionary<int, int>> CountAsync(IEnumerable<BrokerNode> brokers, CancellationToken cancellation)
    {
        List<BrokerNode> here = [];
        foreach (var broker in brokers)
        {
            if (await IsHereAsync(broker.Host, cancellation).ConfigureAwait(false))
            {
                here.Add(broker);
            }
        }

        if (here.Count == 0)
        {
            return ImmutableDictionary<int, int>.Empty;
        }

        var byPort = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpConnections()
            .Where(static connection => connection.State == TcpState.Established)
            .CountBy(static connection => connection.LocalEndPoint.Port)
            .ToDictionary();
        return here.ToImmutableDictionary(static broker => broker.Id, broker => byPort.GetValueOrDefault(broker.Port));
    }

    private async Task<bool> IsHereAsync(string host, CancellationToken cancellation)
    {
        if (!_hosts.TryGetValue(host, out bool isHere))
        {
            _hosts[host] = isHere = await LookUpAsync(host, cancellation).ConfigureAwait(false);
        }

        return isHere;
    }

    private static async Task<bool> LookUpAsync(string host, CancellationToken cancellation)
    {
        IPAddress[] addresses;
        try
        {
            addresses = await Dns.GetHostAddressesAsync(host, cancellation).ConfigureAwait(false);
        }
        catch (SocketException)
        {
            // The client can reach the broker anyway, perhaps through a proxy, so it is on another machine.
            return false;
        }

        var own = NetworkInterface.GetAllNetworkInterfaces().SelectMany(static network => network.GetIPProperties().UnicastAddresses).Select(static unicast => unicast.Address).ToHashSet();
        return addresses.Any(address => IPAddress.IsLoopback(address) || own.Contains(address));
    }
}
