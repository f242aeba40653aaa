using Barnabas.Tests.Processes;

namespace Barnabas.WebConsole.EndToEnd.Tests.Limits;

/// <summary>
/// Loads at the limits of a node with a heap of 384 MiB. It must carry them, because Apache Kafka carries them in the
/// same heap if it has the feature. <see cref="SmallHeapTests"/> has the abuse.
/// </summary>
public sealed class HonestLoadTests(HonestLoadTests.Nodes nodes) : IClassFixture<HonestLoadTests.Nodes>
{
    private static readonly Load[] Loads =
    [
        new("the largest requests", RequestLoads.SendLargestAsync),
        new("large compressed records", RequestLoads.SendCompressedAsync),
        new("a burst of producers", RequestLoads.SendBurstAsync),
        new("connections with long polls", RequestLoads.PollAsync),
        new("a request with many elements", RequestLoads.AskForManyOffsetsAsync),

        // Apache Kafka compares the ACLs of a request pairwise, and gives a forwarded request only a minute.
        new("many ACLs", static clients => RequestLoads.CreateAclsAsync(clients, 500), FillsNode: true, IsLong: true)
        {
            PrepareAsync = RequestLoads.AuthorizeAsync,
        },
        new("the most ACLs at once", static clients => RequestLoads.CreateAclsAsync(clients, 10_000), FillsNode: true, IsLong: true, IsOnlyOurs: true)
        {
            PrepareAsync = RequestLoads.AuthorizeAsync,
        },
        new("consumers of format v1", RequestLoads.ConvertAsync, IsLong: true, IsOnlyOurs: true),
        new("dead letters", RequestLoads.RejectAsync, IsLong: true),
        new("slow uploads", RequestLoads.UploadSlowlyAsync, IsLong: true),
        new("fetch sessions", StateLoads.OpenFetchSessionsAsync),
        new("share sessions", StateLoads.OpenShareSessionsAsync, FillsNode: true, IsLong: true),
        new("groups and members", StateLoads.JoinGroupsAsync, FillsNode: true, IsLong: true),
        new("offsets", StateLoads.CommitOffsetsAsync, FillsNode: true, IsLong: true),
        new("transactions", StateLoads.OpenTransactionsAsync, FillsNode: true, IsLong: true),
        new("short-lived producers", StateLoads.RunJobsAsync, FillsNode: true, IsLong: true),

        // In this heap, Apache Kafka takes these offsets, but only collects garbage when it loads them after the restart.
        new("millions of offsets", StateLoads.KeepOffsetsAsync, FillsNode: true, IsLong: true, IsOnlyOurs: true),
        new("abandoned groups", StateLoads.KeepGroupsAsync, FillsNode: true, IsLong: true),
        new("idle transactional ids", StateLoads.KeepIdsAsync, FillsNode: true, IsLong: true),
        new("the largest topology", StateLoads.JoinWithLargestTopologyAsync, FillsNode: true, IsLong: true),

        // Apache Kafka derives two SCRAM keys for each token, in 4,096 rounds each, so time limits it before memory does.
        new("delegation tokens", static clients => SecurityLoads.CreateTokensAsync(clients, 250), FillsNode: true, IsLong: true)
        {
            PrepareAsync = SecurityLoads.EnableTokensAsync,
        },
        new("many delegation tokens", static clients => SecurityLoads.CreateTokensAsync(clients, 10_000), FillsNode: true, IsLong: true, IsOnlyOurs: true)
        {
            PrepareAsync = SecurityLoads.EnableTokensAsync,
        },
        new("quota ids", static clients => SecurityLoads.UseQuotasAsync(clients, 20_000), FillsNode: true, IsLong: true)
        {
            PrepareAsync = SecurityLoads.LengthenQuotaWindowAsync,
        },
        new("the most quota ids", static clients => SecurityLoads.UseQuotasAsync(clients, 71_000), FillsNode: true, IsLong: true, IsOnlyOurs: true)
        {
            PrepareAsync = SecurityLoads.LengthenQuotaWindowAsync,
        },
        new("remote reads", RemoteLoads.CatchUpAsync, FillsNode: true, IsLong: true) { PrepareAsync = RemoteLoads.PrepareAsync },
        new("HTTP connections", HttpLoads.BrowseAsync, IsOnlyOurs: true),
        new("searches", HttpLoads.SearchAsync, IsOnlyOurs: true),
        new("the largest redrive", HttpLoads.RedriveAsync, FillsNode: true, IsLong: true, IsOnlyOurs: true),
        new("large schemas", HttpLoads.RegisterLargeAsync, IsOnlyOurs: true),
        new("many schemas", HttpLoads.RegisterManyAsync, FillsNode: true, IsLong: true, IsOnlyOurs: true),
    ];

