using Barnabas.Broker.Listeners;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.DynamicConfigs;

/// <summary>
/// ListConfigResources: v0, then named ListClientMetricsResources, lists only client metrics subscriptions. v1 (KIP-1142) lists the requested resource types,
/// or all of them by default: every topic and broker, and the groups and subscriptions that have a configuration. Thread-safe.
/// </summary>
internal sealed class ListConfigResourcesHandler(Func<MetadataImage> image) : ApiHandler<ListConfigResourcesRequest, ListConfigResourcesResponse>
{
    private static readonly ConfigResourceType[] Supported =
        [ConfigResourceType.Group, ConfigResourceType.ClientMetrics, ConfigResourceType.BrokerLogger, ConfigResourceType.Broker, ConfigResourceType.Topic];

    private protected override ListConfigResourcesResponse? Authorize(RequestContext context, ListConfigResourcesRequest request) =>
        context.May(Right.DescribeClusterConfigs) ? null : new() { ErrorCode = ErrorCode.ClusterAuthorizationFailed };

    protected override ValueTask<ListConfigResourcesResponse?> AnswerAsync(RequestContext context, ListConfigResourcesRequest request)
    {
        var types = context.ApiVersion == 0 ? [ConfigResourceType.ClientMetrics] : request.ResourceTypes.ConvertAll(static type => (ConfigResourceType)type);
        if (types.Exists(static type => !Supported.Contains(type)))
        {
            return new(new ListConfigResourcesResponse { ErrorCode = ErrorCode.UnsupportedVersion });
        }

        var current = image();
        var view = new ListenerView(current.Cluster, context.Connection.ListenerName);
        var response = new ListConfigResourcesResponse();
        foreach (var type in Supported)
        {
            if (types.Count == 0 || types.Contains(type))
            {
                foreach (string name in NamesOf(type, current, view))
                {
                    response.ConfigResources.Add(new() { ResourceName = name, ResourceType = (sbyte)type });
                }
            }
        }

        return new(response);
    }

    private static IEnumerable<string> NamesOf(ConfigResourceType type, MetadataImage current, ListenerView view) => type switch
    {
        ConfigResourceType.Topic => current.Topics.ByName.Keys.Order(StringComparer.Ordinal),
        ConfigResourceType.Broker or ConfigResourceType.BrokerLogger => view.AliveBrokers.Select(static alive => alive.Broker.Id.ToString()),
        _ => current.Configurations.Resources.Keys.Where(resource => resource.Type == type).Select(static resource => resource.Name).Order(StringComparer.Ordinal),
    };
}
