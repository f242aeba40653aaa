using Barnabas.Client.Errors;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Client.Clusters;

/// <summary>Asks the brokers for the coordinators that the cache lacks. Thread-safe.</summary>
internal sealed class CoordinatorLookup(ClusterClient cluster, BrokerLinks links, CoordinatorCache cache)
{
    /// <inheritdoc cref="ClusterClient.FindCoordinatorAsync"/>
    public async ValueTask<int> FindAsync(CoordinatorType type, string key, CancellationToken cancellation)
    {
        if (cache.Find(type, key, cluster.View) is { } known)
        {
            return known;
        }

        IRequest<FindCoordinatorResponse> Request(short version) => CoordinatorCache.RequestFor(type, key, version);
        Task brokers = cluster.RequireBrokersAsync(cancellation).AsTask();
        var early = await AskBootstrapAsync(brokers, Request, cancellation).ConfigureAwait(false);
        await brokers.ConfigureAwait(false);
        int node;
        using (var answer = early ?? await cluster.AskHedgedAsync(ApiKey.FindCoordinator, Request, cancellation).ConfigureAwait(false))
        {
            node = CoordinatorCache.Read(answer.Response, answer.Version, key);
        }

        if (!cluster.View.Brokers.ContainsKey(node))
        {
            cluster.RequestUpdate();
            throw new KafkaException(ErrorCode.CoordinatorNotAvailable, $"The coordinator of {key} is broker {node}, which the cluster's metadata does not name yet.");
        }

        if (early is not null && cluster.View.Brokers.TryGetValue(node, out BrokerNode? coordinator))
        {
            // Metadata requests need a connection to some broker, and this one may well lead partitions too.
            cluster.BeginConnecting([coordinator]);
        }

        cache.Remember(type, key, node);
        return node;
    }

    /// <inheritdoc cref="ClusterClient.CacheCoordinatorsAsync"/>
    public async Task CacheAsync(CoordinatorType type, IEnumerable<string> keys, CancellationToken cancellation)
    {
        List<string> missing = [.. keys.Where(key => cache.Find(type, key, cluster.View) is null)];
        if (missing.Count < 2)
        {
            return;
        }

        await cluster.RequireBrokersAsync(cancellation).ConfigureAwait(false);
        int broker = cluster.LeastLoaded();
        BrokerVersions versions = await cluster.OrRefreshAsync(() => cluster.VersionsAsync(broker, cancellation).AsTask(), broker).ConfigureAwait(false);
        if (versions.Find(ApiKey.FindCoordinator) is not { Highest: >= CoordinatorCache.FirstVersionOfMany })
        {
            return;
        }

        var response = await cluster.SendAsync(broker, new FindCoordinatorRequest { KeyType = (sbyte)type, CoordinatorKeys = missing }, cancellation).ConfigureAwait(false);
        foreach (var found in response.Coordinators.Where(static found => found.ErrorCode == ErrorCode.None))
        {
            cache.Remember(type, found.Key, found.NodeId);
        }
    }

    /// <summary>Whether the cluster names another coordinator than this broker by now.</summary>
    /// <exception cref="KafkaException">There is no coordinator at the moment, or no broker could be reached.</exception>
    public async Task<bool> HasMovedAsync(CoordinatorType type, string key, int broker)
    {
        using var answer = await cluster
            .AskHedgedAsync(ApiKey.FindCoordinator, version => CoordinatorCache.RequestFor(type, key, version), CancellationToken.None)
            .ConfigureAwait(false);
        return CoordinatorCache.Read(answer.Response, answer.Version, key) != broker;
    }

    /// <summary>
    /// Sends a new client's first lookup of a coordinator on the bootstrap connection, right behind the first metadata request. That saves three round trips.
    /// Returns null if the caller has to ask a broker instead.
    /// </summary>
    private async Task<BrokerAnswer<FindCoordinatorResponse>?> AskBootstrapAsync(
        Task brokers, Func<short, IRequest<FindCoordinatorResponse>> request, CancellationToken cancellation)
    {
        await Task.WhenAny(brokers, links.Bootstrapped).ConfigureAwait(false);
        if (links.TakeBootstrapLink() is not { } link)
        {
            return null;
        }

        try
        {
            return await link.AskAsync(ApiKey.FindCoordinator, request, cancellation).ConfigureAwait(false);
        }
        catch (KafkaException)
        {
            // The metadata request explains better what is wrong with this node, for example that it is a controller.
            return null;
        }
    }
}
