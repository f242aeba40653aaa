using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Interop.Tests.Clusters;

/// <summary>
/// The processes of a cluster, and the topics that a test has created through them, which must all be there at its end. The ids of the nodes are their places
/// from 1 on, controllers first. Owned by one test.
/// </summary>
internal sealed class Cluster : IAsyncDisposable
{
    private const short CreateVersion = 7;
    private const int TimeoutMs = 5_000;

    /// <summary>An election takes 2 s until the followers miss their leader, and 1 to 2 s more for each attempt; the rest is for a machine with much to do.</summary>
    private static readonly TimeSpan ElectionBound = TimeSpan.FromSeconds(30);

    private readonly List<string> _topics = [];

    private Cluster(BrokerProcess[] controllers, BrokerProcess[] brokers) => (Controllers, Brokers) = (controllers, brokers);

    public BrokerProcess[] Controllers { get; }

    /// <summary>The same as the controllers if all nodes are both.</summary>
    public BrokerProcess[] Brokers { get; }

    /// <summary>Where clients on this machine find the brokers, even those that are cut off from each other.</summary>
    public string Bootstrap => string.Join(',', Brokers.Select(static broker => broker.Bootstrap));

    public IEnumerable<BrokerProcess> Nodes => Controllers.Union(Brokers);

    /// <summary>Starts nodes that are all broker and controller.</summary>
    public static Task<Cluster> StartAsync(params BrokerKind[] kinds) => StartAsync(static _ => { }, kinds);

    /// <inheritdoc cref="StartAsync(BrokerKind[])"/>
    public static Task<Cluster> StartAsync(Action<BrokerProcess> prepare, params BrokerKind[] kinds)
    {
        BrokerProcess[] nodes = [.. kinds.Select(static kind => new BrokerProcess(kind, null, BrokerProcess.ShortSessions))];
        Array.ForEach(nodes, prepare);
        return new Cluster(nodes, nodes).RunAsync(network: null);
    }

    /// <summary>Starts one controller and one broker, and disposes them at its end.</summary>
    public static Task<Cluster> StartAsync(BrokerProcess controller, BrokerProcess broker) => new Cluster([controller], [broker]).RunAsync(network: null);

    /// <summary>Starts three controllers of ours, and brokers that are processes of their own.</summary>
    public static Task<Cluster> StartSeparateAsync(params BrokerKind[] brokers) => new Cluster(
        [.. Enumerable.Range(0, 3).Select(static _ => new BrokerProcess(BrokerKind.Barnabas, null, BrokerProcess.ShortSessions))],
        [.. brokers.Select(static kind => new BrokerProcess(kind, null, BrokerProcess.ShortSessions))]).RunAsync(network: null);

    /// <summary>Starts three controllers, with two other processes as brokers or with themselves, in a network of their own.</summary>
    public static Task<Cluster> StartAsync(ClusterNetwork network, bool areSeparate, params (string Key, string Value)[] settings)
    {
        int ids = 0;
        BrokerProcess[] controllers = [.. Enumerable.Range(0, 3).Select(_ => New())];
        return new Cluster(controllers, areSeparate ? [New(), New()] : controllers).RunAsync(network);

        BrokerProcess New() => new(BrokerKind.Barnabas, null, [.. BrokerProcess.ShortSessions, .. settings]) { Network = network[++ids] };
    }

