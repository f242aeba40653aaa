using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Interop.Tests.Loads;
using Barnabas.Protocol.Errors;

namespace Barnabas.Interop.Tests.Clusters;

/// <summary>Three nodes with a replica of every partition each, of which a test takes one at a time away, under the load of librdkafka and of our own client.</summary>
internal sealed class LoadedCluster : IAsyncDisposable
{
    public const int Partitions = 6;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);

    private static readonly (string Key, string Value)[] Settings =
    [
        .. Storm.IsOn ? [] : BrokerProcess.ShortSessions, ("default.replication.factor", "3"), ("offsets.topic.replication.factor", "3"), ("offsets.topic.num.partitions", "3"),
        ("min.insync.replicas", "2"),
    ];

    private readonly string _bootstrap;
    private readonly bool _isHeavy;
    private readonly List<Load> _loads = [];

    /// <summary>Gets the nodes' logs if the test does not finish.</summary>
    private ITestOutputHelper? _output = TestContext.Current.TestOutputHelper;

    private LoadedCluster(BrokerKind[] kinds, ClusterNetwork? network, bool isHeavy)
    {
        _isHeavy = isHeavy;
        Nodes = [.. kinds.Select((kind, index) => new BrokerProcess(kind, null, Settings) { Network = network?[index + 1] })];
        for (int id = 1; id <= Nodes.Length; id++)
        {
            Nodes[id - 1].Join(id, Nodes);
            network?.Attach(Nodes[id - 1], id);
        }

        _bootstrap = string.Join(',', Nodes.Select(static node => node.Bootstrap));
        Admin = new(new AdminOptions { BootstrapServers = _bootstrap });
    }

    public BrokerProcess[] Nodes { get; }

    public AdminClient Admin { get; }

    /// <summary>How many records all producers together have been told are written.</summary>
    public long Acknowledged => _loads.Sum(static load => load.Acknowledged);

    /// <summary>In a storm the load is heavy: it takes all the CPU that there is.</summary>
    public static Task<LoadedCluster> StartAsync(BrokerKind[] kinds, ClusterNetwork? network = null) => new LoadedCluster(kinds, network, isHeavy: Storm.IsOn).StartAsync(
        static async nodes =>
        {
            await Task.WhenAll(nodes.Select(static node => node.FormatAsync()));
            await Task.WhenAll(nodes.Select(static node => node.StartAsync()));
        },
        "Classic",
        "Consumer");

    /// <param name="ours">How many of the brokers are ours. The others are Apache Kafka 3.9, and come last.</param>
    /// <param name="enroll">Configures the broker of an id. The first starts before the others.</param>
    public static Task<LoadedCluster> StartOnZooKeeperAsync(int ours, Action<BrokerProcess, int> enroll) =>
        new LoadedCluster([.. Enumerable.Range(0, 3).Select(node => node < ours ? BrokerKind.Barnabas : BrokerKind.Apache39)], null, isHeavy: false).StartAsync(
            async nodes =>
            {
                Array.ForEach(nodes, node => enroll(node, Array.IndexOf(nodes, node) + 1));
                await nodes[0].StartAsync();
                await Task.WhenAll(nodes[1..].Select(static node => node.StartAsync()));
            },
            "Auto");

    /// <summary>Starts a node, and waits until every replica of it is in sync: without that, the death of the next node would stop the producers.</summary>
    public async Task ReturnAsync(BrokerProcess node)
    {
        await node.StartAsync();
        await AwaitInSyncAsync();
    }

    public Task AwaitInSyncAsync() => Poll.UntilAsync("all replicas are in sync", Patience, async () =>
    {
        IEnumerable<string> topics = (await Admin.ListTopicsAsync(new() { ListInternal = true })).Select(static topic => topic.Name);
        return (await Admin.DescribeTopicsAsync(topics)).EnsureSuccess().Values
            .All(topic => topic.Partitions.All(partition => partition.InSyncReplicas.Length == Nodes.Length));
    });

    /// <summary>Gives each node its partitions back, so that it has some to lose.</summary>
    public Task BalanceAsync() => Admin.ElectLeadersAsync(ElectionType.Preferred, null);

    /// <summary>Kills a node. Meanwhile new members take over the groups, so their offsets are asked for.</summary>
    /// <param name="node">The node.</param>
    /// <param name="noticed">Waits until the cluster knows, if that takes so long that a member would give up leaving its group.</param>
    public async Task<Pauses> KillAsync(BrokerProcess node, Func<Task>? noticed = null)
    {
        await node.KillAsync();
        await (noticed?.Invoke() ?? Task.CompletedTask);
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
        _output = null;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (Load load in _loads)
        {
            await load.DisposeAsync();
        }

        await Admin.DisposeAsync();
        foreach (BrokerProcess node in Nodes)
        {
            _output?.WriteLine($"---- {node.Kind} on port {node.Port}\n{node.Log}");
            await node.DisposeAsync();
        }
    }

    private async Task<LoadedCluster> StartAsync(Func<BrokerProcess[], Task> startNodes, params string[] groups)
    {
        try
        {
            await startNodes(Nodes);
            await StartLoadAsync(groups);
            return this;
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }

    private async Task StartLoadAsync(string[] groups)
    {
        await Poll.UntilAsync("all brokers are there", Patience, async () => (await Admin.DescribeClusterAsync()).Nodes.Length == Nodes.Length);
        var created = await Admin.CreateTopicsAsync([new("ours", Partitions, 3), new("theirs", Partitions, 3)]);
        // The request is sent again if the controller changes meanwhile.
        Assert.DoesNotContain(created.Failures, static failure => failure.Value.Code != ErrorCode.TopicAlreadyExists);
        SentRecords ours = new(Partitions), theirs = new(Partitions);
        _loads.Add(new(new BarnabasClient(_bootstrap, "ours", ours), ours, _isHeavy, groups));
        bool hasApache = Nodes.Any(static node => node.Kind != BrokerKind.Barnabas);
        _loads.Add(new(new LibrdkafkaClient(_bootstrap, "theirs", theirs, hasApache), theirs, _isHeavy, "librdkafka"));
        await GoOnAsync();
        await AwaitInSyncAsync();
    }
}
