using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Barnabas.Client;
using Barnabas.Metadata.Images;
using Barnabas.Testing;
using Barnabas.Tools.Tests.Embedding;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Replicas;

/// <summary>Our tools and Apache's on three brokers. Each has a topic of its own on brokers 1 and 2.</summary>
public sealed partial class BrokerMovesTests : IAsyncLifetime
{
    private static readonly string[] Topics = Recording.IsOn ? ["by-them", "by-ours"] : ["by-ours"];

    private readonly string _directory = Directory.CreateTempSubdirectory("barnabas-moves-").FullName;
    private KafkaCluster _kafka = null!;

    public async ValueTask InitializeAsync()
    {
        _kafka = await ThreeBrokers.StartAsync(Topics);
        foreach (string topic in Topics)
        {
            File.WriteAllText(Path.Combine(_directory, topic), $$"""{"version":1,"partitions":[{"topic":"{{topic}}","partition":0,"replicas":[3,1]}]}""");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _kafka.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task A_move_is_begun_cancelled_and_finished_as_with_apaches_tools()
    {
        // A move to a stopped broker lasts.
        await _kafka.Node(3).StopAsync();
        (await _kafka.Admin.AlterPartitionReassignmentsAsync(Topics.ToDictionary(static topic => new TopicPartition(topic, 0), static ImmutableArray<int>? (_) => [3, 1]))).EnsureSuccess();
        await UntilAsync(static partition => partition.AddingReplicas is [3]);
        await DescribeAsync("moving");
        await Comparison.SameAsync("brokers-list", "reassign-partitions", $"--bootstrap-server {_kafka.Node(1).Address} --list", static text => OthersTopic().Replace(text, ""));
        await MoveAsync("verify-moving", "--verify --preserve-throttles");
        await MoveAsync("cancel", "--cancel --preserve-throttles");
        await UntilAsync(static partition => partition.Replicas is [1, 2]);

        await _kafka.Node(3).StartAgainAsync();
        await Wait.UntilAsync(() => Task.FromResult(_kafka.Nodes.All(static node => node.Broker.Image.Cluster.IsActive(3))));
        await MoveAsync("execute", "--execute --additional --throttle 5000000");
        await UntilAsync(static partition => partition.Replicas is [3, 1]);
        await MoveAsync("verify-done", "--verify");
        await CompareAsync("election", "leader-election", "--election-type preferred --topic by-{by} --partition 0");
        await UntilAsync(static partition => partition.Leader == 3);
        await DescribeAsync("moved");

        await _kafka.Node(3).StopAsync();
        await UntilAsync(static partition => partition.Isr is [1]);
        await DescribeAsync("under-replicated", "--under-replicated-partitions");
        await DescribeAsync("under-min-isr", "--under-min-isr-partitions");
    }

    [Fact]
    public async Task Partition_moves_away_from_a_stopped_broker_without_a_wait_for_it()
    {
        await _kafka.Node(2).StopAsync();
        await Wait.UntilAsync(() => Task.FromResult(_kafka.Nodes.All(static node => !node.IsRunning || node.Broker.Image.Cluster.Broker(2)!.Fenced)));
        string server = $"--bootstrap-server {_kafka.Node(1).Address}";

        var moved = await OurTool.RunAsync("reassign-partitions", $"{server} --reassignment-json-file {_directory}/by-ours --execute --throttle 5000000");

        // A call that waits would say so on standard error.
        Assert.Equal("", moved.Succeeded().Error);
        Assert.Contains("Successfully started", moved.Out);
    }

    private Task UntilAsync(Func<PartitionRegistration, bool> holds) => Wait.UntilAsync(() => Task.FromResult(
        _kafka.Nodes.Where(static node => node.IsRunning).All(node => Topics.All(topic => holds(node.Broker.Image.Topics.Partition(topic, 0)!)))));

    private Task DescribeAsync(string name, string flags = "") => CompareAsync($"describe-{name}", "topics", $"--describe --topic by-{{by}} {flags}");

    private Task MoveAsync(string name, string flags) => CompareAsync(name, "reassign-partitions", $"--reassignment-json-file {_directory}/by-{{by}} {flags}");

    /// <summary>Apache's tool forgets the end of one line.</summary>
    private Task<ToolResult> CompareAsync(string name, string tool, string arguments) => Comparison.SameAsync(
        $"brokers-{name}",
        tool,
        $"--bootstrap-server {_kafka.Node(1).Address} {arguments}",
        static text => text.Replace("active.--", "active.\n--").ReplaceDirectory(Path.GetTempPath(), "{temp}/"));

    [GeneratedRegex("^by-(them|ours).*\n", RegexOptions.Multiline)]
    private static partial Regex OthersTopic();
}
