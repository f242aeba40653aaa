using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Declaring;

/// <summary>Rights on one resource. The chart's schema has neither hosts, other principals nor tokens.</summary>
internal sealed record DeclaredAcl(
    string? User,
    AclOperation[] Operations,
    string? Topic = null,
    string? Group = null,
    string? TransactionalId = null,
    bool Cluster = false,
    bool Prefixed = false,
    bool Deny = false,
    string? Host = null,
    string? Principal = null,
    string? DelegationToken = null,
    string? TokenOwner = null)
{
    public const string ClusterName = "kafka-cluster";

    /// <exception cref="ToolException">The ACL does not name exactly one user and one resource.</exception>
    public IEnumerable<AclBinding> ToBindings()
    {
        (AclResourceType Type, string? Name)[] resources =
        [
            (AclResourceType.Topic, Topic), (AclResourceType.Group, Group), (AclResourceType.TransactionalId, TransactionalId),
            (AclResourceType.Cluster, Cluster ? ClusterName : null), (AclResourceType.DelegationToken, DelegationToken),
            (AclResourceType.User, TokenOwner),
        ];
        if (Array.FindAll(resources, static one => one.Name is not null) is not [var (type, name)] || (User is null) == (Principal is null))
        {
            throw new ToolException("An ACL needs a user, and exactly one of topic, group, transactionalId and cluster.");
        }

        return Operations.Select(operation => new AclBinding(type, name!, Principal ?? $"User:{User}", operation)
        {
            PatternType = Prefixed ? AclPatternType.Prefixed : AclPatternType.Literal,
            Permission = Deny ? AclPermission.Deny : AclPermission.Allow,
            Host = Host ?? "*",
        });
    }
}
