using System.Net;
using System.Net.Sockets;
using Barnabas.Network.Transports;
using Microsoft.Extensions.Logging;

namespace Barnabas.Network.Serving;

/// <summary>One listening socket: bound on creation, and accepting from <see cref="RunAsync"/> until it is disposed. Owned by its accept loop.</summary>
internal sealed class Acceptor : IAcceptor
{
    private static readonly TimeSpan DelayAfterFailure = TimeSpan.FromMilliseconds(100);

    private readonly Socket _socket;
    private readonly Pacing? _pacing;
    private readonly SocketServerOptions _options;
    private readonly CancellationTokenSource _stopped = new();

    private Acceptor(Socket socket, ListenerEndpoint endpoint, SocketServerOptions options)
    {
        _socket = socket;
        _pacing = Pacing.TakeFrom(socket);
        _options = options;
        Endpoint = endpoint;
    }

    public ListenerEndpoint Endpoint { get; }

    /// <exception cref="SocketException">The address is in use or does not belong to this machine, or the host name is unknown.</exception>
    public static Acceptor Bind(ListenerEndpoint endpoint, SocketServerOptions options)
    {
        Socket? socket = null;
        try
        {
            IPAddress address = AddressOf(endpoint.Host);
            socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            if (address.Equals(IPAddress.IPv6Any))
            {
                socket.DualMode = true;
            }

            // Set before listening, because accepted sockets inherit the buffer size, and TCP negotiates the window scale with the first packet.
            if (options.SocketReceiveBufferBytes >= 0)
            {
                socket.ReceiveBufferSize = options.SocketReceiveBufferBytes;
            }

            socket.Bind(new IPEndPoint(address, endpoint.Port));
            return new Acceptor(socket, endpoint with { Port = ((IPEndPoint)socket.LocalEndPoint!).Port }, options);
        }
        catch (SocketException failure)
        {
            socket?.Dispose();
            throw ListenFailure.Of(endpoint, failure);
        }
    }

    public void Listen()
    {
        try
        {
            _socket.Listen(_options.SocketListenBacklogSize);
        }
        catch (SocketException failure)
        {
            throw ListenFailure.Of(Endpoint, failure);
        }
    }

    public async Task RunAsync(ConnectionQuotas quotas, Action<ListenerEndpoint, Transport> accepted, TimeProvider time, ILogger logger)
    {
        while (!_stopped.IsCancellationRequested)
        {
            try
            {
                if (quotas.WaitForRoom(Endpoint) is { } room)
                {
                    logger.TooManyConnections(Endpoint.Name, quotas.Total);
                    await room.WaitAsync(_stopped.Token).ConfigureAwait(false);
                    continue;
                }

                Socket socket = await _socket.AcceptAsync(_stopped.Token).ConfigureAwait(false);
                if (Configure(socket) is { } transport)
                {
                    accepted(Endpoint, transport);
                }

                if (quotas.Rates.Accepted(Endpoint.Name) is { Ticks: > 0 } pause)
                {
                    await _options.Threads.Delay(pause, time, _stopped.Token).ConfigureAwait(false);
                }
            }
            catch (Exception) when (_stopped.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e)
            {
                // Most likely the process is out of file descriptors or memory. The connection may still be in the backlog, so retrying at once would only spin.
                logger.AcceptFailed(e, Endpoint.Name, DelayAfterFailure);
                await Task.Delay(DelayAfterFailure, time).ConfigureAwait(false);
            }
        }
    }

    public void Dispose()
    {
        _stopped.Cancel();
        _socket.Dispose();
    }

    private SocketTransport? Configure(Socket socket)
    {
        try
        {
            socket.NoDelay = true;
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            if (_options.SocketSendBufferBytes >= 0)
            {
                socket.SendBufferSize = _options.SocketSendBufferBytes;
            }

            _pacing?.GiveBack(socket);
            return new SocketTransport(socket);
        }
        catch (SocketException)
        {
            // The peer reset the connection before it was set up.
            socket.Dispose();
            return null;
        }
    }

    private static IPAddress AddressOf(string? host)
    {
        if (string.IsNullOrEmpty(host))
        {
            return Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any;
        }

        if (IPAddress.TryParse(host, out IPAddress? address))
        {
            return address;
        }

        IPAddress[] known = Dns.GetHostAddresses(host);
        return known.FirstOrDefault(a => a.AddressFamily == AddressFamily.InterNetwork)
            ?? known.FirstOrDefault()
            ?? throw new SocketException((int)SocketError.HostNotFound);
    }
}
