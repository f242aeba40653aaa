using System.Collections.Concurrent;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Clusters;
using Barnabas.Testing.Disks;
using Barnabas.Testing.Time;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tests.Quorum;

/// <summary>Which nodes found a cluster, which join one, and what a node says when it can do neither.</summary>
public sealed class FormingTests : IAsyncDisposable
{
    private const string ClusterId = "4L6g3nShT-eMCtK--X86sw";
    private const string GiveUpSoon = "initial.broker.registration.timeout.ms=1000";

    private readonly MemoryNetwork _network = new(TimeProvider.System);
    private readonly ConcurrentStack<KafkaBroker> _nodes = new();
    private readonly ConcurrentDictionary<int, MemoryDisk> _disks = new();
    private readonly LogLines _warnings = new() { Lowest = LogLevel.Warning };

    [Theory]
    [InlineData("controller.quorum.voters=1@node-1:9093")]
    [InlineData("controller.quorum.bootstrap.servers=node-1:9093")]
    [InlineData("controller.quorum.voters=")]
    public async Task Broker_joins_a_combined_node_that_formatted_itself(string quorum)
    {
        KafkaBroker first = await StartAsync(1, clusterId: null, quorum);
        await first.StopAsync();
        first = await StartAsync(1, clusterId: null, quorum);

        KafkaBroker second = await StartAsync(2, first.ClusterId, "process.roles=broker", "listeners=PLAINTEXT://127.0.0.1:0,BROKERS://node-2:9092", "controller.quorum.voters=1@node-1:9093");

        await QuorumSite.CreateTopicAsync(first, "orders", 2, 1);
        await QuorumSite.UntilWrittenAsync(second, "orders");
        Assert.Equal([1, 2], first.Image.Topics.Partition("orders", 0)!.Isr.Order());
    }

    [Theory]
    [InlineData("node-1:9093,node-2:9093,node-3:9093")]
    [InlineData("node-2:9093")]
    [InlineData("node-1:9094")]
    [Slow]
    public async Task Node_whose_bootstrap_servers_name_others_founds_no_cluster(string servers)
    {
        string[] settings = [$"controller.quorum.bootstrap.servers={servers}", GiveUpSoon];
        Assert.Contains("the configuration names other nodes", (await Assert.ThrowsAsync<BrokerStartException>(() => StartAsync(1, clusterId: null, settings))).Message);

        // With an id it is formatted to join that cluster, and a second start must not conclude anything else.
        for (int start = 0; start < 2; start++)
        {
            string message = (await Assert.ThrowsAsync<BrokerStartException>(() => StartAsync(1, ClusterId, settings))).Message;
            Assert.Contains("found no active controller within initial.broker.registration.timeout.ms", message);
            Assert.Contains("--standalone", message);
        }
    }

    [Theory]
    [InlineData("node-1,node-2,node-3")]
    [InlineData("node-1:9093,node-2")]
    [InlineData("CONTROLLER://node-1:9093,CONTROLLER://node-2:9093")]
    [InlineData("node-1:9093 node-2:9093")]
    [InlineData("1@node-1:9093")]
    public async Task Node_with_malformed_bootstrap_servers_founds_no_cluster(string servers)
    {
        foreach (string? clusterId in new[] { null, ClusterId })
        {
            var failure = await Assert.ThrowsAsync<BrokerStartException>(() => StartAsync(1, clusterId, $"controller.quorum.bootstrap.servers={servers}", GiveUpSoon));

            Assert.Contains("Write each server as host:port", failure.Message);
        }
    }

    /// <summary>A running quorum has its voters in the log, so it works with the value of <c>controller.quorum.voters</c> in that key.</summary>
    [Fact]
    public void Bootstrap_servers_with_node_ids_do_not_give_a_node_the_defaults_of_a_single_one()
    {
        var configuration = OptionsOf(1, ClusterId, ["controller.quorum.bootstrap.servers=1@node-1:9093,2@node-2:9093,3@node-3:9093"]).Configuration;

        Assert.Equal((false, false), (configuration.IsSingleNode, BootstrapServers.AreThisNode(configuration)));
    }

    [Fact]
    public async Task Malformed_bootstrap_server_is_reported_at_later_starts()
    {
        await (await StartAsync(1, clusterId: null)).StopAsync();

        await StartAsync(1, clusterId: null, "controller.quorum.bootstrap.servers=1@node-1:9093");

        Assert.Single(_warnings.Texts, static line => line.Contains("has the entry '1@node-1:9093'"));
    }

