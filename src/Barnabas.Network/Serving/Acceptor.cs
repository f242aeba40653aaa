using System.Net;
using System.Net.Sockets;
using Barnabas.Network.Transports;
using Microsoft.Extensions.Logging;

namespace Barnabas.Network.Serving;

/// <summary>
/// One listener: bound on creation, and accepting from <see cref="RunAsync"/> until it is disposed. <c>localhost</c> stands for both 127.0.0.1 and ::1,
/// because clients on Windows and macOS try ::1 first. Owned by its accept loop.
/// </summary>
internal sealed class Acceptor : IAcceptor
{
    private static readonly TimeSpan DelayAfterFailure = TimeSpan.FromMilliseconds(100);

    private readonly ListeningSockets _sockets;
    private readonly SocketServerOptions _options;
    private readonly CancellationTokenSource _stopped = new();

    private Acceptor(ListeningSockets sockets, ListenerEndpoint endpoint, SocketServerOptions options)
    {
        _sockets = sockets;
        _options = options;
        Endpoint = endpoint;
    }

    public ListenerEndpoint Endpoint { get; }

    /// <summary>The address of another process that was listening on the same port, or null.</summary>
    private IPEndPoint? SharedWith { get; init; }

    /// <exception cref="SocketException">The address is in use or does not belong to this machine, or the host name is unknown.</exception>
    public static Acceptor Bind(ListenerEndpoint endpoint, SocketServerOptions options)
    {
        try
        {
            IPAddress address = AddressOf(endpoint.Host);
            bool isLocalhost = "localhost".Equals(endpoint.Host, StringComparison.OrdinalIgnoreCase) && address.Equals(IPAddress.Loopback);
            IPEndPoint? other = options.SharedPorts.Find(address, endpoint.Port);
            var sockets = ListeningSockets.Bind(address, isLocalhost ? IPAddress.IPv6Loopback : null, endpoint.Port, options.SocketReceiveBufferBytes);
            return new Acceptor(sockets, endpoint with { Port = sockets.Port }, options) { SharedWith = other };
        }
        catch (SocketException failure)
        {
            throw ListenFailure.Of(endpoint, failure);
        }
    }

    public void Listen()
    {
        try
        {
            _sockets.Listen(_options.SocketListenBacklogSize);
        }
        catch (SocketException failure)
        {
            throw ListenFailure.Of(Endpoint, failure);
        }
    }

    public async Task RunAsync(ConnectionQuotas quotas, Action<ListenerEndpoint, Transport> accepted, TimeProvider time, ILogger logger)
    {
        if (SharedWith is { } other)
        {
            logger.PortShared(Endpoint.Name, other);
        }
        else if (_sockets.IsSecondTaken)
        {
            logger.IPv6LoopbackTaken(Endpoint.Name, Endpoint.Port);
        }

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

                Socket socket = await _sockets.AcceptAsync(_stopped.Token).ConfigureAwait(false);
                if (Configure(socket) is { } transport)
                {
                    accepted(Endpoint, transport);
                }

                if (quotas.Rates.Accepted(Endpoint.Name) is { Ticks: > 0 } backoff)
                {
                    await _options.Threads.Delay(backoff, time, _stopped.Token).ConfigureAwait(false);
                }
            }
            catch (Exception) when (_stopped.IsCancellationRequested)
            {
                break;
            }
            catch (Exception e)
            {
                // Most likely the process is out of file descriptors or memory. The connection may still be in the backlog, so retrying at once would only spin.
                logger.AcceptFailed(e, Endpoint.Name, DelayAfterFailure);
                await Task.Delay(DelayAfterFailure, time).ConfigureAwait(false);
            }
        }

        await _sockets.CloseUnclaimedAsync().ConfigureAwait(false);
    }

    public void Dispose()
    {
        _stopped.Cancel();
        _sockets.Dispose();
    }

    private SocketTransport? Configure(Socket socket)
    {
        try
        {
            socket.NoDelay = true;
            KeepAlive.TurnOn(socket);
            if (_options.SocketSendBufferBytes >= 0)
            {
                socket.SendBufferSize = _options.SocketSendBufferBytes;
            }

            _sockets.Pacing?.GiveBack(socket);

            // ACLs and quotas for 127.0.0.1 must cover every client of localhost, whichever address its system prefers.
            return new SocketTransport(socket, reportsIPv4Loopback: _sockets.HasSecond, _options.Pollers);
        }
        catch (SocketException)
        {
            // The peer reset the connection before it was set up.
            socket.Dispose();
            return null;
        }
        catch
        {
            socket.Dispose();
            throw;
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
