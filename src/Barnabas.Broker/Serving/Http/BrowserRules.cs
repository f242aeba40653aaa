using System.Net;
using Barnabas.Broker.Configuration;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Http;

/// <summary>Recognizes the requests that a browser makes on behalf of another web site. Stateless.</summary>
internal static class BrowserRules
{
    /// <summary>The name under which Docker's containers reach their host. Nobody can register it.</summary>
    public const string DockerHost = "host.docker.internal";

    /// <summary>Any site can point its own name at this machine (DNS rebinding), but it cannot own an IP address or <c>localhost</c>.</summary>
    public static bool IsLiteral(string host) => host.Equals("localhost", StringComparison.OrdinalIgnoreCase) || IPAddress.TryParse(host, out _);

    /// <summary>Whether the node advertises this name to Kafka clients, or the operator has listed it.</summary>
    public static bool IsNameOfNode(string host, BrokerConfiguration configuration, ClusterImage cluster) =>
        configuration.HttpHostNames.Concat(cluster.Broker(configuration.NodeId)?.Endpoints.Select(static endpoint => endpoint.Host) ?? [])
            .Contains(host, StringComparer.OrdinalIgnoreCase);

    /// <summary>Browsers say which site makes a request. The parameters are the headers <c>Sec-Fetch-Site</c>, <c>Origin</c> and <c>Host</c>.</summary>
    public static bool IsOwnSite(string? fetchSite, string? origin, string? host) => fetchSite is not null
        ? fetchSite is "same-origin" or "none"
        : origin is null || origin == $"http://{host}" || origin == $"https://{host}";
}