    [Fact]
    [Slow]
    public async Task Configured_voters_change_by_one_at_most_and_move_freely()
    {
        const string two = "controller.quorum.voters=1@node-1:9093,2@node-2:9093";
        KafkaBroker first = await StartAsync(1, ClusterId, "controller.quorum.voters=1@node-1:9093");
        await QuorumSite.CreateTopicAsync(first, "orders", 1);
        await first.StopAsync();

        var refusal = await Assert.ThrowsAsync<BrokerStartException>(() => StartAsync(1, ClusterId, $"{two},3@node-3:9093", GiveUpSoon));
        Assert.Contains("names the voters 1, 2, 3, but node 1 last ran with the voters 1.", refusal.Message);

        first = await StartAsync(1, ClusterId, "controller.quorum.voters=1@node-1:9094", "listeners=BROKERS://node-1:9092,CONTROLLERS://node-1:9094");
        await first.StopAsync();
        KafkaBroker[] both = await Task.WhenAll(StartAsync(1, ClusterId, two), StartAsync(2, ClusterId, two));

        Assert.All(both, static node => Assert.NotNull(node.Image.Topics.Find("orders")));
        Assert.Single(_warnings.Texts, static line => line.Contains("has changed from the voters 1 to 1, 2"));
    }

    [Fact]
    [Slow]
    public async Task Voter_of_three_leads_alone_only_after_its_quorum_state_is_deleted()
    {
        const string three = "controller.quorum.voters=1@node-1:9093,2@node-2:9093,3@node-3:9093", alone = "controller.quorum.voters=1@node-1:9093";
        KafkaBroker[] nodes = await Task.WhenAll(StartAsync(1, ClusterId, three), StartAsync(2, ClusterId, three));
        await QuorumSite.CreateTopicAsync(nodes[0], "orders", 1);
        await Task.WhenAll(nodes.Select(static node => node.KillAsync()));

        Assert.Contains("quorum-state", (await Assert.ThrowsAsync<BrokerStartException>(() => StartAsync(1, ClusterId, alone))).Message);

        _disks[1].DeleteFile("/data/__cluster_metadata-0/quorum-state");
        Assert.NotNull((await StartAsync(1, ClusterId, alone)).Image.Topics.Find("orders"));
    }

    [Fact]
    [Slow]
    public async Task Voter_that_has_lost_its_metadata_log_copies_it_but_a_majority_of_such_voters_starts_no_empty_cluster()
    {
        const string three = "controller.quorum.voters=1@node-1:9093,2@node-2:9093,3@node-3:9093", log = "/data/__cluster_metadata-0";
        KafkaBroker[] nodes = await Task.WhenAll(StartAsync(1, ClusterId, three), StartAsync(2, ClusterId, three), StartAsync(3, ClusterId, three));
        await QuorumSite.CreateTopicAsync(nodes[0], "orders", 1, 2, 3);
        await QuorumSite.UntilAsync(() => _disks.Values.All(static disk => disk.DirectoryExists("/data/orders-0")));

        await nodes[0].StopAsync();
        _disks[1].DeleteDirectory(log);
        nodes[0] = await StartAsync(1, ClusterId, three);
        Assert.NotNull(nodes[0].Image.Topics.Find("orders"));

        await Task.WhenAll(nodes.Select(static node => node.KillAsync()));
        _disks[1].DeleteDirectory(log);
        _disks[2].DeleteDirectory(log);
        await NoneIsElectedAsync(three, 1, 2);

        Assert.Contains(_warnings.Texts, static line => line.Contains("has no metadata, although this controller has been in use"));
        Assert.All(_disks.Values, static disk => Assert.True(disk.DirectoryExists("/data/orders-0")));

        const string two = "controller.quorum.voters=2@node-2:9093,3@node-3:9093";
        nodes = await Task.WhenAll(StartAsync(2, ClusterId, two), StartAsync(3, ClusterId, two));
        Assert.All(nodes, static node => Assert.NotNull(node.Image.Topics.Find("orders")));
    }

