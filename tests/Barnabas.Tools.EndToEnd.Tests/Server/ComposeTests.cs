using Barnabas.Client.Administration;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Tools.EndToEnd.Tests.Running;

namespace Barnabas.Tools.EndToEnd.Tests.Server;

/// <summary>The variables of the compose files make a working cluster. Each service is a process: Docker is not involved.</summary>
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
    [InlineData("application.yaml", 1)]
    [InlineData("one-node.yaml", 1)]
    [InlineData("three-nodes.yaml", 3)]
    public async Task Nodes_form_a_cluster_and_each_has_every_topic_the_console_and_the_registry(string name, int nodes)
    {
        ComposeFile file = new(name);
        _nodes.AddRange(file.Brokers.Select(service => Start(file, service, "start")));
        foreach (RealTool node in _nodes)
        {
            Assert.DoesNotContain("Unknown configuration keys", await node.SeeAsync(" started in "));
        }

        await using RealTool health = Start(file, file.Brokers.First(), "health");
        (await health.EndAsync()).Succeeded();
        await using AdminClient admin = new(new() { BootstrapServers = file.Published(9092) });
        await Poll.UntilAsync("all brokers are registered", Bound, async () => (await admin.DescribeClusterAsync()).Nodes.Length == nodes);

        // A transaction and a group create the two internal topics.
        await using KafkaProducer<string, string> producer = new(new() { BootstrapServers = file.Published(9092), TransactionalId = "shop" });
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.SendAsync(new("orders", "alice", "a book"));
        await producer.CommitTransactionAsync();
        await using KafkaConsumer<string, string> consumer = new(
            new() { BootstrapServers = file.Published(9092), GroupId = "billing", AutoOffsetReset = AutoOffsetReset.Earliest });
        consumer.Assign([new("orders", 0)]);
        Assert.Equal("a book", Assert.Single(await consumer.PollAsync(Bound)).Value);
        await consumer.CommitAsync();

        var topics = (await admin.DescribeTopicsAsync(["orders", "__consumer_offsets", "__transaction_state"])).EnsureSuccess();
        Assert.All(topics.Values.SelectMany(static topic => topic.Partitions), partition => Assert.Equal(nodes, partition.Replicas.Length));

        foreach (string address in Enumerable.Range(29080, nodes).Select(file.Published))
        {
            await Poll.UntilAsync("the console lists the topic", Bound, async () =>
                (await GetAsync(address, "/api/topics")).Body.Contains("orders", StringComparison.Ordinal));
            Assert.Equal((200, "[]"), await GetAsync(address, "/subjects"));
            foreach (string path in (string[])["/api/topics", "/subjects", "/metrics"])
            {
                Assert.Equal(421, (await GetAsync(address, path, ("Host", "rebound.example"))).Status);
            }

            Assert.Equal(403, (await GetAsync(address, "/api/topics", ("Origin", "http://other.example"))).Status);
            Assert.Equal(403, (await GetAsync(address, "/subjects", ("Origin", "http://other.example"))).Status);
        }
    }

    [Fact]
    public async Task The_application_prints_a_record_with_a_schema_from_the_host()
    {
        ComposeFile file = new("application.yaml");
        _nodes.Add(Start(file, "kafka", "start"));
        await _nodes[0].SeeAsync(" started in ");
        string path = $"PATH={RealTool.Folder}:{Environment.GetEnvironmentVariable("PATH")}";
        await using RealTool application = RealTool.StartCommand("env", [.. file.EnvironmentOf("app"), path, .. file.CommandOf("app")]);
        await application.SeeAsync("orders");

        string schema = Path.Combine(_volumes.Path, "order.avsc");
        await File.WriteAllTextAsync(schema, """{"type":"record","name":"Order","fields":[{"name":"item","type":"string"}]}""");
        string registry = $"http://{file.Published(29080)}";
        (await RealTool.RunAsync($"schemas --url {registry} register --subject orders-value --file {schema}")).Succeeded();
        string produce = $"produce orders --bootstrap-server {file.Published(9092)} --schema-registry {registry}";
        (await RealTool.RunAsync(produce, """{"item": "a book"}""")).Succeeded();

        await application.SeeAsync("""{"item":"a book"}""");
    }

    [Fact]
    public void The_manual_shows_the_file_with_the_application() =>
        Assert.Contains(Repository.Read("packaging/compose/application.yaml"), Repository.Read("docs/operate/compose.md"));

    [Theory]
    [InlineData("application.yaml")]
    [InlineData("one-node.yaml")]
    [InlineData("three-nodes.yaml")]
    public void Every_node_has_an_init_process_is_restarted_and_has_time_to_stop(string name)
    {
        ComposeFile file = new(name);

        Assert.Equal((true, "unless-stopped", "5m"), Assert.Single(file.Brokers.Select(file.LifecycleOf).Distinct()));
    }

    /// <summary>A browser's request that does not count as local, like one through a published port.</summary>
    private static async Task<(int Status, string Body)> GetAsync(string address, string path, params (string Name, string Value)[] headers)
    {
        using var http = new HttpClient { DefaultRequestHeaders = { { "X-Forwarded-For", "192.0.2.1" }, { "Accept-Language", "en" } } };
        Array.ForEach(headers, header => http.DefaultRequestHeaders.Add(header.Name, header.Value));
        using var response = await http.GetAsync($"http://{address}{path}");
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>With two partitions for each internal topic instead of 50, which only saves time.</summary>
    private RealTool Start(ComposeFile file, string service, string command) => RealTool.StartCommand(
        "env",
        [
            .. file.EnvironmentOf(service), $"KAFKA_LOG_DIRS={Path.Combine(_volumes.Path, service)}", "KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS=2",
            "KAFKA_TRANSACTION_STATE_LOG_NUM_PARTITIONS=2", RealTool.Executable, "server", command, "--container",
        ]);
}
