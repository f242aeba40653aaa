using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Barnabas.Network.Serving;

/// <summary>
/// Finds the listeners whose clients a new listener would take over or share. Linux refuses such a listener. Windows
/// and macOS allow one on a single address beside one on all interfaces, and give it the connections. Thread-safe.
/// </summary>
/// <param name="listeners">Lists the addresses on which this machine's processes listen.</param>
internal sealed class SharedPorts(Func<IPEndPoint[]> listeners)
{
    public static SharedPorts OfSystem { get; } = new(static () => OperatingSystem.IsLinux() ? [] : ActiveListeners());

    /// <summary>
    /// Returns the address of another listener that overlaps with this one, or null. An equal address is left to the
    /// system, which refuses it everywhere.
    /// </summary>
    public IPEndPoint? Find(IPAddress address, int port) => port == 0 ? null : Array.Find(
        listeners(),
        other => other.Port == port && (Includes(other.Address, address) || Includes(address, other.Address)));

    private static bool Includes(IPAddress wide, IPAddress narrow) => !wide.Equals(narrow)
        && (wide.Equals(IPAddress.IPv6Any) || (wide.Equals(IPAddress.Any) && narrow.AddressFamily == AddressFamily.InterNetwork));

    private static IPEndPoint[] ActiveListeners()
    {
        try
        {
            return IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners();
        }
        catch (Exception failure) when (failure is NetworkInformationException or PlatformNotSupportedException)
        {
            // A sandbox may hide the table, which is no reason to stop a server.
            return [];
        }
    }
}
