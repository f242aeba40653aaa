using System.Net;
using System.Net.Sockets;
using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Network.Transports;

/// <summary>
/// Exempts connections within one machine from BBR's pacing, which is made for long distances. If BBR is the system's congestion control, the kernel arms a
/// timer for every few packets, on loopback too, and a connection that started with BBR stays paced. So the listener, and with it every accepted connection,
/// starts without BBR, and connections from other machines get it back (docs/decisions/0010-connections-within-a-machine.md). Immutable.
/// </summary>
internal sealed class Pacing
{
    private const int TcpLevel = 6;
    private const int TcpCongestion = 13;
    private const int MaxName = 16;

    private readonly byte[] _ofSystem;

    private Pacing(byte[] ofSystem) => _ofSystem = ofSystem;

    /// <summary>Turns BBR off for a socket that does not listen yet. Returns null if the system does not use BBR, or does not allow the change.</summary>
    public static Pacing? TakeFrom(Socket listener)
    {
        if (!LinuxPaths.AreOn)
        {
            return null;
        }

        try
        {
            byte[] ofSystem = new byte[MaxName];
            listener.GetRawSocketOption(TcpLevel, TcpCongestion, ofSystem);
            if (!ofSystem.AsSpan().StartsWith("bbr"u8))
            {
                return null;
            }

            // Tests restoring it first, because BBR must not be turned off if it cannot be restored.
            listener.SetRawSocketOption(TcpLevel, TcpCongestion, "reno"u8);
            listener.SetRawSocketOption(TcpLevel, TcpCongestion, ofSystem);
            listener.SetRawSocketOption(TcpLevel, TcpCongestion, "reno"u8);
            return new Pacing(ofSystem);
        }
        catch (SocketException)
        {
            // The system does not allow the change (a sandbox, an administrator's rule), so the setting stays as it is.
            return null;
        }
    }

    /// <summary>Restores BBR for an accepted connection, unless its peer is on this machine.</summary>
    public void GiveBack(Socket accepted)
    {
        if (!IsWithinMachine(accepted.LocalEndPoint, accepted.RemoteEndPoint))
        {
            accepted.SetRawSocketOption(TcpLevel, TcpCongestion, _ofSystem);
        }
    }

    private static bool IsWithinMachine(EndPoint? local, EndPoint? remote) =>
        local is IPEndPoint { Address: var here } && remote is IPEndPoint { Address: var there } && (IPAddress.IsLoopback(there) || there.Equals(here));
}
