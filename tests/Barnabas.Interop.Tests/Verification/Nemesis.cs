using Barnabas.Interop.Tests.Clusters;

namespace Barnabas.Interop.Tests.Verification;

/// <summary>Breaks a cluster, and repairs it.</summary>
internal sealed class Nemesis(Cluster cluster, ClusterNetwork network)
{
    /// <summary>Begins a fault at a node, and returns what ends it.</summary>
    public async Task<Func<Task>> StrikeAsync(Fault fault, int id)
    {
        BrokerProcess node = cluster.Brokers[id - 1];
        switch (fault)
        {
            case Fault.Kill:
                await node.KillAsync();
                return node.StartAsync;
            case Fault.KillAll:
                await Task.WhenAll(cluster.Nodes.Select(static each => each.KillAsync()));
                return () => Task.WhenAll(cluster.Nodes.Select(static each => each.StartAsync()));
            case Fault.Pause:
                await node.FreezeAsync();
                return node.WakeAsync;
            case Fault.Separate:
                await network.SeparateAsync(id, (id % cluster.Brokers.Length) + 1);
                return network.HealAsync;
            case Fault.Silence:
                await network.SilenceAsync(id);
                return network.HealAsync;
            default:
                await network.SilenceAsync(id);
                await network.DeafenAsync(id);
                return network.HealAsync;
        }
    }
}
