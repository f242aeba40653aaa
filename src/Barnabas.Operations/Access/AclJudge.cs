using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Metadata.Security;
using AclBinding = Barnabas.Client.Administration.Security.AclBinding;

namespace Barnabas.Operations.Access;

/// <summary>Says what the brokers would allow with certain ACLs, by asking their own <see cref="AclQuery"/>. Immutable.</summary>
/// <param name="acls">All ACLs that can decide.</param>
/// <param name="matchesRanges">Whether the cluster applies ranges of hosts.</param>
/// <param name="allowsWithoutAcl">allow.everyone.if.no.acl.found</param>
internal sealed class AclJudge(IEnumerable<AclBinding> acls, bool matchesRanges, bool allowsWithoutAcl)
{
    private readonly AclIndex _index = acls.Aggregate(AclIndex.Empty, static (index, acl) => index.With(StoredAs(acl).ToRecord(Guid.Empty)));

    public bool Allows(string principal, string host, AclOperation operation, AclResourceType type, string name) =>
        new AclQuery(principal, host, (ResourceType)type, (sbyte)operation, matchesRanges).On(_index, name).Allows(allowsWithoutAcl);

    private static Metadata.Security.AclBinding StoredAs(AclBinding acl) => new(
        (ResourceType)acl.ResourceType, acl.ResourceName, (sbyte)acl.PatternType, acl.Principal, acl.Host, (sbyte)acl.Operation, (sbyte)acl.Permission);
}
