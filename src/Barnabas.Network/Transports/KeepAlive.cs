using System.Net.Sockets;

namespace Barnabas.Network.Transports;

/// <summary>
/// TCP keep-alive for the connections of clients and servers. The systems' default of two hours is too late for a NAT or load balancer, which silently forgets
/// a connection after a few idle minutes. Stateless.
/// </summary>
internal static class KeepAlive
{
    public const int IdleSeconds = 45;
    public const int IntervalSeconds = 10;
    public const int MaxProbes = 6;

    /// <exception cref="SocketException">The connection has already failed.</exception>
    public static void TurnOn(Socket socket)
    {
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        TrySet(socket, SocketOptionName.TcpKeepAliveTime, IdleSeconds);
        TrySet(socket, SocketOptionName.TcpKeepAliveInterval, IntervalSeconds);
        TrySet(socket, SocketOptionName.TcpKeepAliveRetryCount, MaxProbes);
    }

    private static void TrySet(Socket socket, SocketOptionName option, int value)
    {
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Tcp, option, value);
        }
        catch (Exception e) when (e is SocketException or PlatformNotSupportedException)
        {
            // Old versions of Windows, Wine and some sandboxes lack the option. The connection works with the system's value.
        }
    }
}
