using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Metadata.Balancing;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Wire;

namespace Barnabas.Operations.Balancing;

/// <summary>Carries the balancer's requests over a client's connections.</summary>
internal sealed class ClientRequests(ClusterClient cluster, TimeProvider time, CancellationToken cancellation) : IBrokerRequests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    public async Task<T> SendAsync<T>(int broker, ApiKey key, Func<short, IRequest<T>> request)
        where T : class, IResponse, IMessageType<T>, new()
    {
        using var timeout = new CancellationTokenSource(Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            var view = await cluster.RequireBrokersAsync(either.Token).ConfigureAwait(false);
            bool isAny = broker == IBrokerRequests.AnyBroker;
            if (!isAny && !view.Brokers.ContainsKey(broker))
            {
                await cluster.RefreshAsync(either.Token).ConfigureAwait(false);
            }

            var call = isAny ? cluster.AskAnyAsync(key, request, either.Token) : cluster.AskAsync(broker, key, request, either.Token);
            using var answer = await call.ConfigureAwait(false);
            return answer.Response;
        }
        catch (KafkaException failure)
        {
            throw new BalancingException(failure.Message, failure.IsRetriable, failure);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new BalancingException($"There was no response to {key} within {Timeout.TotalSeconds} s.", isRetriable: true);
        }
    }
}