    [Fact]
    [Slow]
    public async Task Voter_that_has_lost_its_metadata_log_does_not_elect_one_that_is_behind()
    {
        const string three = "controller.quorum.voters=1@node-1:9093,2@node-2:9093,3@node-3:9093";
        KafkaBroker[] nodes = await Task.WhenAll(StartAsync(1, ClusterId, three), StartAsync(2, ClusterId, three), StartAsync(3, ClusterId, three));
        await nodes[1].StopAsync();
        await QuorumSite.CreateTopicAsync(nodes[0], "late", 1, 3);
        await QuorumSite.UntilAsync(() => _disks[3].DirectoryExists("/data/late-0"));
        await Task.WhenAll(nodes[0].KillAsync(), nodes[2].KillAsync());
        _disks[3].DeleteDirectory("/data/__cluster_metadata-0");

        await NoneIsElectedAsync(three, 2, 3);

        nodes = await Task.WhenAll(StartAsync(1, ClusterId, three), StartAsync(2, ClusterId, three), StartAsync(3, ClusterId, three));
        Assert.All(nodes, static node => Assert.NotNull(node.Image.Topics.Find("late")));
        await QuorumSite.UntilAsync(() => !_disks[3].FileExists("/data/__cluster_metadata-0/replaces-lost-node"));
    }

    [Fact]
    [Slow]
    public async Task Dedicated_controllers_that_have_lost_their_metadata_logs_found_a_cluster_only_when_formatted_again()
    {
        KafkaBroker[] nodes = await Task.WhenAll(StartDedicatedAsync(1), StartDedicatedAsync(2));
        await QuorumSite.UntilAsync(() => _disks.Values.All(static disk => disk.FileExists("/data/quorum-voter")));
        await Task.WhenAll(nodes.Select(static node => node.KillAsync()));

        await Task.WhenAll(_disks.Keys.Select(async id =>
        {
            _disks[id].DeleteDirectory("/data/__cluster_metadata-0");
            var failure = await Assert.ThrowsAsync<BrokerStartException>(() => StartDedicatedAsync(id, "server.max.startup.time.ms=8000"));
            Assert.Contains("did not start within", failure.Message);
            _disks[id].DeleteDirectory("/data/__cluster_metadata-0");
            Array.ForEach([.. _disks[id].Files("/data").Except(["quorum-voter"])], name => _disks[id].DeleteFile($"/data/{name}"));
        }));

        await Task.WhenAll(StartDedicatedAsync(1), StartDedicatedAsync(2));
        Assert.Equal(2, _warnings.Texts.Count(static line => line.Contains("has no metadata, although this controller has been in use")));

        Task<KafkaBroker> StartDedicatedAsync(int id, params string[] settings) => StartAsync(id, ClusterId,
        [
            "process.roles=controller",
            $"listeners=CONTROLLERS://node-{id}:9093",
            "controller.quorum.voters=1@node-1:9093,2@node-2:9093,3@node-3:9093",
            .. settings,
        ]);
    }

    [Fact]
    [Slow]
    public async Task One_of_two_dynamic_voters_that_has_lost_its_metadata_log_copies_it_from_the_other()
    {
        const string both = "controller.quorum.bootstrap.servers=node-1:9093,node-2:9093";
        KafkaBroker first = await StartAsync(1, clusterId: null, "controller.quorum.bootstrap.servers=node-1:9093");
        var upgrade = new UpdateFeaturesRequest { FeatureUpdates = [new() { Feature = "kraft.version", MaxVersionLevel = 1, UpgradeType = 1 }] };
        Assert.Equal(ErrorCode.None, (await ZooKeeperSite.CallAsync(first, upgrade, 1)).ErrorCode);
        KafkaBroker second = await StartAsync(2, first.ClusterId, both, "controller.quorum.auto.join.enable=true");
        await QuorumSite.UntilAsync(() => _disks[2].FileExists("/data/quorum-voter"));
        await QuorumSite.CreateTopicAsync(first, "orders", 1, 2);
        await QuorumSite.UntilAsync(() => _disks[2].DirectoryExists("/data/orders-0"));
        await Task.WhenAll(first.KillAsync(), second.KillAsync());
        _disks[2].DeleteDirectory("/data/__cluster_metadata-0");

        KafkaBroker[] nodes = await Task.WhenAll(StartAsync(1, first.ClusterId, both), StartAsync(2, first.ClusterId, both));

        Assert.All(nodes, static node => Assert.NotNull(node.Image.Topics.Find("orders")));
    }

