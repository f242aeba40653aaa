using System.Net;
using System.Net.Sockets;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Hosting;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.LogDirs;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Testing.Clusters;
using Barnabas.Testing.Disks;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.LogDirs;

/// <summary>A single node with the log directories /a and /b, which listens on all interfaces and names itself as <c>kafka</c>.</summary>
[Slow]
public sealed class SingleNodeStartTests : IAsyncDisposable
{
    private const string Log = "__cluster_metadata-0";

    private readonly MemoryNetwork _network = new(TimeProvider.System);
    private readonly MemoryDisk _disk = new(TimeProvider.System);
    private KafkaBroker? _node;
    private volatile int _failingLookups;

    public async ValueTask DisposeAsync() => await (_node?.KillAsync() ?? Task.CompletedTask);

    [Theory]
    [InlineData("log.dirs=/b,/a", "Set metadata.log.dir=")]
    [InlineData("log.dirs=/b", "This node would start an empty cluster")]
    public async Task Node_that_does_not_find_its_metadata_refuses_and_changes_nothing(string change, string reason)
    {
        const string voter = "controller.quorum.voters=1@kafka:9093";
        await RunWithTopicAsync(voter);
        string[] before = [.. _disk.Directories("/a"), .. _disk.Directories("/b")];

        var refusal = await Assert.ThrowsAsync<BrokerStartException>(() => StartAsync(voter, change));

        Assert.Contains(reason, refusal.Message);
        Assert.Equal(before, _disk.Directories("/a").Concat(_disk.Directories("/b")));
        await StartAsync(voter);
        Assert.Equal(1, await ProduceAsync());
    }

    [Theory]
    [InlineData("log.dirs=/a,/b")]
    [InlineData("log.dirs=/b")]
    public async Task Killed_node_without_partitions_does_not_create_its_cluster_again(string directories)
    {
        const string voter = "controller.quorum.voters=1@kafka:9093";
        await StartAsync(voter);
        await _node!.KillAsync();
        _disk.MoveDirectory($"/a/{Log}", "/elsewhere");

        var refusal = await Assert.ThrowsAsync<BrokerStartException>(() => StartAsync(voter, directories));

        Assert.Contains("has been in use", refusal.Message);
    }

    [Fact]
    public async Task Metadata_log_of_configured_voters_moves_to_another_log_directory()
    {
        await RunWithTopicAsync();

        _disk.MoveDirectory($"/a/{Log}", $"/b/{Log}");

        await StartAsync("metadata.log.dir=/b");
        Assert.Equal(1, await ProduceAsync());
    }

    [Fact]
    public async Task Metadata_log_that_names_its_voters_moves_with_the_id_of_its_directory()
    {
        await RunWithTopicAsync();
        await StartAsync();
        var upgrade = new UpdateFeaturesRequest { FeatureUpdates = [new() { Feature = "kraft.version", MaxVersionLevel = 1, UpgradeType = 1 }] };
        Assert.Equal(ErrorCode.None, (await ZooKeeperSite.CallAsync(_node!, upgrade, 1)).ErrorCode);
        var move = new AlterReplicaLogDirsRequest { Dirs = [new() { Path = Path.GetFullPath("/b"), Topics = [new() { Name = "orders", Partitions = [0] }] }] };
        await ZooKeeperSite.CallAsync(_node!, move, 2);
        await QuorumSite.UntilAsync(() => _disk.DirectoryExists("/b/orders-0"));
        await _node!.StopAsync();

        _disk.EnsureDirectory("/metadata");
        _disk.MoveDirectory($"/a/{Log}", $"/metadata/{Log}");
        _disk.MoveFile("/a/meta.properties", "/metadata/meta.properties");

        await StartAsync("metadata.log.dir=/metadata", "log.dirs=/b");
        Assert.Equal(1, await ProduceAsync());
    }

    [Fact]
    public async Task First_start_writes_nothing_while_its_name_does_not_resolve_and_goes_on_when_it_does()
    {
        _failingLookups = 2;

        var refusal = await Assert.ThrowsAsync<BrokerStartException>(() => StartAsync("initial.broker.registration.timeout.ms=0"));

        Assert.Contains("kafka in controller.quorum.bootstrap.servers does not resolve", refusal.Message);
        Assert.False(_disk.FileExists("/a/meta.properties"));
        await RunWithTopicAsync();
    }

