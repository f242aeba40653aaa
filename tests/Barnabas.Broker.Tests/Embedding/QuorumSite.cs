using System.Collections.Concurrent;
using System.Collections.Immutable;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Client.Administration.Topics;
using Barnabas.Metadata.Images;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Errors;
using Barnabas.Testing.Clusters;
using Barnabas.Testing.Disks;

namespace Barnabas.Broker.Tests.Embedding;

/// <summary>A dedicated controller and any number of brokers in the test's process. Each is on a host of its own, which the test can cut off.</summary>
internal sealed class QuorumSite : IAsyncDisposable
{
    public const string DataDirectory = "/data";
    public const string MetadataDirectory = "/metadata";

    private readonly ConcurrentStack<KafkaBroker> _nodes = new();

    public MemoryNetwork Network { get; } = new(TimeProvider.System);

    public KafkaBroker Controller { get; private set; } = null!;

    /// <summary>Apache Kafka's values for the controller, so that a test can write to the last of three replicas.</summary>
    private string[] ReplicaSettings { get; init; } = ["default.replication.factor=1", "min.insync.replicas=1"];

    /// <summary>Starts a site in which nobody has set the replication factor or <c>min.insync.replicas</c>.</summary>
    public static async Task<QuorumSite> StartWithDefaultReplicasAsync()
    {
        var site = new QuorumSite { ReplicaSettings = [] };
        await site.StartControllerAgainAsync(adjust: null);
        return site;
    }

    public static async Task<QuorumSite> StartAsync(Func<BrokerOptions, BrokerOptions>? adjust = null, params string[] settings)
    {
        var site = new QuorumSite();
        await site.StartControllerAgainAsync(adjust, settings);
        return site;
    }

    /// <summary>Starts a site whose controller is also broker 9.</summary>
    public static async Task<QuorumSite> StartCombinedAsync(Func<BrokerOptions, BrokerOptions> adjust, params string[] settings)
    {
        string[] combined =
        [
            "node.id=9",
            "process.roles=broker,controller",
            "listeners=PLAINTEXT://127.0.0.1:0,BROKERS://controller:9092,CONTROLLERS://controller:9093",
            "inter.broker.listener.name=BROKERS",
        ];
        var site = new QuorumSite();
        site.Controller = await site.StartNodeAsync("controller", adjust, [.. combined, .. settings, .. site.ReplicaSettings]);
        return site;
    }

    public static Task UntilAsync(Func<bool> reached) => Wait.UntilAsync(() => Task.FromResult(reached()));

    /// <summary>Writes one record to partition 0 with acks=all.</summary>
    public static async Task<ErrorCode> ProduceAsync(KafkaBroker broker, string topic) =>
        (await ZooKeeperSite.CallAsync(broker, EmbeddedBroker.ProduceRequestOf(topic, 0, "x"), 9)).Responses[0].PartitionResponses[0].ErrorCode;

    public static Task UntilWrittenAsync(KafkaBroker broker, string topic) => Wait.UntilAsync(async () => await ProduceAsync(broker, topic) == ErrorCode.None);

    public static async Task CreateTopicAsync(KafkaBroker broker, string name, params ImmutableArray<int> replicas)
    {
        await using var admin = ZooKeeperSite.AdminOf(broker);
        (await admin.CreateTopicsAsync([new NewTopic(name) { Assignments = [replicas] }])).EnsureSuccess();
    }

    public async Task StartControllerAgainAsync(Func<BrokerOptions, BrokerOptions>? adjust, params string[] settings) =>
        Controller = await StartNodeAsync(
            "controller",
            adjust,
            ["node.id=9", "process.roles=controller", "listeners=CONTROLLERS://controller:9093", .. settings, .. ReplicaSettings]);

    /// <summary>Partition 0 of a topic, as the controller has committed it.</summary>
    public PartitionRegistration PartitionOf(string topic) => Controller.Image.Topics.Partition(topic, 0)!;

    public Task<KafkaBroker> StartBrokerAsync(int id, string? host = null, Func<BrokerOptions, BrokerOptions>? adjust = null, params string[] settings)
    {
        host ??= $"broker-{id}";
        return StartNodeAsync(
            host,
            adjust,
            [$"node.id={id}", "process.roles=broker", $"listeners=PLAINTEXT://127.0.0.1:0,BROKERS://{host}:9092", "inter.broker.listener.name=BROKERS", .. settings]);
    }

    public async ValueTask DisposeAsync()
    {
        while (_nodes.TryPop(out var node))
        {
            await node.KillAsync();
        }
    }

    private async Task<KafkaBroker> StartNodeAsync(string host, Func<BrokerOptions, BrokerOptions>? adjust, string[] settings)
    {
        string[] common =
        [
            "controller.quorum.voters=9@controller:9093",
            "controller.listener.names=CONTROLLERS",
            "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,BROKERS:PLAINTEXT,CONTROLLERS:PLAINTEXT",
            $"log.dirs={DataDirectory}",
            $"metadata.log.dir={MetadataDirectory}",
            "log.retention.ms=-1",
        ];
        var options = new BrokerOptions
        {
            Configuration = BrokerConfiguration.Parse(settings.Concat(common).Select(static line => line.Split('=', 2)).DistinctBy(static pair => pair[0])
                .ToDictionary(static pair => pair[0], static pair => pair[1])),
            ClusterId = "4L6g3nShT-eMCtK--X86sw",
            Disk = new MemoryDisk(TimeProvider.System),
            Dialer = Network.DialerOf(host),
            Bind = (endpoint, sockets) => NodeProperties.IsBetweenNodes(endpoint.Name) ? Network.Bind(endpoint) : Acceptor.Bind(endpoint, sockets),
        };
        var node = await KafkaBroker.StartAsync(adjust?.Invoke(options) ?? options);
        _nodes.Push(node);
        return node;
    }
}
