using System.Net;

namespace Barnabas.Broker.Configuration;

/// <summary>What a configured host name means, without asking DNS. Pure.</summary>
internal static class HostNames
{
    public static bool IsLoopback(string host) =>
        host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
        || (IPAddress.TryParse(host, out IPAddress? address) && IPAddress.IsLoopback(address));
}
