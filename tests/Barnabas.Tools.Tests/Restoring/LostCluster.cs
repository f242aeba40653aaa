using System.Text.Json;
using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Network.Serving;
using Barnabas.Testing;
using Barnabas.Testing.Clusters;
using Barnabas.Tools.Tests.Running;
using Microsoft.Extensions.Logging;

namespace Barnabas.Tools.Tests.Restoring;

/// <summary>An embedded cluster with a store in a directory, whose disks a test can destroy and restore.</summary>
internal sealed class LostCluster : IAsyncDisposable
{
    public static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    /// <summary>The backup of a cluster whose operator has not agreed to more.</summary>
    public static readonly (string, string) OnlySegments = ("barnabas.remote.storage.backup.records", "false");

    public static readonly (string, string) NoHistory = ("barnabas.remote.storage.backup.history.ms", "0");

    private readonly TemporaryDirectory _directory = new();
    private readonly LogLines _log = new() { Lowest = LogLevel.Warning };
    private readonly KafkaClusterOptions _options;

    private LostCluster(int brokers, Dictionary<string, string> settings, TestUser[]? users = null)
    {
        Directory.CreateDirectory(Store);
        settings.TryAdd("barnabas.remote.storage.backup.interval.ms", "200");
        _options = new KafkaClusterOptions
        {
            Brokers = brokers,
            Logging = _log,
            Configuration = new Dictionary<string, string>(settings)
            {
                ["barnabas.remote.storage.url"] = new Uri(Store).AbsoluteUri,
                ["remote.log.manager.task.interval.ms"] = "100",
                ["rlmm.config.remote.log.metadata.topic.num.partitions"] = "3",
                ["offsets.retention.minutes"] = "5256000",
                ["log.initial.task.delay.ms"] = "0",
                ["log.retention.check.interval.ms"] = "100",
            },
        };
        _options = users is null ? _options : _options with { SecurityProtocol = SecurityProtocol.SaslPlaintext, Users = [.. users] };
    }

    public KafkaCluster Kafka { get; private set; } = null!;

    public string Store => Path.Combine(_directory.Path, "store");

    public static async Task<LostCluster> StartAsync(int brokers, params (string Key, string Value)[] settings)
    {
        var cluster = new LostCluster(brokers, settings.ToDictionary());
        cluster.Kafka = await KafkaCluster.StartAsync(cluster._options);
        return cluster;
    }

    /// <summary>Starts one broker that checks permissions.</summary>
    public static async Task<LostCluster> StartAsync(TestUser[] users, params (string Key, string Value)[] settings)
    {
        var cluster = new LostCluster(1, settings.ToDictionary(), users);
        cluster.Kafka = await KafkaCluster.StartAsync(cluster._options);
        return cluster;
    }

    /// <summary>Each batch of <see cref="SendAsync"/> fills a segment.</summary>
    public Task CreateTieredAsync(string topic, int partitions = 1) =>
        Kafka.CreateTopicAsync(topic, partitions, ("remote.storage.enable", "true"), ("internal.segment.bytes", "1024"), ("local.retention.bytes", "1"));

    public static async Task SendAsync(KafkaProducer<string, string> producer, TopicPartition to, params IEnumerable<string> keys)
    {
        foreach (string key in keys)
        {
            await producer.SendAsync(new(to.Topic, to.Partition, null, key, new string('.', 700)));
        }
    }

    /// <summary>Returns the offset and the key of each committed record.</summary>
    public Task<List<(long Offset, string Key)>> ReadAsync(TopicPartition partition) =>
        ReadAsync(partition, static record => (record.Offset, record.Key));

    public async Task<List<T>> ReadAsync<T>(TopicPartition partition, Func<ConsumerRecord<string, string>, T> select)
    {
        using var bound = new CancellationTokenSource(Bound);
        var options = new ConsumerOptions { IsolationLevel = IsolationLevel.ReadCommitted, AutoOffsetReset = AutoOffsetReset.Earliest, FetchMaxWaitMs = 20 };
        await using var consumer = Kafka.CreateConsumer<string, string>(options);
        consumer.Assign([partition]);
        long end = await EndAsync(partition);
        List<T> records = [];
        while (await consumer.PositionAsync(partition, bound.Token) < end)
        {
            var polled = await consumer.PollAsync(TimeSpan.FromMilliseconds(50), bound.Token);
            records.AddRange(polled.Select(select));
        }

        return records;
    }

