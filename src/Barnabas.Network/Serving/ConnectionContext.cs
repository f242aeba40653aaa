using System.Net;
using Barnabas.Network.Security;

namespace Barnabas.Network.Serving;

/// <summary>
/// Describes a connection that a listener accepted, and holds the broker's own state for it. Immutable except for <see cref="State"/>, which belongs to the
/// request processor.
/// </summary>
public sealed class ConnectionContext
{
    internal ConnectionContext(long index, ListenerEndpoint listener, EndPoint? local, EndPoint? remote, CancellationToken closed)
    {
        Id = $"{local}-{remote}-{index}";
        Listener = listener;
        LocalEndPoint = local;
        RemoteEndPoint = remote;
        Closed = closed;
    }

    /// <summary>Both endpoints and a running number; unique as long as the server lives.</summary>
    public string Id { get; }

    public ListenerEndpoint Listener { get; }

    public EndPoint? LocalEndPoint { get; }

    public EndPoint? RemoteEndPoint { get; }

    /// <summary>Cancelled when the connection is closed, because nobody waits for the pending responses any more.</summary>
    public CancellationToken Closed { get; }

    /// <summary>Who the peer is. TLS and SASL set it before the first request that depends on it.</summary>
    internal KafkaPrincipal Principal { get; set; } = KafkaPrincipal.Anonymous;

    /// <summary>State of the request processor, such as the client's software name.</summary>
    public object? State { get; set; }

    public override string ToString() => Id;
}
