using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Producing;
using Barnabas.Interop.Tests.Clusters;
using Barnabas.Protocol.Errors;

namespace Barnabas.Interop.Tests.Transactions;

/// <summary>Nodes that replicate everything to each other, and the applications that run on them, all of which a test kills. Owned by one test.</summary>
internal sealed class CrashingCluster : IAsyncDisposable
{
    public const int Partitions = 3;

    private readonly BrokerProcess[] _nodes;
    private readonly List<ClientProcess> _clients = [];
    private readonly ITestOutputHelper _output;

    public CrashingCluster(int nodes, ITestOutputHelper output, BrokerKind kind = BrokerKind.Barnabas, params (string, string)[] more)
    {
        string all = $"{nodes}", most = $"{(nodes / 2) + 1}";
        (string, string)[] settings =
        [
            .. BrokerProcess.ShortSessions, ("default.replication.factor", all), ("min.insync.replicas", most), ("offsets.topic.replication.factor", all), ("offsets.topic.num.partitions", "3"),
            ("transaction.state.log.replication.factor", all), ("transaction.state.log.num.partitions", "3"), ("transaction.state.log.min.isr", most),
            .. more,
        ];
        _output = output;
        _nodes = [.. Enumerable.Range(0, nodes).Select(_ => new BrokerProcess(kind, null, settings))];
        Bootstrap = string.Join(',', _nodes.Select(static node => node.Bootstrap));
        Admin = new(new() { BootstrapServers = Bootstrap });
    }

    public static TimeSpan Patience { get; } = TimeSpan.FromSeconds(180);

    public string Bootstrap { get; }

    public AdminClient Admin { get; private set; }

    public IReadOnlyList<BrokerProcess> Nodes => _nodes;

    /// <summary>Checks that a topic is an exact copy of one that <see cref="WriteAsync"/> has filled with numbers.</summary>
    public static async Task AssertCopyAsync(CommittedReader copy, int records) => Assert.Equal(
        from number in Enumerable.Range(0, records) orderby number % Partitions select (number % Partitions, $"{number}"),
        (await copy.FinishAsync()).Select(static record => (record.Partition, record.Value)));

    public async Task StartAsync(params string[] topics)
    {
        for (int i = 0; i < _nodes.Length; i++)
        {
            _nodes[i].Join(i + 1, _nodes);
        }

        await Task.WhenAll(_nodes.Select(static node => node.FormatAsync()));
        await Task.WhenAll(_nodes.Select(static node => node.StartAsync()));
        await CreateTopicsAsync(Partitions, topics);
    }

    public async Task SetRuleAsync(string name, string terms)
    {
        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> rule = new()
        {
            [ConfigResource.AllBrokers] = [ConfigAlteration.Set($"barnabas.topic.rule.{name}", terms)],
        };
        (await Admin.IncrementalAlterConfigsAsync(rule)).EnsureSuccess();
    }

    /// <summary>Starts nodes that were restored. Their cluster has a new id, so it needs new clients.</summary>
    public async Task StartRestoredAsync()
    {
        await Admin.DisposeAsync();
        Admin = new AdminClient(new AdminOptions { BootstrapServers = Bootstrap });
        await Task.WhenAll(_nodes.Select(static node => node.StartAsync()));
    }

    /// <summary>A topic may exist already, because the request is sent again if the controller changes meanwhile.</summary>
    public async Task CreateTopicsAsync(int partitions, params string[] topics)
    {
        var created = await Admin.CreateTopicsAsync(topics.Select(topic => new NewTopic(topic, partitions, (short)_nodes.Length)));
        Assert.DoesNotContain(created.Failures, static failure => failure.Value.Code != ErrorCode.TopicAlreadyExists);
    }

    /// <summary>Adds an application, which runs whenever the test waits.</summary>
    public void Add(ClientProcess client) => _clients.Add(client);

    /// <summary>Writes numbers, or a text for each, to the partitions in turn.</summary>
    public async Task WriteAsync(string topic, int first, int count, Func<int, string>? text = null)
    {
        await using var producer = new KafkaProducer<string?, string>(new ProducerOptions { BootstrapServers = Bootstrap });
        await Task.WhenAll(Enumerable.Range(first, count).Select(i => producer.SendAsync(new(topic, i % Partitions, null, null, text?.Invoke(i) ?? $"{i}"))));
    }

    public Task UntilReadAsync(int records, params CommittedReader[] readers) =>
        UntilAsync($"{records} records are committed", () => Task.FromResult(readers.All(reader => reader.Count >= records)));

    public async Task UntilAsync(string what, Func<Task<bool>> reached)
    {
        try
        {
            await Poll.UntilAsync(what, Patience, () =>
            {
                _clients.ForEach(static client => client.KeepRunning());
                return reached();
            });
        }
        catch (TimeoutException)
        {
            Array.ForEach(_nodes, node => _output.WriteLine(node.Log));
            throw;
        }
    }

    /// <summary>Kills a node and starts it again. If there are others, they must get the work done without it.</summary>
    public async Task CrashAsync(int id, Func<Task> work)
    {
        await _nodes[id - 1].KillAsync();
        if (_nodes.Length > 1)
        {
            await work();
        }

        await _nodes[id - 1].StartAsync();
    }

    /// <summary>Kills a node, and starts a broker of this kind on its directory.</summary>
    public async Task ReplaceAsync(int id, BrokerKind kind)
    {
        await _nodes[id - 1].KillAsync();
        if (kind != BrokerKind.Barnabas)
        {
            await _nodes[id - 1].ReplayJournalAsync();
        }

        _nodes[id - 1].Kind = kind;
        await _nodes[id - 1].StartAsync();
    }

    public Task KillClientsAsync() => Task.WhenAll(_clients.Select(static client => client.KillAsync()));

    /// <summary>Kills the applications, and aborts what they leave open.</summary>
    public async Task EndClientsAsync()
    {
        await KillClientsAsync();
        (await Admin.FenceProducersAsync((await Admin.ListTransactionsAsync()).Select(static listed => listed.TransactionalId))).EnsureSuccess();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (ClientProcess client in _clients)
        {
            await client.DisposeAsync();
            _output.WriteLine($"An application was started {client.Starts} times:\n{client.Log}");
        }

        await Admin.DisposeAsync();
        foreach (BrokerProcess node in _nodes)
        {
            await node.DisposeAsync();
        }
    }
}
