using System.Net;
using System.Net.Sockets;
using Barnabas.Network.Transports;

namespace Barnabas.Network.Serving;

/// <summary>
/// The socket of a listener, and an optional second one with the same port on another address. The listener works without the second if that cannot be
/// opened. Owned by the accept loop, but any thread may dispose it.
/// </summary>
internal sealed class ListeningSockets : IDisposable
{
    /// <summary>How many ports the system may choose before we settle for one that is free only on the first address.</summary>
    private const int MaxAttempts = 10;

    private readonly Socket _first;
    private Socket? _second;
    private Task<Socket>? _fromFirst;
    private Task<Socket>? _fromSecond;
    private bool _isTurnOfSecond;

    private ListeningSockets(Socket first)
    {
        _first = first;
        Port = ((IPEndPoint)first.LocalEndPoint!).Port;
        Pacing = Pacing.TakeFrom(first);
    }

    public int Port { get; }

    public Pacing? Pacing { get; }

    public bool HasSecond => _second is not null;

    /// <summary>Whether another process is using the port on the second address.</summary>
    public bool IsSecondTaken { get; private set; }

    /// <exception cref="SocketException">The first address cannot be bound.</exception>
    public static ListeningSockets Bind(IPAddress first, IPAddress? second, int port, int receiveBufferBytes)
    {
        for (int attempt = 1; ; attempt++)
        {
            var sockets = new ListeningSockets(Open(first, port, receiveBufferBytes));
            try
            {
                if (second is not null)
                {
                    sockets._second = Open(second, sockets.Port, receiveBufferBytes);
                    _ = Pacing.TakeFrom(sockets._second);
                }
            }
            catch (SocketException failure)
            {
                sockets.GiveUpSecond(failure);
            }

            if (!sockets.IsSecondTaken || port != 0 || attempt == MaxAttempts)
            {
                return sockets;
            }

            sockets.Dispose();
        }
    }

    public void Listen(int backlog)
    {
        _first.Listen(backlog);
        try
        {
            _second?.Listen(backlog);
        }
        catch (SocketException failure)
        {
            GiveUpSecond(failure);
        }
    }

    /// <summary>The next connection of either socket. If both have one waiting, they take turns.</summary>
    public async ValueTask<Socket> AcceptAsync(CancellationToken stopped)
    {
        if (_second is null)
        {
            return await _first.AcceptAsync(stopped).ConfigureAwait(false);
        }

        _fromFirst ??= _first.AcceptAsync(stopped).AsTask();
        _fromSecond ??= _second.AcceptAsync(stopped).AsTask();
        Task<Socket> ready = await (_isTurnOfSecond ? Task.WhenAny(_fromSecond, _fromFirst) : Task.WhenAny(_fromFirst, _fromSecond)).ConfigureAwait(false);
        _isTurnOfSecond = ready == _fromFirst;
        (_isTurnOfSecond ? ref _fromFirst : ref _fromSecond) = null;
        return await ready.ConfigureAwait(false);
    }

    /// <summary>Closes a connection that was accepted, but not returned yet. For the accept loop, after it was stopped.</summary>
    public async Task CloseUnclaimedAsync()
    {
        foreach (Task<Socket> accepting in new[] { _fromFirst, _fromSecond }.OfType<Task<Socket>>())
        {
            await ((Task)accepting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (accepting.IsCompletedSuccessfully)
            {
                accepting.Result.Dispose();
            }
        }
    }

    public void Dispose()
    {
        _first.Dispose();
        _second?.Dispose();
    }

    private static Socket Open(IPAddress address, int port, int receiveBufferBytes)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (address.Equals(IPAddress.IPv6Any))
            {
                socket.DualMode = true;
            }

            // Set before listening, because accepted sockets inherit the buffer size, and TCP negotiates the window scale with the first packet.
            if (receiveBufferBytes >= 0)
            {
                socket.ReceiveBufferSize = receiveBufferBytes;
            }

            socket.Bind(new IPEndPoint(address, port));
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private void GiveUpSecond(SocketException failure)
    {
        // Any other error means that the machine lacks the address, as many containers do. Windows denies access to a port that is bound exclusively.
        IsSecondTaken = failure.SocketErrorCode is SocketError.AddressAlreadyInUse or SocketError.AccessDenied;
        _second?.Dispose();
        _second = null;
    }
}