    [Theory]
    [InlineData(true, "__transaction_state", 1)]
    [InlineData(false, "__consumer_offsets", 0)]
    public async Task Only_voter_gets_the_defaults_of_a_single_node_even_if_its_name_no_longer_resolves(bool hasFile, string topic, sbyte keyType)
    {
        await RunWithTopicAsync();
        _failingLookups = int.MaxValue;
        BrokerOptions options = OptionsOf("transaction.state.log.num.partitions=1", "offsets.topic.num.partitions=1");
        _node = await CheckedStart.StartAsync(options with { HasConfigurationFile = hasFile });

        await ZooKeeperSite.CallAsync(_node, new FindCoordinatorRequest { Key = "key", KeyType = keyType }, 2);

        await QuorumSite.UntilAsync(() => _node.Image.Topics.Find(topic) is not null);
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 2)]
    public async Task Queues_need_no_settings_and_have_dead_letters_without_a_configuration_file(bool hasFile, int shareVersion)
    {
        BrokerOptions options = OptionsOf("offsets.topic.replication.factor=1", "share.coordinator.state.topic.num.partitions=1");
        _node = await CheckedStart.StartAsync(options with { HasConfigurationFile = hasFile });

        await ZooKeeperSite.CallAsync(
            _node, new FindCoordinatorRequest { KeyType = 2, CoordinatorKeys = ["g:4L6g3nShT-eMCtK--X86sw:0"] }, 6);

        await QuorumSite.UntilAsync(() => _node.Image.Topics.Find("__share_group_state") is not null);
        Assert.Equal(shareVersion, _node.Image.Features.LevelOf("share.version"));
    }

    [Fact]
    public async Task First_start_creates_the_cluster_wherever_a_power_cut_has_interrupted_it()
    {
        for (int changes = 1; ; changes++)
        {
            var disk = new PowerCutDisk(TimeProvider.System) { ChangesLeft = changes };
            if (await Record.ExceptionAsync(() => PrepareAsync(disk)) is null)
            {
                Assert.True(changes > 10);
                return;
            }

            Assert.True(disk.IsOff);
            for (int seed = 0; seed < 5; seed++)
            {
                Assert.Equal([1], (await PrepareAsync(disk.AfterPowerCut(new Random(seed)))).Voters);
            }
        }

        Task<PreparedNode> PrepareAsync(IDisk disk)
        {
            var storage = new StorageContext(TimeProvider.System, new Random(1)) { Disk = disk };
            return new LogDirectoryPreparation(OptionsOf(), storage, new Random(2), NullLogger.Instance).PrepareAsync(CancellationToken.None);
        }
    }

    private async Task RunWithTopicAsync(params string[] settings)
    {
        await StartAsync(settings);
        await QuorumSite.CreateTopicAsync(_node!, "orders", 1);
        Assert.Equal(0, await ProduceAsync());
        await _node!.StopAsync();
    }

    private async Task StartAsync(params string[] settings) => _node = await CheckedStart.StartAsync(OptionsOf(settings));

    private Task<long> ProduceAsync() => ZooKeeperSite.ProduceAsync(_node!, "orders");

    private BrokerOptions OptionsOf(params string[] settings)
    {
        Dictionary<string, string> properties = new()
        {
            ["node.id"] = "1",
            ["process.roles"] = "broker,controller",
            ["listeners"] = "PLAINTEXT://127.0.0.1:0,CONTROLLERS://:9093",
            ["controller.listener.names"] = "CONTROLLERS",
            ["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,CONTROLLERS:PLAINTEXT",
            ["controller.quorum.bootstrap.servers"] = "kafka:9093",
            ["log.dirs"] = "/a,/b",
        };
        PropertiesReader.Override(properties, settings);
        return new BrokerOptions
        {
            Configuration = BrokerConfiguration.Parse(properties),
            DefaultClusterId = "4L6g3nShT-eMCtK--X86sw",
            Disk = _disk,
            Dialer = _network.DialerOf("kafka"),
            Bind = (endpoint, sockets) => NodeProperties.IsBetweenNodes(endpoint.Name) ? _network.Bind(endpoint) : Acceptor.Bind(endpoint, sockets),
            LookUpHost = _ => _failingLookups-- > 0 ? throw new SocketException((int)SocketError.HostNotFound) : [IPAddress.Loopback],
        };
    }
}
