using System.Net;
using System.Net.NetworkInformation;
using Barnabas.Client.Administration.Security;
using Barnabas.Metadata.Images;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Sessions;

/// <summary>Brokers see the node's address, not the browser's. Rejects users who would gain permissions that way. Stateless.</summary>
internal static class HostAcls
{
    public static void Check(AclsImage acls, string? user, IPAddress browser)
    {
        if (IPAddress.IsLoopback(browser))
        {
            return;
        }

        string principal = $"User:{user}";
        IPAddress[]? own = null;
        foreach (var acl in acls.Entries.Values)
        {
            if ((acl.Principal == principal || acl.Principal == "User:*") && IPAddress.TryParse(acl.Host, out var host)
                && ((AclPermission)acl.PermissionType == AclPermission.Deny ? host.Equals(browser) : !host.Equals(browser) && (own ??= OwnAddresses()).Contains(host)))
            {
                throw new Refusal($"An ACL for {acl.Principal} names the host {acl.Host}, and the console would bypass it. Use the command-line tools.", HttpStatusCode.Forbidden);
            }
        }
    }

    private static IPAddress[] OwnAddresses() => [.. IPGlobalProperties.GetIPGlobalProperties().GetUnicastAddresses().Select(static unicast => unicast.Address)];
}
