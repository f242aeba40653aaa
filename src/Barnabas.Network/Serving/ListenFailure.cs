using System.Net.Sockets;

namespace Barnabas.Network.Serving;

/// <summary>Adds the listener's name and a remedy to a socket error, because the system's message has neither. Stateless.</summary>
internal static class ListenFailure
{
    private const string Advice = "listeners says where the broker listens, advertised.listeners what clients are told";

    public static SocketException Of(ListenerEndpoint endpoint, SocketException failure) =>
        new((int)failure.SocketErrorCode, $"Listener {endpoint} cannot be opened: {Reason(endpoint, failure, OperatingSystem.IsWindows())}.");

    public static string Reason(ListenerEndpoint endpoint, SocketException failure, bool isWindows) => failure.SocketErrorCode switch
    {
        SocketError.AddressAlreadyInUse => $"another process listens on port {endpoint.Port}; stop it, or choose another port in listeners",
        SocketError.AccessDenied when isWindows =>
            $"Windows has reserved port {endpoint.Port}, usually for Hyper-V, or another process holds it exclusively; "
            + "choose a port in listeners outside the ranges of 'netsh int ipv4 show excludedportrange tcp'",
        SocketError.AccessDenied => $"this user may not listen on port {endpoint.Port}; choose port 1024 or higher in listeners",
        SocketError.AddressNotAvailable => $"{endpoint.Host} is not an address of this machine; {Advice}",
        SocketError.HostNotFound or SocketError.TryAgain or SocketError.NoData => $"the host name {endpoint.Host} is not known here; {Advice}",
        _ => failure.Message,
    };
}
