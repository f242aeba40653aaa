using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Security;

namespace Barnabas.Broker.DynamicConfigs;

/// <summary>
/// The permissions on configurations. Topics and groups have their own; those of brokers, loggers and client metrics belong to the cluster. Stateless.
/// </summary>
internal static class ConfigRights
{
    public static ApiError Check(RequestContext context, AclOperation operation, ConfigResource resource) => resource.Type switch
    {
        ConfigResourceType.Topic => context.May(new(operation, ResourceType.Topic), resource.Name) ? ApiError.None : Refusals.OfTopic,
        ConfigResourceType.Group => context.May(new(operation, ResourceType.Group), resource.Name) ? ApiError.None : Refusals.OfGroup,
        _ => context.May(new(operation, ResourceType.Cluster)) ? ApiError.None : Refusals.OfCluster,
    };
}
