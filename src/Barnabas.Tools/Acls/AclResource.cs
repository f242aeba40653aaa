using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Tools.Presenting;
using static Barnabas.Client.Administration.AclOperation;

namespace Barnabas.Tools.Acls;

/// <summary>The resources that an ACL applies to, or a filter for them. Immutable.</summary>
internal sealed record AclResource(AclResourceType Type, string Name, AclPatternType Pattern)
{
    public static AclResource Cluster { get; } = new(AclResourceType.Cluster, "kafka-cluster", AclPatternType.Literal);

    /// <summary>Matches all ACLs of the resource.</summary>
    public AclFilter Filter => new() { ResourceType = Type, ResourceName = Name, PatternType = Pattern };

    /// <summary>The operations that brokers check on this type. They would store an ACL for any other, but it would never apply.</summary>
    public AclOperation[] Operations => Type switch
    {
        AclResourceType.Topic => [All, Read, Write, Create, Delete, Alter, Describe, DescribeConfigs, AlterConfigs],
        AclResourceType.Group => [All, Read, Delete, Describe, DescribeConfigs, AlterConfigs],
        AclResourceType.Cluster => [All, Create, Alter, Describe, ClusterAction, DescribeConfigs, AlterConfigs, IdempotentWrite],
        AclResourceType.TransactionalId => [All, Write, Describe, TwoPhaseCommit],
        AclResourceType.User => [All, CreateTokens, DescribeTokens],
        _ => [All, Describe],
    };

    public static AclResource Of(AclBinding acl) => new(acl.ResourceType, acl.ResourceName, acl.PatternType);

    public override string ToString() => $"ResourcePattern(resourceType={JavaConstant.Of(Type)}, name={Name}, patternType={JavaConstant.Of(Pattern)})";
}
