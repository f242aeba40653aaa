using System.Collections.Immutable;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Security;
using Barnabas.Operations.Plans;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Access;

/// <summary>Whether adding or removing ACLs leaves nobody who can manage users and ACLs. Stateless.</summary>
internal static class AclPlan
{
    /// <summary>A console that runs by itself does not know the super users, and finds every change harmless.</summary>
    public static async Task<Plan> OfAsync(ApiCall call, bool removes)
    {
        AccessApi.Acl[] asked = removes ? [await call.ReadAsync<AccessApi.Acl>()] : await AccessApi.ReadAclsAsync(call);
        AclBinding[] changed = [.. asked.Select(StoredAs).Where(IsOfCluster)];
        if (changed is [] || call.Node is not { } node)
        {
            return Plan.Harmless;
        }

        // The plan reveals something about the ACLs, so it is only for those who may change them.
        if (!(await call.Session.Brokers.Rights.OnClusterAsync()).Allow(Client.Administration.AclOperation.Alter))
        {
            return Plan.Harmless;
        }

        AclBinding[] before = [.. node.Image.Acls.Entries.Values.Select(AclBinding.Of).Where(IsOfCluster)];
        var after = removes ? before.Except(changed) : before.Union(changed);
        if (!UserPlan.HasManager(node, call.Session.User, ImageOf(before)) || UserPlan.HasManager(node, call.Session.User, ImageOf(after)))
        {
            return Plan.Harmless;
        }

        return new Plan("", new Stakes { ["lastManager"] = 1 })
        {
            Warnings =
            [
                "Afterwards neither you nor any SCRAM user can manage users and ACLs. Only a super user from the nodes' files could undo this.",
            ],
            Word = "lock out",
        };
    }

    private static bool IsOfCluster(AclBinding acl) => acl.Type == ResourceType.Cluster;

    private static AclBinding StoredAs(AccessApi.Acl acl) => new(
        (ResourceType)acl.ResourceType, acl.ResourceName, (sbyte)acl.PatternType, acl.Principal, acl.Host, (sbyte)acl.Operation, (sbyte)acl.Permission);

    /// <summary>The ids only have to differ.</summary>
    private static AclsImage ImageOf(IEnumerable<AclBinding> acls) =>
        new(acls.Select(static (acl, index) => acl.ToRecord(new Guid(index, 0, 0, new byte[8]))).ToImmutableDictionary(static acl => acl.Id));
}
