namespace Barnabas.Metadata.Security;

/// <summary>What an ACL is about, with its number in the protocol.</summary>
internal enum ResourceType : sbyte
{
    Topic = 2,
    Group = 3,
    Cluster = 4,
    TransactionalId = 5,
    DelegationToken = 6,
    User = 7,
}
