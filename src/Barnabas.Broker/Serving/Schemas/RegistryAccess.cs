using System.Net;
using Barnabas.Broker.Requests;
using Barnabas.Network.Security;
using Barnabas.Protocol.Apis;
using Barnabas.Schemas.Registry;

namespace Barnabas.Broker.Schemas;

/// <summary>Checks a caller of the registry with the broker's authorizer, which also writes the audit log. Belongs to one call.</summary>
internal sealed class RegistryAccess(RequestContext context) : IRegistryAccess
{
    private const string Name = "SchemaRegistry";

    public object Rights => (context.Connection.PrincipalText, context.Connection.Host, context.Authorizer!.AclsVersion);

    public static IRegistryAccess Of(RegistryContext registry, KafkaPrincipal principal, IPAddress client)
    {
        if (registry.Authorizer is null)
        {
            return FullAccess.Instance;
        }

        var connection = new ClientConnection(Name, new IPEndPoint(client, 0)) { Principal = principal };
        return new RegistryAccess(new RequestContext(ApiKey.DescribeCluster, 0, 0, null, connection, origin: null, registry.Disk)
        {
            Authorizer = registry.Authorizer,
            AuditName = Name,
        });
    }

    public bool Allows(RegistryOperation operation, string topic, bool audit) =>
        context.Authorizer!.Allows(context, Right.DescribeTopic with { Operation = (AclOperation)operation }, topic, isProbe: !audit);

    public bool AllowsOnCluster(RegistryOperation operation) => context.May(Right.DescribeCluster with { Operation = (AclOperation)operation });
}