    private async Task<Cluster> RunAsync(ClusterNetwork? network)
    {
        int id = 0;
        foreach (BrokerProcess node in Nodes)
        {
            Configure(node, ++id, network);
        }

        try
        {
            await Task.WhenAll(Nodes.Select(static node => node.FormatAsync()));
            await Task.WhenAll(Nodes.Select(static node => node.StartAsync()));
            return this;
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }

    /// <summary>The id of the active controller, as the first broker that answers knows it.</summary>
    public async Task<int> LeaderAsync(params BrokerProcess[] except)
    {
        int leader = -1;
        await Poll.UntilAsync("there is an active controller", ElectionBound, async () =>
        {
            foreach (BrokerProcess broker in Brokers.Except(except))
            {
                leader = await AskAsync(broker, async connection =>
                {
                    var quorum = await connection.AskAsync(new DescribeQuorumRequest { Topics = [new() { TopicName = "__cluster_metadata", Partitions = [new()] }] }, 2, bound: TimeSpan.FromMilliseconds(TimeoutMs));
                    return quorum.ErrorCode == ErrorCode.None && quorum.Topics[0].Partitions[0].ErrorCode == ErrorCode.None ? quorum.Topics[0].Partitions[0].LeaderId : -1;
                }, -1);
                if (leader > 0 && !except.Contains(Controllers[leader - 1]))
                {
                    return true;
                }
            }

            return false;
        }, 100);
        return leader;
    }

    public int IdOf(BrokerProcess node) => Array.IndexOf([.. Nodes], node) + 1;

    /// <summary>Takes the active controller away: topics are created through every other broker then, and through its own when it is back.</summary>
    public async Task WithoutLeaderAsync(Func<BrokerProcess, Task> take, Func<BrokerProcess, Task> giveBack)
    {
        BrokerProcess leader = Controllers[await LeaderAsync() - 1];
        await take(leader);
        foreach (BrokerProcess other in Brokers.Where(broker => broker != leader))
        {
            await CreateTopicAsync(other);
        }

        Assert.NotEqual(IdOf(leader), await LeaderAsync(leader));
        await giveBack(leader);
        await CreateTopicAsync(Brokers.Contains(leader) ? leader : Brokers[0]);
    }

    /// <summary>Creates a topic as clients do: again, if the time was over. A first attempt may have been successful then.</summary>
    /// <returns>Its name.</returns>
    public async Task<string> CreateTopicAsync(BrokerProcess through, int partitions = 1, short replicas = 1, string? name = null)
    {
        string topic = name ?? $"topic-{_topics.Count}";
        CreateTopicsRequest request = new() { Topics = [new() { Name = topic, NumPartitions = partitions, ReplicationFactor = replicas }], TimeoutMs = TimeoutMs };
        ErrorCode error = ErrorCode.None;
        string Describe() => $"{topic} is created through {through.Bootstrap}; the last answer was {error}";
        await Poll.UntilAsync(Describe(), ElectionBound, async () =>
        {
            error = await AskAsync(through, async connection => (await connection.AskAsync(request, CreateVersion)).Topics[0].ErrorCode, ErrorCode.NetworkException);
            // The brokers' short sessions can end on a machine with much to do. Until their next heartbeat, there is no broker for a replica.
            Assert.True(
                error is ErrorCode.None or ErrorCode.TopicAlreadyExists or ErrorCode.RequestTimedOut or ErrorCode.NotController or ErrorCode.NetworkException or ErrorCode.InvalidReplicationFactor,
                Describe());
            return error is ErrorCode.None or ErrorCode.TopicAlreadyExists;
        });
        _topics.Add(topic);
        return topic;
    }

    /// <summary>Until every broker knows every topic and every broker, and all say the same of them. No process may have ended by itself.</summary>
    public async Task AgreesAsync()
    {
        Assert.All(Nodes, static node => Assert.True(node.IsAlive, node.Log));
        string[] said = [];
        try
        {
            await Poll.UntilAsync("all brokers say the same", ElectionBound, async () =>
            {
                said = await Task.WhenAll(Brokers.Select(broker => AskAsync(broker, DescribeAsync, "nothing")));
                return said.Distinct().Count() == 1 && said[0] != "nothing" && _topics.TrueForAll(topic => said[0].Contains($"{topic} ", StringComparison.Ordinal)) && said[0].Contains($" {Brokers.Length} brokers", StringComparison.Ordinal);
            }, 100);
        }
        catch (TimeoutException)
        {
            throw new TimeoutException($"Wanted: {Brokers.Length} brokers and {string.Join(", ", _topics)}. Said:\n{string.Join('\n', said)}");
        }
    }

    private static async Task<string> DescribeAsync(WireConnection connection)
    {
        var metadata = await connection.AskAsync(new MetadataRequest { Topics = null }, 12);
        var topics = from topic in metadata.Topics
                     orderby topic.Name
                     let partitions = topic.Partitions.OrderBy(static partition => partition.PartitionIndex)
                     select $"{topic.Name} {topic.TopicId} {string.Join(',', partitions.Select(static partition => $"{partition.LeaderId}/{partition.LeaderEpoch}/{string.Join('-', partition.IsrNodes)}"))}";
        return $"{string.Join("; ", topics)}; {metadata.Brokers.Count} brokers";
    }

    public async ValueTask DisposeAsync()
    {
        foreach (BrokerProcess node in Nodes)
        {
            await node.DisposeAsync();
        }
    }

    private static async Task<T> AskAsync<T>(BrokerProcess broker, Func<WireConnection, Task<T>> ask, T otherwise)
    {
        try
        {
            await using WireConnection connection = await WireConnection.ConnectAsync(broker.NewClient(), broker.Port);
            return await ask(connection);
        }
        catch (Exception e) when (e is IOException or TimeoutException or System.Net.Sockets.SocketException)
        {
            return otherwise;
        }
    }

    private void Configure(BrokerProcess node, int id, ClusterNetwork? network)
    {
        bool isController = Controllers.Contains(node), isBroker = Brokers.Contains(node);
        node.Set("node.id", $"{id}");
        node.Set("process.roles", ByRole("broker", "controller"));
        node.Set("controller.quorum.voters", string.Join(',', Controllers.Select((controller, index) => $"{index + 1}@{HostOf(index + 1)}:{controller.ControllerPort}")));
        if (network is null)
        {
            string listeners = ByRole($"PLAINTEXT://{node.Bootstrap}", $"CONTROLLER://{HostOf(id)}:{node.ControllerPort}");
            node.Set("listeners", listeners);
            node.Set("advertised.listeners", listeners);
        }
        else
        {
            network.Attach(node, id, isBroker, isController);
        }

        string HostOf(int other) => network is null ? "127.0.0.1" : ClusterNetwork.Address(other);

        string ByRole(string broker, string controller) => !isController ? broker : !isBroker ? controller : $"{broker},{controller}";
    }
}