    public static TheoryData<string> Names => [.. Loads.Select(static load => load.Name)];

    public static TheoryData<string> NamesForApache => [.. from load in Loads where !load.IsOnlyOurs select load.Name];

    /// <summary>The node's deadlines leave no time to share the cores, so this relies on the project's single collection.</summary>
    [Theory]
    [MemberData(nameof(Names))]
    public Task Barnabas_carries(string load) => CarryAsync(BrokerKind.Barnabas, load);

    [Theory]
    [MemberData(nameof(NamesForApache))]
    public Task Apache_Kafka_carries(string load) => CarryAsync(BrokerKind.Apache44, load);

    private static LimitedNode NewNode(BrokerKind kind)
    {
        var node = new LimitedNode(
            384 << 20,
            ("log.cleaner.backoff.ms", "200"),
            ("log.cleaner.dedupe.buffer.size", "4000000"),
            ("socket.listen.backlog.size", "4096"),
            ("offsets.topic.num.partitions", "4"),
            ("transaction.state.log.num.partitions", "4"),
            ("share.coordinator.state.topic.num.partitions", "4"),
            ("share.coordinator.state.topic.replication.factor", "1"),
            ("share.coordinator.state.topic.min.isr", "1"),
            ("group.consumer.session.timeout.ms", "600000"),
            ("group.consumer.max.session.timeout.ms", "600000"));
        node.Process.Kind = kind;

        // Otherwise each of Java's threads keeps a buffer outside the heap for the largest request of earlier loads.
        node.Process.JavaFlags.Add("-Djdk.nio.maxCachedBufferSize=1048576");

        // Other tests do without the optimizing compiler for a quick start. Under load, Java runs as in production.
        node.Process.JavaFlags.Add("-XX:TieredStopAtLevel=4");
        return node;
    }

    private async Task CarryAsync(BrokerKind kind, string name)
    {
        Load load = Loads.Single(load => load.Name == name);
        Storm.Require(when: load.IsLong || kind != BrokerKind.Barnabas);
        await using LimitedNode? own = load.FillsNode ? NewNode(kind) : null;
        LimitedNode node = own ?? nodes.Of(kind);
        if (!node.Process.IsAlive)
        {
            await load.PrepareAsync(node.Process);
            await node.Process.StartAsync();
        }

        try
        {
            await using var clients = new HonestClients(node);
            await load.RunAsync(clients);
        }
        finally
        {
            node.RequireEnoughMemory();
        }
    }

    /// <summary>The nodes of the loads that leave room for each other.</summary>
    public sealed class Nodes : IAsyncDisposable
    {
        private readonly LimitedNode _ours = NewNode(BrokerKind.Barnabas);
        private readonly LimitedNode _apache = NewNode(BrokerKind.Apache44);

        public async ValueTask DisposeAsync()
        {
            await _ours.DisposeAsync();
            await _apache.DisposeAsync();
        }

        internal LimitedNode Of(BrokerKind kind) => kind == BrokerKind.Barnabas ? _ours : _apache;
    }

    private sealed record Load(
        string Name, Func<HonestClients, Task> RunAsync, bool FillsNode = false, bool IsLong = false, bool IsOnlyOurs = false)
    {
        /// <summary>Runs before the start of a node that the load fills.</summary>
        public Func<BrokerProcess, Task> PrepareAsync { get; init; } = static _ => Task.CompletedTask;
    }
}
