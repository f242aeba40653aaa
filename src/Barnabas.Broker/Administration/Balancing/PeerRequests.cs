using Barnabas.Broker.Background;
using Barnabas.Broker.Peers;
using Barnabas.Metadata.Balancing;
using Barnabas.Metadata.Images;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Balancing;

/// <summary>Carries the balancer's requests over the inter-broker listener, also to this broker. Thread-safe.</summary>
internal sealed class PeerRequests(int nodeId, PeerLinks links, Func<MetadataImage> image, NodeTasks tasks) : IBrokerRequests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    public async Task<T> SendAsync<T>(int broker, ApiKey key, Func<short, IRequest<T>> request)
        where T : class, IResponse, IMessageType<T>, new()
    {
        int id = broker == IBrokerRequests.AnyBroker ? nodeId : broker;
        BrokerLink link = links.To(id, image().Cluster) ?? throw new BalancingException($"Broker {id} has no address.", isRetriable: true);
        using var timeout = new CancellationTokenSource(Timeout, tasks.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, tasks.Stopping);
        try
        {
            using var answer = await link.AskAsync(key, request, either.Token).ConfigureAwait(false);

            // Planning must not run on a thread that serves connections.
            await tasks.Threads.Yield().ConfigureAwait(false);
            return answer.Response;
        }
        catch (Exception failure) when (failure is BrokerLinkException or OperationCanceledException or ObjectDisposedException)
        {
            tasks.Stopping.ThrowIfCancellationRequested();
            bool isRetriable = failure is not BrokerLinkException { Code: ErrorCode.UnsupportedVersion };
            throw new BalancingException($"{key} to broker {id} has failed: {failure.Message}", isRetriable, failure);
        }
    }
}
