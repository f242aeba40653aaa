using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Kubernetes;

/// <summary>Rights on one resource. The chart's schema makes sure that exactly one is named.</summary>
internal sealed record DeclaredAcl(
    string User, AclOperation[] Operations, string? Topic, string? Group, string? TransactionalId, bool Cluster, bool Prefixed, bool Deny)
{
    public IEnumerable<AclBinding> ToBindings()
    {
        var (type, name) = this switch
        {
            { Topic: { } topic } => (AclResourceType.Topic, topic),
            { Group: { } group } => (AclResourceType.Group, group),
            { TransactionalId: { } id } => (AclResourceType.TransactionalId, id),
            { Cluster: true } => (AclResourceType.Cluster, "kafka-cluster"),
            _ => throw new ToolException($"An ACL of {User} needs one of topic, group, transactionalId and cluster."),
        };
        return Operations.Select(operation => new AclBinding(type, name, $"User:{User}", operation)
        {
            PatternType = Prefixed ? AclPatternType.Prefixed : AclPatternType.Literal,
            Permission = Deny ? AclPermission.Deny : AclPermission.Allow,
        });
    }
}
