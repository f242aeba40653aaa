using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Barnabas.Network.Serving;

namespace Barnabas.Testing.Clusters;

/// <summary>
/// Keeps the ports that Linux has chosen for a server's listeners, so that the server finds them free after a restart.
/// Linux picks free ports at random, but skips one that a socket is bound to. If that socket never listens, connections
/// are still refused, and a listener can still ask for the port by number. Other systems treat such a socket differently,
/// so nothing is held there. Thread-safe.
/// </summary>
internal sealed class HeldPorts : IDisposable
{
    private readonly ConcurrentQueue<Socket> _holders = new();

    /// <inheritdoc cref="Acceptor.Bind"/>
    public IAcceptor Bind(ListenerEndpoint endpoint, SocketServerOptions options)
    {
        var acceptor = Acceptor.Bind(endpoint, options);
        if (OperatingSystem.IsLinux() && endpoint is { Host: "127.0.0.1", Port: 0 })
        {
            // A second socket can be bound only until the acceptor listens.
            Hold(acceptor.Endpoint.Port);
        }

        return acceptor;
    }

    public void Dispose()
    {
        while (_holders.TryDequeue(out Socket? holder))
        {
            holder.Dispose();
        }
    }

    private void Hold(int port)
    {
        var holder = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            holder.Bind(new IPEndPoint(IPAddress.Loopback, port));
            _holders.Enqueue(holder);
        }
        catch (SocketException)
        {
            // A sandbox that imitates Linux may refuse the second socket. The server works without it.
            holder.Dispose();
        }
    }
}
