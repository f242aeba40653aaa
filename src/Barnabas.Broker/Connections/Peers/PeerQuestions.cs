using Barnabas.Metadata.Images;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Peers;

/// <summary>Queries other brokers for monitoring and elections, where an incomplete result is better than a late one. Thread-safe.</summary>
internal sealed class PeerQuestions(int nodeId, PeerLinks links, Func<MetadataImage> image, TimeProvider time)
{
    /// <summary>Two such waits fit into the ten seconds that Prometheus allows for a scrape.</summary>
    public static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(3);

    /// <summary>All other registered brokers, running or not.</summary>
    public IEnumerable<int> Others => image().Cluster.Brokers.Keys.Where(id => id != nodeId).Order();

    /// <summary>Returns the result of <paramref name="read"/> for the response, or null if the broker is fenced or does not respond in time.</summary>
    public Task<T?> AskAsync<TResponse, T>(int brokerId, IRequest<TResponse> request, Func<TResponse, T?> read)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
        where T : class => AskAsync(brokerId, request.ApiKey, _ => request, read);

    /// <summary>The same for a request that depends on the version.</summary>
    public async Task<T?> AskAsync<TResponse, T>(int brokerId, ApiKey key, Func<short, IRequest<TResponse>> request, Func<TResponse, T?> read)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
        where T : class
    {
        var cluster = image().Cluster;
        if (cluster.Broker(brokerId) is not { Fenced: false } || links.To(brokerId, cluster) is not { } link)
        {
            return null;
        }

        try
        {
            using var timeout = new CancellationTokenSource(RequestTimeout, time);
            using var answer = await link.AskAsync(key, request, timeout.Token).ConfigureAwait(false);
            return read(answer.Response);
        }
        catch (Exception failure) when (failure is BrokerLinkException or OperationCanceledException or ObjectDisposedException or ProtocolException)
        {
            return null;
        }
    }
}
