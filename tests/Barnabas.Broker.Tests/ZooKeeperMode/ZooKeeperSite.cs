using System.Collections.Immutable;
using System.Text;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Clusters;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Disk;
using Barnabas.Threading;
using Barnabas.ZooKeeper.Security;
using Barnabas.ZooKeeper.Serving;
using Barnabas.ZooKeeper.Sessions;
using Barnabas.ZooKeeper.Wire;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.ZooKeeperMode;

/// <summary>Our ZooKeeper server and any number of nodes in the test's process, and a ZooKeeper client that plays the operator's tools.</summary>
internal sealed class ZooKeeperSite : IAsyncDisposable
{
    private readonly Dictionary<string, KafkaBroker> _nodes = [];

    public string Root { get; } = Directory.CreateTempSubdirectory("barnabas-zookeeper-").FullName;

    public ZooKeeperServer Server { get; private set; } = null!;

    public ZooKeeperClient Tool { get; private set; } = null!;

    public Dictionary<string, string> SystemProperties { get; } = [];

    /// <summary>The disk of the nodes that start from now on.</summary>
    public IDisk Disk { get; set; } = FileDisk.Instance;

    /// <summary>The dialer of the nodes that start from now on; null for sockets.</summary>
    public IBrokerDialer? Dialer { get; set; }

    public ILoggerFactory Logging { get; set; } = NullLoggerFactory.Instance;

    public KafkaBroker this[int id] => _nodes[$"{id}"];

    /// <summary>The settings of every node, unless its own say otherwise.</summary>
    private string[] CommonSettings { get; init; } = [];

    public static async Task<ZooKeeperSite> StartAsync(int brokers = 0, string[]? settings = null)
    {
        var site = new ZooKeeperSite { CommonSettings = settings ?? [] };
        var security = new ServerSecurity { Passwords = new Dictionary<string, string> { ["kafka"] = "secret" } };
        site.Server = await ZooKeeperServer.StartAsync(new(site.DirectoryOf("zookeeper")) { Serving = new() { Security = security, TickMs = 100, MaxSessionTimeoutMs = 60_000 } });
        site.Tool = new(new(ConnectString.Parse($"{site.Server.Address}/kafka")) { Threads = Threads.System, SessionTimeout = TimeSpan.FromMinutes(1) });
        for (int id = 1; id <= brokers; id++)
        {
            await site.StartBrokerAsync(id);
        }

        return site;
    }

    public static AdminClient AdminOf(KafkaBroker broker) => new(new() { BootstrapServers = $"127.0.0.1:{broker.Listeners[0].Port}" });

    public static Task UntilAsync(Func<bool> reached) => Wait.UntilAsync(() => Task.FromResult(reached()));

    public static async Task<TResponse> CallAsync<TResponse>(KafkaBroker broker, IRequest<TResponse> request, short version)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
    {
        await using var connection = await KafkaConnection.ConnectAsync("127.0.0.1", broker.Listeners[0].Port, new(), TimeProvider.System);
        return await EmbeddedBroker.CallAsync(connection, request, version);
    }

    public string DirectoryOf(string name) => Path.Combine(Root, name);

    public Task<KafkaBroker> StartBrokerAsync(int id, params string[] settings) => StartNodeAsync($"{id}", [$"broker.id={id}", .. settings]);

    /// <summary>Starts a node in the directory of that name, after stopping the one that runs there. A setting without a value is left out.</summary>
    public async Task<KafkaBroker> StartNodeAsync(string name, params string[] settings)
    {
        await (_nodes.GetValueOrDefault(name)?.StopAsync() ?? Task.CompletedTask);
        string[] all = [$"zookeeper.connect={Server.Address}/kafka", "listeners=PLAINTEXT://127.0.0.1:0", $"log.dirs={DirectoryOf(name)}", "log.retention.ms=-1", .. CommonSettings, .. settings];
        var properties = all.Select(static line => line.Split('=', 2)).GroupBy(static pair => pair[0], static pair => pair[1])
            .Where(static values => values.Last().Length > 0).ToDictionary(static values => values.Key, static values => values.Last());
        return _nodes[name] = await CheckedStart.StartAsync(
            new() { Configuration = BrokerConfiguration.Parse(properties), SystemProperties = SystemProperties, Disk = Disk, Dialer = Dialer, Logging = Logging });
    }

    public async Task CreateTopicAsync(string name, params ImmutableArray<int> replicas)
    {
        await using var admin = AdminOf(this[replicas[0]]);
        (await admin.CreateTopicsAsync([new NewTopic(name) { Assignments = [replicas] }])).EnsureSuccess();
    }

    /// <summary>Writes a record to partition 0 when this broker leads it, and returns its offset.</summary>
    public Task<long> ProduceAsync(int id, string topic) => ProduceAsync(this[id], topic);

    public static async Task<long> ProduceAsync(KafkaBroker broker, string topic)
    {
        ProduceResponse.PartitionProduceResponse written = new();
        await Wait.UntilAsync(async () =>
            (written = (await CallAsync(broker, EmbeddedBroker.ProduceRequestOf(topic, 0, "x"), 9)).Responses[0].PartitionResponses[0]).ErrorCode == ErrorCode.None);
        return written.BaseOffset;
    }

    public async Task<string?> GetAsync(string path) => await Tool.SendAsync(Operation.GetData(path)) is { IsOk: true } reply ? Encoding.UTF8.GetString(reply.Data ?? []) : null;

    public async Task SetAsync(string path, string text)
    {
        byte[] data = Encoding.UTF8.GetBytes(text);
        Assert.True((await Tool.SendAsync(await GetAsync(path) is null ? Operation.Create(path, data) : Operation.SetData(path, data))).IsOk);
    }

    public async Task DeleteAllAsync(string path)
    {
        foreach (string child in (await Tool.SendAsync(Operation.GetChildren(path))).Children)
        {
            await DeleteAllAsync($"{path}/{child}");
        }

        Assert.True((await Tool.SendAsync(Operation.Delete(path))).IsOk);
    }

    public Task UntilGoneAsync(string path) => Wait.UntilAsync(async () => await GetAsync(path) is null);

    public async Task ExpireAsync(int id) => await Server.ExpireAsync((await Tool.SendAsync(Operation.Exists($"/brokers/ids/{id}"))).Stat.EphemeralOwner);

    public async ValueTask DisposeAsync()
    {
        foreach (KafkaBroker node in _nodes.Values)
        {
            await node.KillAsync();
        }

        await Tool.DisposeAsync();
        await Server.DisposeAsync();
        Directory.Delete(Root, recursive: true);
    }
}
