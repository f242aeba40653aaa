using Barnabas.Protocol.Messages;

namespace Barnabas.Differential.Tests.Access;

/// <summary>The protocol's numbers for ACLs.</summary>
internal static class Acls
{
    public const sbyte Any = 1;
    public const sbyte Topic = 2, Group = 3, Cluster = 4, TransactionalId = 5, Token = 6, User = 7;
    public const sbyte Match = 2, Literal = 3, Prefixed = 4;
    public const sbyte All = 2, Read = 3, Write = 4, Describe = 8;
    public const sbyte Deny = 2, Allow = 3;

    public static CreateAclsRequest.AclCreation Of(
        sbyte type, string name, sbyte operation = All, sbyte permission = Allow, sbyte pattern = Literal, string host = "*", string principal = "User:somebody") => new()
        {
            ResourceType = type,
            ResourceName = name,
            ResourcePatternType = pattern,
            Principal = principal,
            Host = host,
            Operation = operation,
            PermissionType = permission,
        };

    /// <summary>One ACL for each resource type, about all of its resources.</summary>
    public static IEnumerable<CreateAclsRequest.AclCreation> OnEverything(sbyte operation = All, sbyte permission = Allow, string host = "*") =>
        from type in (sbyte[])[Topic, Group, Cluster, TransactionalId, Token, User]
        select Of(type, type == Cluster ? "kafka-cluster" : "*", operation, permission, host: host);

    public static DescribeAclsRequest Description(string? name, sbyte pattern = Literal, sbyte type = Any, sbyte operation = Any, string? principal = null) => new()
    {
        ResourceTypeFilter = type,
        ResourceNameFilter = name,
        PatternTypeFilter = pattern,
        PrincipalFilter = principal,
        HostFilter = null,
        Operation = operation,
        PermissionType = Any,
    };

    public static DeleteAclsRequest.DeleteAclsFilter Deletion(string? name, sbyte pattern = Literal, string principal = "User:somebody") => new()
    {
        ResourceTypeFilter = Any,
        ResourceNameFilter = name,
        PatternTypeFilter = pattern,
        PrincipalFilter = principal,
        HostFilter = null,
        Operation = Any,
        PermissionType = Any,
    };
}