    /// <summary>Accepts the next records of a queue, and returns their sorted keys.</summary>
    public async Task<List<string>> WorkAsync(string group, string topic, int count)
    {
        using var bound = new CancellationTokenSource(Bound);
        await using var consumer = Kafka.CreateShareConsumer<string, string>(group);
        consumer.Subscribe([topic]);
        List<string> keys = [];
        while (keys.Count < count)
        {
            foreach (var delivery in await consumer.PollAsync(Bound, bound.Token))
            {
                keys.Add(delivery.Key);
                delivery.Accept();
            }
        }

        await consumer.CommitAsync(bound.Token);
        return [.. keys.Order(StringComparer.Ordinal)];
    }

    public async Task<long> EndAsync(TopicPartition partition)
    {
        await using var consumer = Kafka.CreateConsumer<string, string>(new ConsumerOptions { IsolationLevel = IsolationLevel.ReadUncommitted });
        return (await consumer.EndOffsetsAsync([partition]))[partition];
    }

    /// <summary>Runs dry runs beside the cluster until one promises what the test waits for.</summary>
    public async Task UntilPromisedAsync(string what, Func<JsonElement, bool> isReached, string flags = "")
    {
        ToolResult? last = null;
        try
        {
            await Poll.UntilAsync(what, Bound, IsPromisedAsync, everyMilliseconds: 100);
        }
        catch (TimeoutException timeout)
        {
            throw new TimeoutException($"{timeout.Message} The last dry run: {last}\nThe cluster's warnings:\n{_log}", timeout);
        }

        async Task<bool> IsPromisedAsync()
        {
            last = await RestoreAsync(1, $"--dry-run --output json {flags}".TrimEnd());
            return last.ExitCode == 0 && isReached(JsonElement.Parse(last.Out)[0]);
        }
    }

    /// <summary>Returns the dry run of a consistent point that was begun after the call.</summary>
    public async Task<JsonElement> NextPointAsync(int count = 1)
    {
        JsonElement promise = default;
        for (int i = 0; i < count; i++)
        {
            long since = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
            await UntilPromisedAsync("a restore point", now =>
            {
                promise = now;
                return now.GetProperty("consistent").GetBoolean() && now.GetProperty("backupTime").GetInt64() > since;
            });
        }

        return promise;
    }

    public async Task<JsonElement> DryRunAsync() => JsonElement.Parse((await RestoreAsync(1, "--dry-run --output json")).Succeeded().Out)[0];

    public async Task LoseDisksAsync()
    {
        await Kafka.KillAsync();
        foreach (KafkaNode node in Kafka.Nodes)
        {
            Directory.Delete(node.DataDirectory, recursive: true);
        }
    }

    public async Task<ToolResult> RestoreAsync(
        int node, string flags, bool isTerminal = false, string moreSettings = "", SkippedWait? wait = null)
    {
        wait ??= new SkippedWait();
        string[] arguments = ["--config", WriteConfiguration(node, moreSettings), .. OurTool.Words(flags)];
        ToolResult result = await OurTool.RunAsync("restore", arguments, isTerminal: isTerminal, time: wait);
        await wait.Step;
        return result;
    }

    public string WriteConfiguration(int node, string moreSettings = "")
    {
        string file = Path.Combine(_directory.Path, $"{node}.properties");
        var properties = NodeProperties.Of(node, _options, 0, Kafka.Node(node).DataDirectory, null);
        File.WriteAllLines(file, properties.Select(static pair => $"{pair.Key}={pair.Value.Replace(@"\", @"\\")}"));
        File.AppendAllText(file, moreSettings);
        return file;
    }

    /// <summary>The nodes race for the claim, as under a tool that runs one command on all machines.</summary>
    public async Task RestoreAllAsync(string clusterId, string moreFlags = "")
    {
        string flags = $"--cluster-id {clusterId} --force {moreFlags}".TrimEnd();
        var results = await Task.WhenAll(Kafka.Nodes.Select(node => Task.Run(() => RestoreAsync(node.Id, flags))));
        Assert.All(results, static result => result.Succeeded());
        foreach (KafkaNode node in Kafka.Nodes)
        {
            node.ClusterId = clusterId;
        }
    }

    public string[] Files(string pattern) =>
        [.. Directory.GetFiles(Store, pattern, SearchOption.AllDirectories).Order(StringComparer.Ordinal)];

    /// <summary>The name and the content of each object.</summary>
    public string[] Objects() =>
    [
        .. from path in Directory.GetFiles(Store, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
           select $"{path} {Convert.ToHexString(File.ReadAllBytes(path))}",
    ];

    public async ValueTask DisposeAsync()
    {
        await Kafka.DisposeAsync();
        _directory.Dispose();
    }
}
