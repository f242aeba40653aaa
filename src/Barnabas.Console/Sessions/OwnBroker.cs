using Barnabas.Broker;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Wire;

namespace Barnabas.WebConsole.Sessions;

/// <summary>
/// Asks the broker of this process what it holds, without a connection: in half the time, and not on the threads that serve producers. That leaves out who
/// asks, so it is an option only without sign-in, authorizer and quotas. Thread-safe.
/// </summary>
internal sealed class OwnBroker(Func<KafkaBroker?> node, string listenerName)
{
    public bool Answers(ApiKey api) => api is ApiKey.Metadata or ApiKey.DescribeLogDirs or ApiKey.ListOffsets or ApiKey.ListGroups or ApiKey.OffsetFetch
        && node() is { IsStopping: false, Monitor.Configuration: { IsBroker: true } configuration, Image: var image }
        && image.Cluster.Broker(configuration.NodeId) is { Fenced: false }
        && image.ClientQuotas.Entities.IsEmpty
        && string.IsNullOrEmpty(configuration.AuthorizerClassName);

    public async Task<IResponse> AskAsync(IRequest request, short highestVersion, CancellationToken cancellation)
    {
        var response = await node()!.Local.AskAsync(listenerName, request, highestVersion).WaitAsync(cancellation);
        // Leaves the broker's thread that may have answered.
        await Task.Yield();
        return response;
    }
}
