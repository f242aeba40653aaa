using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Interop.Tests.Brokers;
using Barnabas.Interop.Tests.Loads;
using Barnabas.Interop.Tests.Processes;

namespace Barnabas.Interop.Tests.Clusters;

/// <summary>Three nodes with a replica of every partition each, of which a test takes one at a time away, under the load of librdkafka and of our own client.</summary>
internal sealed class LoadedCluster : IAsyncDisposable
{
    private const int Partitions = 6;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);

    private static readonly (string Key, string Value)[] Settings =
    [
        .. Storm.IsOn ? [] : BrokerProcess.ShortSessions, ("default.replication.factor", "3"), ("offsets.topic.replication.factor", "3"), ("offsets.topic.num.partitions", "3"),
        ("min.insync.replicas", "2"),
    ];

    private readonly AdminClient _admin;
    private readonly string _bootstrap;
    private readonly List<Load> _loads = [];

    private LoadedCluster(BrokerKind[] kinds, ClusterNetwork? network)
    {
        Nodes = [.. kinds.Select((kind, index) => new BrokerProcess(kind, null, Settings) { Network = network?[index + 1] })];
        for (int id = 1; id <= Nodes.Length; id++)
        {
            Nodes[id - 1].Join(id, Nodes);
            network?.Attach(Nodes[id - 1], id);
        }

        _bootstrap = string.Join(',', Nodes.Select(static node => node.Bootstrap));
        _admin = new(new AdminOptions { BootstrapServers = _bootstrap });
    }

    public BrokerProcess[] Nodes { get; }

    /// <summary>How many records all producers together have been told are written.</summary>
    public long Acknowledged => _loads.Sum(static load => load.Acknowledged);

    public static async Task<LoadedCluster> StartAsync(BrokerKind[] kinds, ClusterNetwork? network = null)
    {
        LoadedCluster cluster = new(kinds, network);
        try
        {
            await cluster.StartAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts a node, and waits until every replica of it is in sync: without that, the death of the next node would stop the producers.</summary>
    public async Task ReturnAsync(BrokerProcess node)
    {
        await node.StartAsync();
        await AwaitInSyncAsync();
    }

    public Task AwaitInSyncAsync() => Poll.UntilAsync("all replicas are in sync", Patience, async () =>
    {
        IEnumerable<string> topics = (await _admin.ListTopicsAsync(new() { ListInternal = true })).Select(static topic => topic.Name);
        return (await _admin.DescribeTopicsAsync(topics)).EnsureSuccess().Values
            .All(topic => topic.Partitions.All(partition => partition.InSyncReplicas.Length == Nodes.Length));
    });

    /// <summary>Gives each node its partitions back, so that it has some to lose.</summary>
    public Task BalanceAsync() => _admin.ElectLeadersAsync(ElectionType.Preferred, null);

    /// <summary>Kills a node. Meanwhile new members take over the groups, so their offsets are asked for.</summary>
    public async Task<Pauses> KillAsync(BrokerProcess node)
    {
        await node.KillAsync();
        foreach (Load load in _loads)
        {
            load.RenewMembers();
        }

        return await GoOnAsync();
    }

    /// <summary>Until all clients have written and read records that are newer than this call.</summary>
    /// <returns>How long the producers took.</returns>
    public async Task<Pauses> GoOnAsync(bool withGroups = true)
    {
        TimeSpan[] pauses = await Task.WhenAll(_loads.Select(load => load.GoOnAsync(withGroups)));
        return new(pauses[0], pauses[1]);
    }

    /// <summary>For what must not even lead to errors after which a client tries again by itself.</summary>
    public async Task WithoutAnyErrorAsync(Func<Task> happens)
    {
        await GoOnAsync();
        _loads.ForEach(static load => load.Failures.ForgetRepeated());
        await happens();
        await GoOnAsync();
        Assert.All(_loads, static load => load.Failures.AssertNoneRepeated());
    }

    /// <summary>Ends the clients. Everything must have been read, and no client may have had an error.</summary>
    public async Task FinishAsync()
    {
        Assert.All(Nodes, static node => Assert.True(node.IsAlive));
        await Task.WhenAll(_loads.Select(static load => load.FinishAsync()));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (Load load in _loads)
        {
            await load.DisposeAsync();
        }

        await _admin.DisposeAsync();
        foreach (BrokerProcess node in Nodes)
        {
            await node.DisposeAsync();
        }
    }

    private async Task StartAsync()
    {
        await Task.WhenAll(Nodes.Select(static node => node.FormatAsync()));
        await Task.WhenAll(Nodes.Select(static node => node.StartAsync()));
        (await _admin.CreateTopicsAsync([new("ours", Partitions, 3), new("theirs", Partitions, 3)])).EnsureSuccess();
        SentRecords ours = new(Partitions), theirs = new(Partitions);
        _loads.Add(new(new BarnabasClient(_bootstrap, "ours", ours), ours, "Classic", "Consumer"));
        _loads.Add(new(new LibrdkafkaClient(_bootstrap, "theirs", theirs), theirs, "librdkafka"));
        await GoOnAsync();
        await AwaitInSyncAsync();
    }
}
