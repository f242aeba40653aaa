using Barnabas.Client.Administration;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Tools.EndToEnd.Tests.Running;

namespace Barnabas.Tools.EndToEnd.Tests.Server;

/// <summary>The variables of the compose files make a working cluster. Each service is a process on loopback: Docker is not involved.</summary>
public sealed class ComposeTests : IAsyncDisposable
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(90);

    private readonly TemporaryDirectory _volumes = new();
    private readonly List<RealTool> _nodes = [];

    public async ValueTask DisposeAsync()
    {
        foreach (RealTool node in _nodes)
        {
            await node.DisposeAsync();
        }

        _volumes.Dispose();
    }

    [Theory]
    [InlineData("one-node.yaml", 1)]
    [InlineData("three-nodes.yaml", 3)]
    public async Task Nodes_form_a_cluster_with_a_replica_of_every_topic_on_each(string name, int nodes)
    {
        ComposeFile file = new(name);
        _nodes.AddRange(file.Services.Select(service => Start(file, service, "start")));
        foreach (RealTool node in _nodes)
        {
            Assert.DoesNotContain("Unknown configuration keys", await node.SeeAsync(" started in "));
        }

        await using RealTool health = Start(file, file.Services.First(), "health");
        (await health.EndAsync()).Succeeded();
        await using AdminClient admin = new(new() { BootstrapServers = file.BootstrapServers });
        await Poll.UntilAsync("all brokers are registered", Bound, async () => (await admin.DescribeClusterAsync()).Nodes.Length == nodes);

        // A transaction and a group create the two internal topics.
        await using KafkaProducer<string, string> producer = new(new() { BootstrapServers = file.BootstrapServers, TransactionalId = "shop" });
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.SendAsync(new("orders", "alice", "a book"));
        await producer.CommitTransactionAsync();
        await using KafkaConsumer<string, string> consumer = new(
            new() { BootstrapServers = file.BootstrapServers, GroupId = "billing", AutoOffsetReset = AutoOffsetReset.Earliest });
        consumer.Assign([new("orders", 0)]);
        Assert.Equal("a book", Assert.Single(await consumer.PollAsync(Bound)).Value);
        await consumer.CommitAsync();

        var topics = (await admin.DescribeTopicsAsync(["orders", "__consumer_offsets", "__transaction_state"])).EnsureSuccess();
        Assert.All(topics.Values.SelectMany(static topic => topic.Partitions), partition => Assert.Equal(nodes, partition.Replicas.Length));
    }

    [Theory]
    [InlineData("one-node.yaml")]
    [InlineData("three-nodes.yaml")]
    public void Every_node_has_an_init_process_is_restarted_and_has_time_to_stop(string name)
    {
        ComposeFile file = new(name);

        Assert.Equal((true, "unless-stopped", "5m"), Assert.Single(file.Services.Select(file.LifecycleOf).Distinct()));
    }

    /// <summary>With two partitions for each internal topic instead of 50, which only saves time.</summary>
    private RealTool Start(ComposeFile file, string service, string command) => RealTool.StartCommand(
        "env",
        [
            .. file.EnvironmentOf(service), $"KAFKA_LOG_DIRS={Path.Combine(_volumes.Path, service)}", "KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS=2",
            "KAFKA_TRANSACTION_STATE_LOG_NUM_PARTITIONS=2", RealTool.Executable, "server", command, "--container",
        ]);
}
