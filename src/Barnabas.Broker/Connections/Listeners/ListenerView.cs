using System.Collections.Immutable;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Listeners;

/// <summary>
/// The cluster as clients of one listener see it: a broker is alive for them if it is unfenced and has that listener. Immutable, created for one request.
/// </summary>
internal readonly struct ListenerView(ClusterImage cluster, string listenerName)
{
    /// <summary>The brokers that the client can reach, each with its endpoint on this listener.</summary>
    public IEnumerable<(BrokerRegistration Broker, Endpoint Endpoint)> AliveBrokers
    {
        get
        {
            foreach (var broker in cluster.Brokers.Values)
            {
                if (!broker.Fenced && broker.Endpoint(listenerName) is { } endpoint)
                {
                    yield return (broker, endpoint);
                }
            }
        }
    }

    public bool IsRegistered(int brokerId) => cluster.Brokers.ContainsKey(brokerId);

    public bool IsAlive(int brokerId) => cluster.Broker(brokerId) is { } broker && IsAlive(broker);

    /// <summary>
    /// The broker that clients should send controller requests to. With KRaft any broker accepts them, so this returns the broker that was asked, if it is alive, to
    /// spread the requests over the cluster like the connections. -1 if no broker is alive.
    /// </summary>
    public int ControllerFor(int nodeId)
    {
        if (cluster.ControllingBroker is { } elected)
        {
            return IsAlive(elected) ? elected : -1;
        }

        if (IsAlive(nodeId))
        {
            return nodeId;
        }

        foreach (var (broker, _) in AliveBrokers)
        {
            return broker.Id;
        }

        return -1;
    }

    /// <summary>The brokers whose replicas this view may describe differently than a view of the other cluster does.</summary>
    public HashSet<int> BrokersThatDifferIn(ClusterImage other)
    {
        HashSet<int> different = [];
        foreach (int id in cluster.Brokers.Keys.Union(other.Brokers.Keys))
        {
            if (cluster.Broker(id) is not { } one
                || other.Broker(id) is not { } another
                || IsAlive(one) != IsAlive(another)
                || !one.Directories.SequenceEqual(another.Directories))
            {
                different.Add(id);
            }
        }

        return different;
    }

    public List<int> AliveAmong(ImmutableArray<int> replicas)
    {
        var alive = new List<int>(replicas.Length);
        foreach (int replica in replicas)
        {
            if (IsAlive(replica))
            {
                alive.Add(replica);
            }
        }

        return alive;
    }

    public List<int> OfflineReplicas(PartitionRegistration partition)
    {
        List<int> offline = [];
        foreach (int replica in partition.Replicas)
        {
            if (cluster.Broker(replica) is not { } broker || !IsAlive(broker) || !broker.IsOnline(partition.DirectoryOf(replica)))
            {
                offline.Add(replica);
            }
        }

        return offline;
    }

    private bool IsAlive(BrokerRegistration broker) => !broker.Fenced && broker.Endpoint(listenerName) is not null;
}
