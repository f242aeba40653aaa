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

    public static int Next() => NextPair(0);

    /// <summary>A port whose neighbour, so many ports above it, is held as well.</summary>
    public static int NextPair(int distance)
    {
        while (true)
        {
            Socket first = Hold(0)!;
            int port = ((IPEndPoint)first.LocalEndPoint!).Port;
            if (distance == 0 || (port + distance <= IPEndPoint.MaxPort && Hold(port + distance) is not null))
            {
                return port;
            }
        }
    }

    /// <summary>The first of so many ports in a row.</summary>
    public static int NextRow(int count)
    {
        while (true)
        {
            int first = Next();
            if (first + count - 1 <= IPEndPoint.MaxPort && Enumerable.Range(first + 1, count - 1).All(static port => Hold(port) is not null))
            {
                return first;
            }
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

        lock (Held)
        {
            Held.Add(socket);
        }

        return socket;
    }
}
