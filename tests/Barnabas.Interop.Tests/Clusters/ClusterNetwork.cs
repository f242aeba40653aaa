namespace Barnabas.Interop.Tests.Clusters;

/// <summary>A network for the nodes of a cluster, each of which is a machine of its own there. The router between them drops what the test tells it to.</summary>
internal sealed class ClusterNetwork : IDisposable
{
    private const int BrokersPort = 9094;

    private readonly NetworkNamespace _router;
    private readonly List<NetworkNamespace> _nodes = [];
    private readonly List<PortRelay> _relays = [];
    private readonly List<string> _cuts = [];

    private ClusterNetwork(NetworkNamespace router) => _router = router;

    public static async Task<ClusterNetwork> CreateAsync(int nodes)
    {
        ClusterNetwork network = new(await NetworkNamespace.CreateAsync());
        await network._router.RunAsync("echo 1 > /proc/sys/net/ipv4/ip_forward");
        for (int id = 1; id <= nodes; id++)
        {
            NetworkNamespace node = await NetworkNamespace.CreateAsync();
            network._nodes.Add(node);
            await network._router.RunAsync($"ip link add to-{id} type veth peer name eth0 netns {node.Id}; ip addr add 10.77.{id}.1/24 dev to-{id}; ip link set to-{id} up");
            await node.RunAsync($"ip addr add {Address(id)}/24 dev eth0; ip link set lo up; ip link set eth0 up; ip route add default via 10.77.{id}.1");
        }

        return network;
    }

    public static string Address(int node) => $"10.77.{node}.2";

    public NetworkNamespace this[int node] => _nodes[node - 1];

    /// <summary>
    /// Gives a node one listener for the other brokers, which cuts affect, and one that clients on this machine always reach at <see cref="BrokerProcess.Bootstrap"/>.
    /// </summary>
    public void Attach(BrokerProcess node, int id, bool isBroker = true, bool isController = true)
    {
        List<string> listeners = isController ? [$"CONTROLLER://{Address(id)}:{node.ControllerPort}"] : [];
        if (isBroker)
        {
            listeners.InsertRange(0, [$"PLAINTEXT://{node.Bootstrap}", $"BROKERS://{Address(id)}:{BrokersPort}"]);
            node.Set("inter.broker.listener.name", "BROKERS");
            _relays.Add(new(this[id], node.Port));
        }

        node.Set("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,BROKERS:PLAINTEXT,CONTROLLER:PLAINTEXT");
        node.Set("listeners", string.Join(',', listeners));
        node.Set("advertised.listeners", string.Join(',', listeners));
    }

    /// <summary>Two nodes no longer hear each other, but both hear all the others.</summary>
    public async Task SeparateAsync(int one, int other)
    {
        await CutAsync($"from {Address(one)} to {Address(other)}");
        await CutAsync($"from {Address(other)} to {Address(one)}");
    }

    /// <summary>Nobody hears the node any more.</summary>
    public Task SilenceAsync(int node) => CutAsync($"from {Address(node)}");

    /// <summary>The node hears nobody any more.</summary>
    public Task DeafenAsync(int node) => CutAsync($"to {Address(node)}");

    /// <summary>Everybody hears everybody again.</summary>
    public async Task HealAsync()
    {
        await _router.RunAsync(string.Join("; ", _cuts.Select(static cut => $"ip rule del {cut} blackhole")));
        _cuts.Clear();
    }

    public void Dispose()
    {
        _relays.ForEach(static relay => relay.Dispose());
        _nodes.ForEach(static node => node.Dispose());
        _router.Dispose();
    }

    private Task CutAsync(string what)
    {
        _cuts.Add(what);
        return _router.RunAsync($"ip rule add {what} blackhole");
    }
}
