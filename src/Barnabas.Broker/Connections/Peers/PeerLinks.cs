using System.Collections.Concurrent;
using Barnabas.Broker.Background;
using Barnabas.Client.Clusters;
using Barnabas.Metadata.Images;
using Barnabas.Network.Brokers;

namespace Barnabas.Broker.Peers;

/// <summary>
/// The connections on which the coordinators of this broker talk to other brokers, one per broker and lane. They are opened on first use. Thread-safe.
/// </summary>
internal sealed class PeerLinks(string listenerName, BrokerLinkOptions options, NodeTasks tasks, Random random) : IAsyncDisposable
{
    private readonly ConcurrentDictionary<(int BrokerId, int Lane), BrokerLink> _links = new();
    private readonly Lock _gate = new();
    private bool _isClosed;

    /// <summary>Returns the connection to a broker, or null if the metadata has no address for it or this broker is stopping.</summary>
    public BrokerLink? To(int brokerId, ClusterImage cluster, int lane = 0)
    {
        if (cluster.Broker(brokerId)?.Endpoint(listenerName) is not { } endpoint)
        {
            return null;
        }

        var node = new BrokerNode(brokerId, endpoint.Host, endpoint.Port);
        if (_links.TryGetValue((brokerId, lane), out var known) && known.Node == node)
        {
            return known;
        }

        lock (_gate)
        {
            if (_isClosed)
            {
                return null;
            }

            if (_links.TryGetValue((brokerId, lane), out known) && known.Node == node)
            {
                return known;
            }

            if (known is not null)
            {
                Close(known);
            }

            return _links[(brokerId, lane)] = new(node, options, new Random(random.Next()));
        }
    }

    public async ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            _isClosed = true;
        }

        // Each process hashes a tuple differently, and a simulated run must be the same in every process.
        foreach (var (_, link) in _links.OrderBy(static entry => entry.Key))
        {
            await link.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Callers still waiting on the old address see their connection close, and retry.</summary>
    private void Close(BrokerLink outdated) => tasks.Start("closing the connection to an old address", () => outdated.DisposeAsync().AsTask());
}
