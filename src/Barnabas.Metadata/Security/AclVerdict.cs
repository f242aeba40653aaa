using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Security;

/// <summary>The result of evaluating the ACLs for one access. Immutable.</summary>
/// <param name="Rule">The deciding ACL; null if none matches this principal, host and operation.</param>
/// <param name="HasAcls">Whether the resource has any ACL, for anybody.</param>
internal readonly record struct AclVerdict(AccessControlEntryRecord? Rule, bool HasAcls)
{
    /// <param name="allowsWithoutAcl">allow.everyone.if.no.acl.found</param>
    public bool Allows(bool allowsWithoutAcl) => HasAcls ? Rule?.PermissionType == Acl.Allow : allowsWithoutAcl;
}
