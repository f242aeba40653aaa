using System.Net;
using System.Net.Sockets;

namespace Barnabas.Tests;

/// <summary>
/// Ports for servers that a test starts by number. Until the test's process ends, a socket holds each of them that is bound and never listens: the system gives the port to
/// nobody who asks for any, but lets the server have it, also after a restart. Thread-safe.
/// </summary>
public static class Ports
{
    private static readonly List<Socket> Held = [];

    public static int Next() => NextRow(1);

    /// <summary>The first of so many ports in a row.</summary>
    public static int NextRow(int count)
    {
        while (true)
        {
            List<Socket> sockets = [Hold(0)!];
            int first = ((IPEndPoint)sockets[0].LocalEndPoint!).Port;
            while (sockets.Count < count && first + count - 1 <= IPEndPoint.MaxPort && Hold(first + sockets.Count) is { } next)
            {
                sockets.Add(next);
            }

            if (sockets.Count == count)
            {
                lock (Held)
                {
                    Held.AddRange(sockets);
                }

                return first;
            }

            // Closed connections can take most ports for a minute, and so many attempts would use up the descriptors.
            sockets.ForEach(static socket => socket.Dispose());
        }
    }

    /// <summary>Null if somebody has the port.</summary>
    private static Socket? Hold(int port)
    {
        Socket socket = new(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
            socket.Bind(new IPEndPoint(socket.AddressFamily == AddressFamily.InterNetworkV6 ? IPAddress.IPv6Any : IPAddress.Any, port));
        }
        catch (SocketException) when (port != 0)
        {
            socket.Dispose();
            return null;
        }

        return socket;
    }
}
