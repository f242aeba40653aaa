using System.Formats.Tar;
using System.IO.Compression;
using Barnabas.Broker;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Topics;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Consuming;
using Barnabas.Metadata.Balancing;
using Barnabas.Tools.Tests.Running;
using Barnabas.Tools.Tests.Status;

namespace Barnabas.Tools.Tests.Clusters;

/// <summary>The steps of "From one node to three" in docs/operate/growing.md.</summary>
[Slow]
public sealed class GrowingTests : IAsyncDisposable
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(90);
    private static readonly CommandEntry Command = new(1);

    private readonly TemporaryDirectory _directory = new();
    private readonly int[] _clientPorts = [Ports.Next(), Ports.Next(), Ports.Next()];
    private readonly int[] _controllerPorts = [Ports.Next(), Ports.Next(), Ports.Next()];
    private readonly List<KafkaBroker> _nodes = [];

    [Theory]
    [InlineData(null)]
    [InlineData("0.1.0-killed.tar.gz")]
    [InlineData("0.2.0-clean.tar.gz")]
    public async Task Single_node_grows_to_three_and_is_no_longer_needed(string? archive)
    {
        if (archive is not null)
        {
            Tier.RequireAll();
            await using var zipped = new GZipStream(File.OpenRead(Path.Combine(Repository.Data("released"), archive)), CompressionMode.Decompress);
            await TarFile.ExtractToDirectoryAsync(zipped, _directory.Path, overwriteFiles: false);
        }

        KafkaBroker first = await StartAsync(Configure(1));
        await RunAsync("topics", 1, "--create --topic grown --partitions 2");
        (await OurTool.RunAsync("console-producer", $"--bootstrap-server {Address(1)} --topic grown", "a book\na pen\n")).Succeeded();
        await RunAsync("consumer-groups", 1, "--group grown-readers --topic grown --reset-offsets --to-latest --execute");
        string[] before = await ContentsAsync(1);
        Assert.Contains(before, static line => line.EndsWith("a pen", StringComparison.Ordinal));
        Assert.Contains("no controller listener", (await OurTool.RunAsync("features", $"--bootstrap-server {Address(1)} upgrade --feature kraft.version=1")).Failed().Out);
        await first.StopAsync();

        first = await StartAsync(Configure(1, InCluster(1)));
        await RunAsync("features", 1, "upgrade --feature kraft.version=1");
        foreach (int id in (int[])[2, 3])
        {
            string file = Configure(id, InCluster(id));
            (await OurTool.RunAsync("storage", ["format", "--no-initial-controllers", "-t", first.ClusterId, "-c", file])).Succeeded();
            await StartAsync(file);
        }

        await Poll.UntilAsync("three voters", Bound, async () =>
            (await RunAsync("metadata-quorum", 1, "describe --replication")).Lines.Count(static line => line.Contains("Follower")) == 2);
        await Poll.UntilAsync("the internal topics have grown", Bound, () => TopicGrowth.MarkOf("__consumer_offsets", first.Image) is null);
        await RunAsync("topics", 1, "--alter --topic .* --replication-factor 3");

        foreach (string topic in (string[])["grown", "__consumer_offsets"])
        {
            await Poll.UntilAsync($"{topic} needs two replicas in sync", Bound, async () =>
                (await RunAsync("configs", 1, $"--describe --all --topic {topic}")).Out.Contains(" min.insync.replicas=2", StringComparison.Ordinal));
        }

        await first.StopAsync();
        Directory.Delete(Path.Combine(_directory.Path, "data"), recursive: true);
        await Poll.UntilAsync("the others know that node 1 has left", Bound, () => _nodes[^2..].TrueForAll(static node => !node.Image.Cluster.IsActive(1)));
        Assert.Equal(before, await ContentsAsync(2));
        await RunAsync("topics", 3, "--create --topic later --replication-factor 2");
    }

    [Fact]
    public async Task Status_names_a_topic_until_it_has_grown_and_a_drain_takes_the_replica_back()
    {
        var (first, person) = await HoldGrowthAsync();
        Assert.DoesNotContain("scratch", $"{await person.SeesAmongOthersAsync("topics-growing", "orders")}");

        await person.RunAsync($"configs --alter --broker-defaults --delete-config {Command.Key}");
        await Poll.UntilAsync("orders has grown", Bound, () => first.Image.Topics.Partition("orders", 0)!.Isr.Length == 2);
        await person.SeesNoProblemAsync();
        Assert.Single(first.Image.Topics.Partition("scratch", 0)!.Replicas);

        Assert.Contains("orders-0 keeps only 1 replica", await person.RunAsync("drain --broker 1"));
        await Poll.UntilAsync("orders has left", Bound, () => first.Image.Topics.Partition("orders", 0)!.Replicas is [2]);

        await person.RunAsync("configs --alter --entity-type brokers --entity-name 1 --delete-config cordoned.log.dirs");
        await Poll.UntilAsync("orders has grown again", Bound, () => first.Image.Topics.Partition("orders", 0)!.Isr.Length == 2);
    }

    [Fact]
    public async Task Cancellation_ends_the_growth_and_says_so()
    {
        var (first, person) = await HoldGrowthAsync();
        await person.SeesAmongOthersAsync("topics-growing", "orders");

        Assert.Contains("orders no longer grows", await person.RunAsync("balance --cancel"));

        await person.SeesNoProblemAsync();
        Assert.True(first.Image.Topics.Find("orders") is { HasDefaultFactor: false, Partitions: [{ Replicas: [1] }] });
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_nodes.Select(static node => node.KillAsync()));
        _directory.Dispose();
    }

    /// <summary>Creates a topic with the default factor and one with a chosen factor. A second broker joins while a command works.</summary>
    private async Task<(KafkaBroker First, OnCall Person)> HoldGrowthAsync()
    {
        string[] quorum = ["controller.listener.names=CONTROLLER", $"controller.quorum.bootstrap.servers=127.0.0.1:{_controllerPorts[0]}"];
        KafkaBroker first = await StartAsync(Configure(1, [InCluster(1)[0], .. quorum]));
        var person = new OnCall(Address(1));
        await person.RunAsync("topics --create --topic orders");
        await person.RunAsync("topics --create --topic scratch");
        await person.RunAsync("topics --alter --topic scratch --replication-factor 1");
        await person.RunAsync($"configs --alter --broker-defaults --add-config {Command.Key}=1");

        string file = Configure(2, [.. quorum, "process.roles=broker"]);
        (await OurTool.RunAsync("storage", ["format", "-t", first.ClusterId, "-c", file])).Succeeded();
        await StartAsync(file);
        return (first, person);
    }

    private string Address(int id) => $"127.0.0.1:{_clientPorts[id - 1]}";

    private string[] InCluster(int id) =>
    [
        $"listeners=PLAINTEXT://{Address(id)},CONTROLLER://127.0.0.1:{_controllerPorts[id - 1]}",
        "controller.listener.names=CONTROLLER",
        $"controller.quorum.bootstrap.servers={string.Join(',', _controllerPorts.Select(static port => $"127.0.0.1:{port}"))}",
        "controller.quorum.auto.join.enable=true",
    ];

    /// <summary>Writes the README's configuration with other ports and directories, and returns its path.</summary>
    private string Configure(int id, params string[] settings)
    {
        string file = Path.Combine(_directory.Path, $"server-{id}.properties");
        string data = Path.Combine(_directory.Path, id == 1 ? "data" : $"data-{id}").Replace('\\', '/');
        // The released data is older than any retention.
        string[] own = [$"node.id={id}", $"listeners=PLAINTEXT://{Address(id)}", $"log.dirs={data.Replace('\\', '/')}", "log.retention.ms=-1", "offsets.retention.minutes=5256000", "log.cleaner.backoff.ms=3600000"];
        File.WriteAllLines(file, [Repository.Read("config/server.properties"), .. own, "offsets.topic.num.partitions=3", .. settings]);
        return file;
    }

    private async Task<KafkaBroker> StartAsync(string file)
    {
        _nodes.Add(await KafkaBroker.StartAsync(new() { Configuration = BrokerConfiguration.Load(file) }));
        return _nodes[^1];
    }

    private async Task<ToolResult> RunAsync(string tool, int node, string arguments) => (await OurTool.RunAsync(tool, $"--bootstrap-server {Address(node)} {arguments}")).Succeeded();

    private async Task<TopicPartition[]> PartitionsAsync(int node) =>
        [.. (await RunAsync("get-offsets", node, "")).Lines.Select(static line => line.Split(':')).Select(static parts => new TopicPartition(parts[0], int.Parse(parts[1])))];

    /// <summary>A line for each record and each committed offset.</summary>
    private async Task<string[]> ContentsAsync(int node)
    {
        List<string> lines = [];
        await using var admin = new AdminClient(new() { BootstrapServers = Address(node) });
        foreach (var group in await admin.ListGroupsAsync())
        {
            lines.AddRange((await admin.ListConsumerGroupOffsetsAsync(group.GroupId)).Select(offset => $"{group.GroupId} {offset.Key} {offset.Value.Value?.Offset}"));
        }

        TopicPartition[] partitions = [.. (await PartitionsAsync(node)).Where(static id => !id.Topic.StartsWith("__", StringComparison.Ordinal))];
        await using var consumer = new KafkaConsumer<string?, string?>(new() { BootstrapServers = Address(node) });
        using CancellationTokenSource bound = new(Bound);
        foreach (var (partition, end) in await consumer.EndOffsetsAsync(partitions))
        {
            consumer.Assign([partition]);
            consumer.SeekToBeginning([partition]);
            while (await consumer.PositionAsync(partition, bound.Token) < end)
            {
                lines.AddRange((await consumer.PollAsync(Bound, bound.Token)).Select(record => $"{partition} {record.Offset} {record.Key} {record.Value}"));
            }
        }

        return [.. lines.Order(StringComparer.Ordinal)];
    }
}
