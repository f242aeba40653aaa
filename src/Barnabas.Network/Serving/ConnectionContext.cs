using System.Net;
using Barnabas.Network.Security;

namespace Barnabas.Network.Serving;

/// <summary>
/// Describes a connection that a listener accepted, and holds the broker's own state for it. Immutable except for <see cref="State"/>, which belongs to the
/// request processor.
/// </summary>
internal sealed class ConnectionContext
{
    internal ConnectionContext(long index, ListenerEndpoint listener, EndPoint? local, EndPoint? remote, CancellationToken closed)
    {
        Id = $"{local}-{remote}-{index}";
        Listener = listener;
        LocalEndPoint = local;
        RemoteEndPoint = remote;
        Closed = closed;
        AwaitsLogin = listener.SecurityProtocol.HasSasl;
    }

    /// <summary>Raised on the receive loop when the peer has closed its sending side. The connection closes once its requests have been answered.</summary>
    internal event Action? PeerFinished;

    /// <summary>Both endpoints and a running number; unique as long as the server lives.</summary>
    public string Id { get; }

    public ListenerEndpoint Listener { get; }

    public EndPoint? LocalEndPoint { get; }

    public EndPoint? RemoteEndPoint { get; }

    /// <summary>Cancelled when the connection is closed, because the pending responses are no longer needed.</summary>
    public CancellationToken Closed { get; }

    /// <summary>The peer's identity. TLS and SASL set it before the first request that depends on it.</summary>
    internal KafkaPrincipal Principal { get; set; } = KafkaPrincipal.Anonymous;

    /// <summary>Whether the peer has yet to log in with SASL. Until then its frames must be small, and its time is limited.</summary>
    internal bool AwaitsLogin { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Whether the peer's last fetch was that of an authorized follower; null before its first.</summary>
    internal bool? IsOfFollower { get; set; }

    /// <summary>Whether the peer has closed its sending side, as it does when it exits.</summary>
    internal bool HasPeerFinished { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>State of the SASL exchange.</summary>
    internal object? Login { get; set; }

    /// <summary>No further request is read until this task completes, because the client is over a quota. Set from any thread.</summary>
    internal Task? Pause { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>State of the request processor, such as the client's software name.</summary>
    public object? State { get; set; }

    public override string ToString() => Id;

    internal void OnPeerFinished()
    {
        HasPeerFinished = true;
        PeerFinished?.Invoke();
    }
}
