using Barnabas.Client.Administration.Security;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Acls;

/// <summary>Shows ACLs, sorted by resource and principal. Stateless.</summary>
internal static class AclReport
{
    /// <summary>Shows the ACLs of these principals, or all if none are named.</summary>
    public static void Show(Invocation run, IEnumerable<AclBinding> found, string[] principals)
    {
        AclBinding[] acls =
        [
            .. found.Where(acl => principals.Length == 0 || principals.Contains(acl.Principal))
                .OrderBy(static acl => acl.ResourceType).ThenBy(static acl => acl.ResourceName, StringComparer.Ordinal).ThenBy(static acl => acl.PatternType).ThenBy(Entry, StringComparer.Ordinal),
        ];
        var listing = new Listing("ACLs", "Resource Type", "Name", "Pattern Type", "Principal", "Host", "Operation", "Permission");
        foreach (var acl in acls)
        {
            listing.Add(JavaConstant.Of(acl.ResourceType), acl.ResourceName, JavaConstant.Of(acl.PatternType), acl.Principal, acl.Host, JavaConstant.Of(acl.Operation), JavaConstant.Of(acl.Permission));
        }

        run.Results.Show(listing, writer =>
        {
            if (principals.Length == 0)
            {
                Write(writer, acls);
            }

            foreach (string principal in principals)
            {
                writer.WriteLine($"ACLs for principal `{principal}`");
                Write(writer, acls.Where(acl => acl.Principal == principal));
            }
        });
    }

    /// <summary>An ACL without its resource.</summary>
    public static string Entry(AclBinding acl) => $"(principal={acl.Principal}, host={acl.Host}, operation={JavaConstant.Of(acl.Operation)}, permissionType={JavaConstant.Of(acl.Permission)})";

    /// <summary>An indented line for each ACL.</summary>
    public static IEnumerable<string> Entries(IEnumerable<AclBinding> acls, string beforeFirst = "") =>
        acls.Select((acl, i) => $"{(i == 0 ? beforeFirst : "")}\t{Entry(acl)}");

    private static void Write(TextWriter writer, IEnumerable<AclBinding> acls)
    {
        foreach (var resource in acls.GroupBy(AclResource.Of))
        {
            writer.WriteLines([$"Current ACLs for resource `{resource.Key}`:", .. Entries(resource), ""]);
        }
    }
}