    [Fact]
    [Slow]
    public async Task Voter_of_several_warns_if_its_bootstrap_servers_name_no_other()
    {
        const string both = "controller.quorum.bootstrap.servers=node-1:9093,node-2:9093";
        KafkaBroker first = await StartAsync(1, clusterId: null, "controller.quorum.bootstrap.servers=node-1:9093");
        var upgrade = new UpdateFeaturesRequest { FeatureUpdates = [new() { Feature = "kraft.version", MaxVersionLevel = 1, UpgradeType = 1 }] };
        Assert.Equal(ErrorCode.None, (await ZooKeeperSite.CallAsync(first, upgrade, 1)).ErrorCode);
        Assert.DoesNotContain(_warnings.Texts, IsWarning);

        await StartAsync(2, first.ClusterId, both, "controller.quorum.auto.join.enable=true");

        await QuorumSite.UntilAsync(() => _warnings.Texts.Any(IsWarning));
        Assert.Single(_warnings.Texts, IsWarning);

        static bool IsWarning(string line) => line.Contains("one of several voters");
    }

    [Fact]
    public async Task Default_cluster_id_formats_empty_directories_and_leaves_others_their_id()
    {
        KafkaBroker earlier = await StartAsync(1, clusterId: null);
        await earlier.StopAsync();
        const string voters = "controller.quorum.voters=2@node-2:9093,3@node-3:9093";

        KafkaBroker[] nodes = await Task.WhenAll(WithDefaultAsync(1), WithDefaultAsync(2, voters), WithDefaultAsync(3, voters));

        Assert.Equal([earlier.ClusterId, ClusterId, ClusterId], nodes.Select(static node => node.ClusterId));

        async Task<KafkaBroker> WithDefaultAsync(int id, params string[] settings)
        {
            KafkaBroker node = await KafkaBroker.StartAsync(OptionsOf(id, clusterId: null, settings) with { DefaultClusterId = ClusterId });
            _nodes.Push(node);
            return node;
        }
    }

    [Fact]
    public async Task Node_gives_up_after_the_longest_startup_time()
    {
        var failure = await Assert.ThrowsAsync<BrokerStartException>(
            () => StartAsync(1, ClusterId, "controller.quorum.voters=1@node-1:9093,2@node-2:9093", "server.max.startup.time.ms=300"));

        Assert.Contains("did not start within server.max.startup.time.ms (300 ms)", failure.Message);
    }

    [Fact]
    public async Task Node_without_a_controller_listener_does_not_take_its_bootstrap_server_for_itself()
    {
        var failure = await Assert.ThrowsAsync<BrokerStartException>(() => StartAsync(
            1, ClusterId, "controller.listener.names=", "listeners=BROKERS://node-1:9092", "controller.quorum.bootstrap.servers=localhost:9093"));

        Assert.Contains("has no controller listener", failure.Message);
    }

