namespace Barnabas.Metadata.Security;

/// <summary>The type of resource that an ACL applies to, numbered as in the protocol.</summary>
internal enum ResourceType : sbyte
{
    Topic = 2,
    Group = 3,
    Cluster = 4,
    TransactionalId = 5,
    DelegationToken = 6,
    User = 7,
}
