using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using Barnabas.Client.Errors;

namespace Barnabas.Client.Clusters;

/// <summary>Parses <c>bootstrap.servers</c> and <c>bootstrap.controllers</c>. Stateless.</summary>
internal static class BootstrapAddresses
{
    /// <summary>
    /// Wrong separators that people use. They are rejected, because otherwise the whole list would pass as one host name that cannot be resolved.
    /// </summary>
    private const string OtherSeparators = "; |\t\r\n";

    /// <summary>Returns the addresses as nodes with the ids -1, -2, and so on.</summary>
    /// <param name="servers">Addresses, separated by commas.</param>
    /// <param name="key">The configuration key that the addresses come from, for error messages.</param>
    /// <exception cref="ClientConfigurationException">The list is empty, or an address is not <c>host:port</c>.</exception>
    public static ImmutableArray<BrokerNode> Parse(string servers, string key = "bootstrap.servers")
    {
        string[] parts = servers.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (parts.Length == 0)
        {
            throw new ClientConfigurationException($"{key} is empty: it must name at least one broker as host:port.");
        }

        return [.. parts.Select((part, i) => Parse(part, -1 - i, key))];
    }

    private static BrokerNode Parse(string address, int id, string key)
    {
        // Like Kafka's clients, accept the listener form PLAINTEXT://host:9092. Testcontainers for .NET appends a slash to it.
        int scheme = address.IndexOf("://", StringComparison.Ordinal);
        string endpoint = (scheme < 0 ? address : address[(scheme + 3)..]).TrimEnd('/');
        if (endpoint.AsSpan().IndexOfAny(OtherSeparators) >= 0)
        {
            throw new ClientConfigurationException($"{key} holds '{address.ReplaceLineEndings("\\n")}': several addresses are separated by commas.");
        }

        int colon = endpoint.LastIndexOf(':');
        string host = colon < 0 ? "" : endpoint[..colon].TrimStart('[').TrimEnd(']');
        return IsHost(host) && int.TryParse(endpoint.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int port) && port is > 0 and <= 65_535
            ? new(id, host, port)
            : throw new ClientConfigurationException($"{key} holds '{address}', which is not host:port.");
    }

    /// <summary>Rejects characters that belong to URLs and other list formats, and colons outside IPv6 addresses.</summary>
    private static bool IsHost(string host) =>
        host.Length > 0 && host.AsSpan().IndexOfAny("/\\\"'=@[]()") < 0 && (!host.Contains(':') || IPAddress.TryParse(host, out _));
}