    [Fact]
    public async Task Dedicated_controller_without_quorum_settings_founds_no_cluster()
    {
        ManualTime time = new();
        using CancellationTokenSource stop = new();
        Task start = KafkaBroker.StartAsync(OptionsOf(7, ClusterId, ["process.roles=controller", "listeners=CONTROLLERS://node-7:9093"]) with { Time = time }, stop.Token);

        await Wait.UntilAsync(() => Task.FromResult(start.IsCompleted || _warnings.Texts.Any(static line => line.Contains("waiting for an active controller"))), () => time.AdvanceMs(250));

        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => start);
    }

    [Fact]
    public async Task Only_voter_keeps_its_data_and_warns_when_its_bootstrap_servers_name_others()
    {
        KafkaBroker node = await StartAsync(1, clusterId: null);
        await QuorumSite.CreateTopicAsync(node, "orders", 1);
        await node.StopAsync();

        node = await StartAsync(1, clusterId: null, "controller.quorum.bootstrap.servers=node-1:9093,node-2:9093");

        Assert.NotNull(node.Image.Topics.Find("orders"));
        Assert.Single(_warnings.Texts, static line => line.Contains("only voter of its own cluster"));
    }

    [Fact]
    [Slow]
    public async Task Voter_of_three_does_not_lead_alone_when_its_quorum_settings_are_gone()
    {
        const string voters = "controller.quorum.voters=1@node-1:9093,2@node-2:9093,3@node-3:9093";
        foreach (KafkaBroker node in await Task.WhenAll(StartAsync(1, ClusterId, voters), StartAsync(2, ClusterId, voters)))
        {
            await node.KillAsync();
        }

        var withListener = await Assert.ThrowsAsync<BrokerStartException>(() => StartAsync(1, ClusterId, GiveUpSoon));
        Assert.Contains("controller.quorum.voters", withListener.Message);
        var withoutListener = await Assert.ThrowsAsync<BrokerStartException>(
            () => StartAsync(2, ClusterId, "controller.listener.names=", "listeners=PLAINTEXT://127.0.0.1:0,BROKERS://node-2:9092"));
        Assert.Contains("voters 1, 2, 3; node 2 alone may not lead it", withoutListener.Message);
    }

    [Fact]
    [Slow]
    public async Task Broker_of_another_cluster_says_so_once_and_gives_up()
    {
        const string voters = "controller.quorum.voters=1@node-1:9093";
        await StartAsync(1, clusterId: null, voters);

        var failure = await Assert.ThrowsAsync<BrokerStartException>(() => StartAsync(
            2, ClusterId, voters, "process.roles=broker", "listeners=PLAINTEXT://127.0.0.1:0,BROKERS://node-2:9092", "initial.broker.registration.timeout.ms=3000"));

        Assert.Contains("controller 1 at node-1:9093 belongs to another cluster", failure.Message);
        Assert.Single(_warnings.Texts, static line => line.Contains("INCONSISTENT_CLUSTER_ID") && line.Contains(ClusterId));
    }

    [Fact]
    public async Task Controller_without_a_majority_warns_once_and_goes_on_waiting()
    {
        ManualTime time = new();
        using CancellationTokenSource stop = new();
        BrokerOptions options = OptionsOf(
            1, ClusterId, ["process.roles=controller", "listeners=CONTROLLERS://node-1:9093", "controller.quorum.voters=1@node-1:9093,2@node-2:9093", GiveUpSoon]);
        Task start = KafkaBroker.StartAsync(options with { Time = time }, stop.Token);

        await Wait.UntilAsync(() => Task.FromResult(_warnings.Texts.Any(IsWaiting)), () => time.AdvanceMs(250));
        time.Advance(TimeSpan.FromSeconds(10));

        Assert.Contains("A majority of the nodes in controller.quorum.voters must be running", Assert.Single(_warnings.Texts, IsWaiting));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => start);

        static bool IsWaiting(string line) => line.StartsWith("Node 1 is waiting for an active controller", StringComparison.Ordinal);
    }

    public async ValueTask DisposeAsync()
    {
        while (_nodes.TryPop(out var node))
        {
            await node.KillAsync();
        }
    }

    private async Task<KafkaBroker> StartAsync(int id, string? clusterId, params string[] settings)
    {
        KafkaBroker node = await KafkaBroker.StartAsync(OptionsOf(id, clusterId, settings));
        _nodes.Push(node);
        return node;
    }

    private Task NoneIsElectedAsync(string voters, params int[] ids) => Task.WhenAll(ids.Select(async id =>
    {
        var failure = await Assert.ThrowsAsync<BrokerStartException>(() => StartAsync(id, ClusterId, voters, "server.max.startup.time.ms=8000"));
        Assert.Contains("did not start within", failure.Message);
    }));

    private BrokerOptions OptionsOf(int id, string? clusterId, string[] settings)
    {
        Dictionary<string, string> properties = new()
        {
            ["node.id"] = $"{id}",
            ["process.roles"] = "broker,controller",
            ["listeners"] = $"PLAINTEXT://127.0.0.1:0,BROKERS://node-{id}:9092,CONTROLLERS://node-{id}:9093",
            ["inter.broker.listener.name"] = "BROKERS",
            ["controller.listener.names"] = "CONTROLLERS",
            ["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,BROKERS:PLAINTEXT,CONTROLLERS:PLAINTEXT",
            ["log.dirs"] = "/data",
        };
        foreach (string[] pair in settings.Select(static line => line.Split('=', 2)))
        {
            properties[pair[0]] = pair[1];
        }

        return new()
        {
            Configuration = BrokerConfiguration.Parse(properties.Where(static pair => pair.Value.Length > 0).ToDictionary()),
            ClusterId = clusterId,
            Logging = _warnings,
            Disk = _disks.GetOrAdd(id, static _ => new(TimeProvider.System)),
            Dialer = _network.DialerOf($"node-{id}"),
            Bind = (endpoint, sockets) => NodeProperties.IsBetweenNodes(endpoint.Name) ? _network.Bind(endpoint) : Acceptor.Bind(endpoint, sockets),
        };
    }
}
