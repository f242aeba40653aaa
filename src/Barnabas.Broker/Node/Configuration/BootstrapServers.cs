using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Barnabas.Network.Serving;

namespace Barnabas.Broker.Configuration;

/// <summary>
/// Checks whether <c>controller.quorum.bootstrap.servers</c> names only the node itself, as in Apache Kafka's own <c>server.properties</c>. Stateless.
/// </summary>
internal static class BootstrapServers
{
    public static ListenerEndpoint[] Of(BrokerConfiguration configuration) => [.. Named(configuration).Where(static server => IsAddress(server))];

    /// <summary>Returns an entry that <see cref="Of"/> leaves out, and that may have been meant as another node.</summary>
    public static string? FirstMalformed(BrokerConfiguration configuration) =>
        configuration.QuorumVoters.Count > 0 ? null
        : configuration.QuorumBootstrapServers.FirstOrDefault(static server => server.Length > 0 && !IsAddress(TryParse(server)));

    /// <summary>Whether the text alone shows that a server is another node. A node that listens on every interface may have any host name.</summary>
    public static bool NameAnotherNode(BrokerConfiguration configuration) => configuration.QuorumVoters.Count == 0 && Named(configuration) switch
    {
        [] => false,
        [var server] => OwnListeners(configuration) is [_, ..] own && !own.Any(listener => listener.Port == server.Port && MayBe(listener.Host, server.Host)),
        _ => true,
    };

    /// <summary>Whether it is certain that no server is another node. May do a DNS lookup.</summary>
    public static bool AreThisNode(BrokerConfiguration configuration) =>
        Locate(configuration, Dns.GetHostAddresses) is BootstrapTarget.None or BootstrapTarget.ThisNode;

    /// <param name="configuration">The node's settings.</param>
    /// <param name="lookUp">Returns the addresses of a host, as <see cref="Dns.GetHostAddresses(string)"/> does.</param>
    public static BootstrapTarget Locate(BrokerConfiguration configuration, Func<string, IPAddress[]> lookUp)
    {
        ListenerEndpoint[] servers = configuration.QuorumVoters.Count > 0 ? [] : Named(configuration);
        if (servers is not [var server])
        {
            return servers.Length == 0 ? BootstrapTarget.None : BootstrapTarget.OtherNodes;
        }

        string[] ownHosts = [.. OwnListeners(configuration).Where(listener => listener.Port == server.Port).Select(static listener => listener.Host)];
        if (ownHosts.Any(host => IsWildcard(host) ? IsLocalhost(server.Host) : MayBe(host, server.Host)))
        {
            return BootstrapTarget.ThisNode;
        }

        // A listener cannot be opened on a name that does not resolve, so no server leads there.
        IPAddress[] own = [.. ownHosts.SelectMany(host => IsWildcard(host) ? AddressesOfInterfaces() : TryLookUp(host, lookUp))];
        bool isEverywhere = ownHosts.Any(IsWildcard);
        if (own.Length == 0 && !isEverywhere)
        {
            return BootstrapTarget.OtherNodes;
        }

        IPAddress[] addresses = TryLookUp(server.Host, lookUp);
        if (addresses.Length == 0 || own.Length == 0)
        {
            return BootstrapTarget.Unresolved;
        }

        // All addresses must be this node's: the name of a headless service leads to every node of a cluster.
        return addresses.Except(own).All(address => isEverywhere && IPAddress.IsLoopback(address)) ? BootstrapTarget.ThisNode : BootstrapTarget.OtherNodes;
    }

    /// <summary>Includes entries such as <c>2@two:9093</c>. They cannot be contacted, but show that this is not a single node.</summary>
    private static ListenerEndpoint[] Named(BrokerConfiguration configuration) =>
        [.. configuration.QuorumBootstrapServers.Select(TryParse).OfType<ListenerEndpoint>().Distinct()];

    private static ListenerEndpoint? TryParse(string server) => ListenerText.TryParse("CONTACT://" + server);

    private static bool IsAddress(ListenerEndpoint? server) => server is { } parsed && !parsed.Host.Contains('@');

    private static ListenerEndpoint[] OwnListeners(BrokerConfiguration configuration) =>
        [.. configuration.Listeners.Concat(configuration.AdvertisedListeners).Where(listener => configuration.ControllerListenerNames.Contains(listener.Name))];

    private static bool MayBe(string own, string host) =>
        IsWildcard(own) || own.Equals(host, StringComparison.OrdinalIgnoreCase) || (IsLocalhost(own) && IsLocalhost(host));

    private static bool IsLocalhost(string host) => host is "localhost" or "127.0.0.1" or "::1";

    private static bool IsWildcard(string host) => host is "" or "0.0.0.0" or "::";

    private static IPAddress[] TryLookUp(string host, Func<string, IPAddress[]> lookUp)
    {
        try
        {
            return lookUp(host);
        }
        catch (Exception failure) when (failure is SocketException or ArgumentException)
        {
            // The name of a container that has not started yet does not resolve.
            return [];
        }
    }

    private static IPAddress[] AddressesOfInterfaces()
    {
        try
        {
            return [.. NetworkInterface.GetAllNetworkInterfaces().SelectMany(static card => card.GetIPProperties().UnicastAddresses).Select(static unicast => unicast.Address)];
        }
        catch (NetworkInformationException)
        {
            // Some sandboxes hide the interfaces. The caller then leaves the question open.
            return [];
        }
    }
}
