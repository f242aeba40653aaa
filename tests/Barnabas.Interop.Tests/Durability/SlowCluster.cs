using System.Collections.Concurrent;
using System.Diagnostics;
using Barnabas.Interop.Tests.Clusters;
using Confluent.Kafka;
using AdminClient = Barnabas.Client.Administration.AdminClient;
using AdminOptions = Barnabas.Client.Administration.AdminOptions;
using ConfigAlteration = Barnabas.Client.Administration.Configs.ConfigAlteration;
using ConfigResource = Barnabas.Client.Administration.Configs.ConfigResource;
using OffsetSpec = Barnabas.Client.Administration.Offsets.OffsetSpec;

namespace Barnabas.Interop.Tests.Durability;

/// <summary>Three nodes on equal volumes, a topic with a replica on each, and a producer of librdkafka. Owned by one test.</summary>
internal sealed class SlowCluster : IAsyncDisposable
{
    private static readonly byte[] Value = new byte[100];

    private readonly int _partitions;
    private readonly ITestOutputHelper _output;
    private readonly AdminClient _admin;
    private readonly IProducer<Null, byte[]> _producer;
    private readonly Stopwatch _clock = Stopwatch.StartNew();

    private SlowCluster(int partitions, ITestOutputHelper output, (string Key, string Value)[] settings)
    {
        _partitions = partitions;
        _output = output;
        Nodes = [.. Enumerable.Range(0, 3).Select(_ => new SlowNode([("min.insync.replicas", "2"), .. settings]))];
        BrokerProcess[] processes = [.. Nodes.Select(static node => node.Process)];
        foreach (var (index, process) in processes.Index())
        {
            process.Join(index + 1, processes);
        }

        string bootstrap = string.Join(',', processes.Select(static process => process.Bootstrap));
        _admin = new AdminClient(new AdminOptions { BootstrapServers = bootstrap });
        _producer = new ProducerBuilder<Null, byte[]>(new ProducerConfig { BootstrapServers = bootstrap }).SetLogHandler(static (_, _) => { }).Build();
    }

    public SlowNode[] Nodes { get; }

    /// <summary>The lines of the nodes' logs that call a broker sick.</summary>
    public IEnumerable<string> Verdicts =>
        Nodes.SelectMany(static node => node.Process.Log.Split('\n')).Where(static line => line.Contains(" is sick", StringComparison.Ordinal));

    public static async Task<SlowCluster> StartAsync(int partitions, ITestOutputHelper output, params (string Key, string Value)[] settings)
    {
        var cluster = new SlowCluster(partitions, output, settings);
        try
        {
            await Task.WhenAll(cluster.Nodes.Select(static node => node.Process.FormatAsync()));
            await Task.WhenAll(cluster.Nodes.Select(static node => node.StartAsync()));
            await Poll.UntilAsync(
                "all brokers are there", SlowNode.Patience, async () => (await cluster._admin.DescribeClusterAsync()).Nodes.Length == 3);
            (await cluster._admin.CreateTopicsAsync([new(SlowNode.Topic, partitions, 3)])).EnsureSuccess();
            await Poll.UntilAsync("all logs exist", SlowNode.Patience, () => Array.TrueForAll(
                cluster.Nodes, node => Directory.GetDirectories(node.Process.DataDirectory, $"{SlowNode.Topic}-*").Length == partitions));
            await cluster.AwaitInSyncAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <inheritdoc cref="SlowVolume.Limit"/>
    public void Limit(double latencyMs, int atOnce) => Array.ForEach(Nodes, node => node.Volume.Limit(latencyMs, atOnce));

    public void Note(string text) => _output.WriteLine($"{_clock.Elapsed.TotalSeconds:F1} s: {text}");

    public Task AwaitInSyncAsync() => Poll.UntilAsync(
        "all replicas are in sync",
        SlowNode.Patience,
        async () => (await _admin.DescribeTopicsAsync([SlowNode.Topic])).EnsureSuccess().Values
            .All(static topic => topic.Partitions.All(static partition => partition.InSyncReplicas.Length == 3)),
        everyMilliseconds: 500);

    public async Task ConfigureTopicAsync(params (string Key, string Value)[] settings)
    {
        var changes = new Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>>
        {
            [ConfigResource.Topic(SlowNode.Topic)] = [.. settings.Select(static setting => ConfigAlteration.Set(setting.Key, setting.Value))],
        };
        (await _admin.IncrementalAlterConfigsAsync(changes)).EnsureSuccess();
    }

    /// <summary>Waits until that many partitions have lost their first records.</summary>
    public Task AwaitExpiryAsync(int partitions)
    {
        var starts = Enumerable.Range(0, _partitions)
            .ToDictionary(static index => new Barnabas.Client.TopicPartition(SlowNode.Topic, index), static _ => OffsetSpec.Earliest);
        return Poll.UntilAsync(
            "records have expired",
            SlowNode.Patience,
            async () => (await _admin.ListOffsetsAsync(starts)).EnsureSuccess().Values.Count(static start => start.Offset > 1) >= partitions,
            everyMilliseconds: 1000);
    }

    public Task WriteToEachAsync() => Task.WhenAll(Enumerable.Range(0, _partitions).Select(SendAsync)).WaitAsync(SlowNode.Patience);

    /// <summary>Sends records to the partitions in turn. Returns the seconds that the slowest record has waited.</summary>
    public async Task<double> LongestWaitAsync(int recordsPerSecond, CancellationToken stopping)
    {
        ConcurrentDictionary<int, double> longestBySecond = [];
        List<Task> sends = [];
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        double began = _clock.Elapsed.TotalSeconds;
        while (!stopping.IsCancellationRequested && await timer.WaitForNextTickAsync(CancellationToken.None))
        {
            while (sends.Count < (_clock.Elapsed.TotalSeconds - began) * recordsPerSecond)
            {
                sends.Add(TimeAsync(sends.Count % _partitions));
            }
        }

        await Task.WhenAll(sends).WaitAsync(SlowNode.Patience, CancellationToken.None);
        var waits = longestBySecond.OrderBy(static second => second.Key).Select(static second => $"{second.Key}: {second.Value:F2}");
        _output.WriteLine($"The longest wait in each second: {string.Join(", ", waits)}");
        return longestBySecond.Values.Max();

        async Task TimeAsync(int partition)
        {
            double sent = _clock.Elapsed.TotalSeconds;
            await SendAsync(partition);
            double waited = _clock.Elapsed.TotalSeconds - sent;
            longestBySecond.AddOrUpdate((int)sent, waited, (_, longest) => Math.Max(longest, waited));
        }
    }

    public async ValueTask DisposeAsync()
    {
        _producer.Dispose();
        await _admin.DisposeAsync();
        foreach (SlowNode node in Nodes)
        {
            _output.WriteLine($"---- The node on port {node.Process.Port}\n{node.Process.Log}");
            await node.DisposeAsync();
        }
    }

    private Task SendAsync(int partition) =>
        _producer.ProduceAsync(new TopicPartition(SlowNode.Topic, partition), new Message<Null, byte[]> { Value = Value });
}
