using System.Net.Sockets;

namespace Barnabas.Cli.Server;

/// <summary>Notifies systemd that the broker is ready, so that dependent units can start (sd_notify, <c>Type=notify</c>). Stateless.</summary>
internal static class ServiceManager
{
    /// <param name="address">The value of <c>NOTIFY_SOCKET</c>; null if no service manager started this process.</param>
    public static void TellReady(string? address)
    {
        if (string.IsNullOrEmpty(address))
        {
            return;
        }

        using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        // An address that begins with @ is in Linux's abstract namespace, where a zero byte replaces the @.
        socket.SendTo("READY=1"u8, new UnixDomainSocketEndPoint(address[0] == '@' ? "\0" + address[1..] : address));
    }
}
