using System.Globalization;
using Barnabas.Network.Serving;

namespace Barnabas.Broker.Configuration;

/// <summary>
/// The text form of a listener in <c>listeners</c> and <c>advertised.listeners</c>: <c>NAME://host:port</c>, with the name in upper case. Stateless.
/// </summary>
internal static class ListenerText
{
    /// <summary>Parses one entry. Returns null if it is malformed. The caller fills in the security protocol.</summary>
    public static ListenerEndpoint? TryParse(string text)
    {
        int separator = text.IndexOf("://", StringComparison.Ordinal);
        int colon = text.LastIndexOf(':');
        if (separator <= 0 || colon < separator + 3)
        {
            return null;
        }

        string name = text[..separator];
        string host = text[(separator + 3)..colon];
        if (host.StartsWith('[') && host.EndsWith(']'))
        {
            host = host[1..^1];
        }

        if (name.AsSpan().IndexOfAny(" \t:/") >= 0 || host.AsSpan().IndexOfAny(" \t/[]") >= 0)
        {
            return null;
        }

        return int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int port) && port <= ushort.MaxValue
            ? new(name.ToUpperInvariant(), host, port, default)
            : null;
    }
}
