using System.Net;
using System.Net.Sockets;

namespace Barnabas.Broker.Configuration;

/// <summary>The host that a listener without one advertises. Thread-safe.</summary>
internal static class MachineName
{
    private static readonly Lazy<string> Name = new(static () => Qualify(Dns.GetHostName(), CanonicalNameOf));

    /// <summary>With its domain if it has one, because only that form resolves elsewhere, and certificates name it.</summary>
    public static string Full => Name.Value;

    /// <summary>Only adds a domain. A hosts file may list the name as an alias of localhost, which nobody else could reach.</summary>
    public static string Qualify(string name, Func<string, string?> canonicalNameOf)
    {
        if (name.Contains('.'))
        {
            return name;
        }

        string canonical = canonicalNameOf(name) ?? name;
        bool isQualified = canonical.StartsWith($"{name}.", StringComparison.OrdinalIgnoreCase)
            && !canonical.EndsWith(".localdomain", StringComparison.OrdinalIgnoreCase);
        return isQualified ? canonical : name;
    }

    private static string? CanonicalNameOf(string name)
    {
        try
        {
            return Dns.GetHostEntry(name).HostName;
        }
        catch (SocketException)
        {
            // A name that does not resolve here has no domain that we could learn.
            return null;
        }
    }
}
