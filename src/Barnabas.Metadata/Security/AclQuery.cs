using System.Collections.Immutable;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Security;

/// <summary>
/// Checks whether the ACLs grant a permission to a principal on a host, by the rules of Kafka's StandardAuthorizer: any DENY that matches wins, however
/// specific an ALLOW is. Immutable.
/// </summary>
/// <remarks>
/// Ranges count only with <c>MatchesRanges</c>, which follows metadata.version. Older clusters may hold ACLs with ranges that never matched anything, and
/// a new executable alone must not bring those into effect.
/// </remarks>
internal readonly record struct AclQuery(string Principal, string Host, ResourceType Type, sbyte Operation, bool MatchesRanges)
{
    /// <summary>Evaluates access to one resource. Does not allocate.</summary>
    public AclVerdict On(AclIndex acls, string name) => On(acls.Of(Type), name, isPrefix: false);

    /// <summary>Whether an ACL allows writing to topics that no DENY covers entirely.</summary>
    public static bool WritesSomeTopic(AclIndex acls, string principal, string host, bool matchesRanges)
    {
        var query = new AclQuery(principal, host, ResourceType.Topic, Acl.Write, matchesRanges);
        return acls.TopicWritesOf(principal).Concat(acls.TopicWritesOf(Acl.Everybody))
            .Any(acl => query.On(acls.Of(ResourceType.Topic), acl.ResourceName, acl.PatternType == Acl.Prefixed).Rule?.PermissionType == Acl.Allow);
    }

    private AclVerdict On(AclTree tree, string name, bool isPrefix)
    {
        AclVerdict verdict = Weigh(default, tree.Find(Acl.Wildcard, Acl.Literal));
        for (AclTree? node = tree; node is not null; node = node.Towards(name))
        {
            verdict = Weigh(verdict, node.Prefixed);
            if (node.Name.Length == name.Length && !isPrefix)
            {
                verdict = Weigh(verdict, node.Literal);
            }
        }

        return verdict;
    }

    private AclVerdict Weigh(AclVerdict before, PatternAcls acls) =>
        acls.IsEmpty ? before : new(Strongest(Strongest(before.Rule, acls.Of(Acl.Everybody)), acls.Of(Principal)), HasAcls: true);

    private AccessControlEntryRecord? Strongest(AccessControlEntryRecord? strongest, ImmutableArray<AccessControlEntryRecord> acls)
    {
        foreach (var acl in acls)
        {
            if (strongest?.PermissionType != Acl.Deny && Covers(acl) && MatchesHost(acl.Host))
            {
                strongest = acl;
            }
        }

        return strongest;
    }

    private bool MatchesHost(string pattern) =>
        pattern == Acl.Wildcard || pattern == Host || (MatchesRanges && AddressRange.Parse(pattern) is { } range && range.Contains(Host));

    /// <summary>Permission to use or change a resource implies permission to describe it. A DENY implies nothing.</summary>
    private bool Covers(AccessControlEntryRecord acl) =>
        acl.Operation == Acl.AllOperations
        || acl.Operation == Operation
        || (acl.PermissionType == Acl.Allow && (Operation, acl.Operation)
            is (Acl.Describe, Acl.Read or Acl.Write or Acl.Delete or Acl.Alter)
            or (Acl.DescribeConfigs, Acl.AlterConfigs));
}
