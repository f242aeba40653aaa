using Barnabas.Broker;
using Barnabas.Operations.Surveys;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Wire;

namespace Barnabas.WebConsole.Sessions;

/// <summary>
/// Queries the broker in this process without a connection, which takes half the time and stays off the threads that serve producers. The caller's identity is
/// lost, so this is used only without login, authorizer and quotas. Thread-safe.
/// </summary>
internal sealed class OwnBroker(Func<KafkaBroker?> node, string listenerName) : IOwnBroker
{
    public bool Answers(ApiKey api) => api is ApiKey.Metadata or ApiKey.DescribeLogDirs or ApiKey.ListOffsets or ApiKey.ListGroups or ApiKey.OffsetFetch
        && node() is { IsStopping: false, Monitor.Configuration: { IsBroker: true } configuration, Image: var image }
        && image.Cluster.Broker(configuration.NodeId) is { Fenced: false }
        && image.ClientQuotas.Entities.IsEmpty
        && string.IsNullOrEmpty(configuration.AuthorizerClassName);

    public async Task<IResponse> AskAsync(IRequest request, short highestVersion, CancellationToken cancellation)
    {
        var response = await node()!.Local.AskAsync(listenerName, request, highestVersion).WaitAsync(cancellation);
        // Get off the broker thread that may have completed the response.
        await Task.Yield();
        return response;
    }
}
