using System.Net;
using System.Net.NetworkInformation;
using Barnabas.Client.Administration.Security;
using Barnabas.Metadata.Images;
using Barnabas.Network.Security;
using Barnabas.WebConsole.Serving;
using AddressRange = Barnabas.Metadata.Security.AddressRange;

namespace Barnabas.WebConsole.Sessions;

/// <summary>Brokers see the node's address, not the browser's. Rejects users who would gain permissions that way. Stateless.</summary>
internal static class HostAcls
{
    public static void Check(AclsImage acls, string? user, IPAddress browser, bool matchesRanges)
    {
        if (IPAddress.IsLoopback(browser))
        {
            return;
        }

        string principal = user is null ? KafkaPrincipal.Anonymous.ToString() : $"User:{user}";
        IPAddress[]? own = null;
        foreach (var acl in acls.Entries.Values)
        {
            if ((acl.Principal == principal || acl.Principal == "User:*") && MatcherOf(acl.Host, matchesRanges) is { } matches
                && ((AclPermission)acl.PermissionType == AclPermission.Deny ? matches(browser) : !matches(browser) && (own ??= OwnAddresses()).Any(matches)))
            {
                throw new Refusal($"An ACL for {acl.Principal} names the host {acl.Host}, and the console would bypass it. Use the command-line tools.", HttpStatusCode.Forbidden);
            }
        }
    }

    /// <summary>Null for a host that treats all addresses alike.</summary>
    private static Func<IPAddress, bool>? MatcherOf(string host, bool matchesRanges)
    {
        if (matchesRanges && AddressRange.Parse(host) is { } range)
        {
            return address => range.Contains(AddressRange.HostOf(address));
        }

        return IPAddress.TryParse(host, out var single) ? single.Equals : null;
    }

    private static IPAddress[] OwnAddresses() => [.. IPGlobalProperties.GetIPGlobalProperties().GetUnicastAddresses().Select(static unicast => unicast.Address)];
}
