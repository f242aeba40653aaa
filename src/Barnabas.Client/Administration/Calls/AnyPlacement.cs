using Barnabas.Client.Clusters;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Administration.Calls;

/// <summary>Sends all keys to the least busy broker. Among controllers it chooses the active one, as Kafka does. Thread-safe.</summary>
internal sealed class AnyPlacement<TKey>(ClusterClient cluster) : IPlacement<TKey>
    where TKey : notnull
{
    private readonly ControllerPlacement<TKey> _controller = new(cluster);

    public async Task LocateAsync(IReadOnlyList<TKey> keys, PlacementResult<TKey> result, CancellationToken cancellation)
    {
        if (cluster.AsksControllers)
        {
            await _controller.LocateAsync(keys, result, cancellation).ConfigureAwait(false);
            return;
        }

        await cluster.RequireBrokersAsync(cancellation).ConfigureAwait(false);
        int broker = cluster.LeastLoaded();
        foreach (TKey key in keys)
        {
            result.Set(key, broker);
        }
    }

    public bool IsRetriable(ErrorCode code) => code == ErrorCode.NetworkException || (cluster.AsksControllers && _controller.IsRetriable(code));

    /// <summary>There is nothing to forget about brokers: if this one does not respond, the next attempt goes to another.</summary>
    public void Forget(TKey key, ErrorCode code)
    {
        if (cluster.AsksControllers)
        {
            _controller.Forget(key, code);
        }
    }
}
