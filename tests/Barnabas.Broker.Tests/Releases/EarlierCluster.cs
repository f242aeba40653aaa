using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json.Nodes;
using Barnabas.Broker.Configuration;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Testing.Clusters;
using Barnabas.ZooKeeper.Serving;

namespace Barnabas.Broker.Tests.Releases;

/// <summary>
/// Three nodes of today on a copy of what three nodes of an earlier release left when they were killed. The data has the addresses of that time, so nodes and
/// clients connect through memory, where those addresses lead nowhere.
/// </summary>
internal sealed class EarlierCluster : IAsyncDisposable
{
    private const string Host = "127.0.0.1";
    private const int FirstPort = 9090, FirstUserPort = 9190, FirstControllerPort = 9290;

    private static readonly int[] Ids = [1, 2, 3];

    private readonly string _root = Directory.CreateTempSubdirectory("barnabas-earlier-").FullName;
    private readonly MemoryNetwork _network = new(TimeProvider.System);
    private readonly bool _hasZooKeeper;
    private Task<KafkaBroker>[] _starts = [];
    private ZooKeeperServer? _zooKeeper;

    public EarlierCluster(string archive)
    {
        using var zipped = new GZipStream(File.OpenRead(Path.Combine(Folder, archive)), CompressionMode.Decompress);
        TarFile.ExtractToDirectory(zipped, _root, overwriteFiles: false);
        JsonNode expected = JsonNode.Parse(File.ReadAllText(Path.Combine(_root, "expected.json")))!;
        _hasZooKeeper = (string?)expected["mode"] == "zookeeper";
        Facts = expected["facts"]!.AsObject();
    }

    public static string Folder { get; } = Repository.Data("released", "clusters");

    /// <summary>What the earlier release showed to clients before it was killed.</summary>
    public JsonObject Facts { get; }

    public string UserAddress { get; } = $"{Host}:{FirstUserPort + 1}";

    public IEnumerable<KafkaBroker> Nodes => _starts.Where(static start => start.IsCompletedSuccessfully).Select(static start => start.Result);

    /// <summary>Completes when all replicas of all partitions are in sync.</summary>
    public async Task StartAsync()
    {
        using var bound = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        _zooKeeper = _hasZooKeeper ? await ZooKeeperServer.StartAsync(new(Path.Combine(_root, "zookeeper"))) : null;
        _starts = [.. Ids.Select(id => Task.Run(() => KafkaBroker.StartAsync(
            new() { Configuration = BrokerConfiguration.Parse(PropertiesOf(id)), Dialer = _network.DialerOf(Host), Bind = (endpoint, _) => _network.Bind(endpoint) }, bound.Token)))];
        await Task.WhenAll(_starts);
        await Wait.UntilAsync(() => Task.FromResult(Nodes.All(static node => Ids.All(node.Image.Cluster.IsActive)
            && node.Image.Topics.ById.Values.SelectMany(static topic => topic.Partitions).All(static partition => partition.Isr.Length == partition.Replicas.Length))));
    }

    public async Task StopAsync()
    {
        await Task.WhenAll(Nodes.Select(static node => node.StopAsync()));
        await (_zooKeeper?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    /// <summary>Points a client at the listener without a login.</summary>
    public T Connect<T>(T options)
        where T : ClientOptions => (T)((ClientOptions)options with { BootstrapServers = $"{Host}:{FirstPort + 1}", Dialer = _network.DialerOf(Host) });

    public AdminClient CreateAdmin() => new(Connect(new AdminOptions()));

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Nodes.Select(static node => node.KillAsync()));
        await (_zooKeeper?.DisposeAsync() ?? ValueTask.CompletedTask);
        Directory.Delete(_root, recursive: true);
    }

    private Dictionary<string, string> PropertiesOf(int id)
    {
        Dictionary<string, string> properties = new()
        {
            ["log.dirs"] = Path.Combine(_root, $"node-{id}"),
            ["listeners"] = $"PLAINTEXT://{Host}:{FirstPort + id},USERS://{Host}:{FirstUserPort + id}",
            ["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,USERS:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
            ["inter.broker.listener.name"] = "PLAINTEXT",
            ["sasl.enabled.mechanisms"] = "SCRAM-SHA-512",
            ["listener.name.users.scram-sha-512.sasl.jaas.config"] = "org.apache.kafka.common.security.scram.ScramLoginModule required;",
            ["super.users"] = "User:ANONYMOUS",
            ["offsets.topic.num.partitions"] = "3",
            ["transaction.state.log.num.partitions"] = "3",
            ["log.retention.ms"] = "-1",
            ["offsets.retention.minutes"] = "5256000",
            ["transaction.abort.timed.out.transaction.cleanup.interval.ms"] = "1000",
        };
        if (_zooKeeper is not null)
        {
            properties["broker.id"] = $"{id}";
            properties["zookeeper.connect"] = $"{_zooKeeper.Address}/shop";
            properties["authorizer.class.name"] = "kafka.security.authorizer.AclAuthorizer";
        }
        else
        {
            properties["node.id"] = $"{id}";
            properties["process.roles"] = "broker,controller";
            properties["listeners"] += $",CONTROLLER://{Host}:{FirstControllerPort + id}";
            properties["controller.listener.names"] = "CONTROLLER";
            properties["controller.quorum.voters"] = string.Join(',', Ids.Select(static voter => $"{voter}@{Host}:{FirstControllerPort + voter}"));
            properties["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
        }

        return properties;
    }
}
