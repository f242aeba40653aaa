using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Barnabas.Broker.Configuration;

namespace Barnabas.WebConsole.Serving;

/// <summary>The address of the HTTP port. An empty host means every interface.</summary>
internal sealed record HttpAddress(bool HasTls, string Host, int Port)
{
    public const string Key = "barnabas.http.listener";

    /// <summary>Whether this is the port that a node opens without being asked to.</summary>
    public bool IsDefault { get; init; }

    /// <summary>The key or the flag that set the address, for messages.</summary>
    public string Source { get; init; } = Key;

    /// <exception cref="ConfigurationException">The text is not an address.</exception>
    public static HttpAddress Parse(string text) => TryParse(text)
        ?? throw new ConfigurationException($"Invalid value {text} for configuration {Key}: write host:port or https://host:port, for example 127.0.0.1:8080.");

    public static HttpAddress? TryParse(string text)
    {
        string[] parts = text.Trim().TrimEnd('/').Split("://", 2);
        string scheme = parts.Length == 2 ? parts[0].ToLowerInvariant() : "http";
        int colon = parts[^1].LastIndexOf(':');
        string host = parts[^1][..Math.Max(colon, 0)].Trim('[', ']');
        return scheme is "http" or "https" && colon >= 0 && (host.Length == 0 || Uri.CheckHostName(host) != UriHostNameType.Unknown)
            && ushort.TryParse(parts[^1][(colon + 1)..], CultureInfo.InvariantCulture, out ushort port)
            ? new(scheme == "https", host, port)
            : null;
    }

    public IPEndPoint Resolve()
    {
        if (Host.Length == 0)
        {
            // Kestrel takes both families at this address.
            return new IPEndPoint(Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any, Port);
        }

        IPAddress[] addresses = IPAddress.TryParse(Host, out var literal) ? [literal] : Dns.GetHostAddresses(Host);
        return new IPEndPoint(addresses.MinBy(static address => address.AddressFamily)!, Port);
    }

    /// <summary>The address to open in a browser on this machine.</summary>
    public override string ToString() => $"{(HasTls ? "https" : "http")}://{(Host is "" or "0.0.0.0" or "::" ? "localhost" : Host.Contains(':') ? $"[{Host}]" : Host)}:{Port}";
}
