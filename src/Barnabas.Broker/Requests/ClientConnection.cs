using System.Net;
using Barnabas.Network.Security;
using Barnabas.Network.Serving;

namespace Barnabas.Broker.Requests;

/// <summary>What the broker knows about an open client connection. Only the connection's receive loop changes it.</summary>
public sealed class ClientConnection(string listenerName, EndPoint? remote)
{
    public string ListenerName { get; } = listenerName;

    public EndPoint? Remote { get; } = remote;

    /// <summary>The client's address in the form that Kafka uses for group members: after a slash and without a port.</summary>
    public string RemoteHost { get; } = $"/{TextOf((remote as IPEndPoint)?.Address ?? IPAddress.Loopback)}";

    /// <summary>Who the client is.</summary>
    internal KafkaPrincipal Principal { get; set; } = KafkaPrincipal.Anonymous;

    /// <summary>The security protocol of the listener.</summary>
    internal SecurityProtocol Protocol { get; init; }

    /// <summary>The client id of the last request. The next one nearly always has the same id and can reuse the string.</summary>
    public string? LastClientId { get; set; }

    /// <summary>The name of the client's software, which clients send from ApiVersions v3 on (KIP-511).</summary>
    public string? SoftwareName { get; set; }

    public string? SoftwareVersion { get; set; }

    private static string TextOf(IPAddress address) => (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString();
}
