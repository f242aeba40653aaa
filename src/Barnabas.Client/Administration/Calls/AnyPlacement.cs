using Barnabas.Client.Clusters;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Administration.Calls;

/// <summary>Sends all keys to the least busy broker. Among controllers it chooses the active one, as Kafka does. Thread-safe.</summary>
internal sealed class AnyPlacement<TKey>(ClusterClient cluster) : IPlacement<TKey>
    where TKey : notnull
{
    private readonly ControllerPlacement<TKey> _controller = new(cluster);
    private volatile int _chosen = -1;
    private volatile bool _hasRefused;

    public async Task LocateAsync(IReadOnlyList<TKey> keys, PlacementResult<TKey> result, CancellationToken cancellation)
    {
        if (cluster.AsksControllers)
        {
            await _controller.LocateAsync(keys, result, cancellation).ConfigureAwait(false);
            return;
        }

        await cluster.RequireBrokersAsync(cancellation).ConfigureAwait(false);
        int broker = cluster.LeastLoaded(suspect: _hasRefused ? _chosen : null);
        _chosen = broker;
        foreach (TKey key in keys)
        {
            result.Set(key, broker);
        }
    }

    public bool IsRetriable(ErrorCode code) => code == ErrorCode.NetworkException || (cluster.AsksControllers && _controller.IsRetriable(code));

    /// <summary>If a broker does not respond, or cannot reach the controller, the next attempt goes to another broker.</summary>
    public void Forget(TKey key, ErrorCode code)
    {
        _hasRefused = code == ErrorCode.NotController;
        if (cluster.AsksControllers)
        {
            _controller.Forget(key, code);
        }
    }
}
