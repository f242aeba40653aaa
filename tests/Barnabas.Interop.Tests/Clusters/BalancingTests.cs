using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json.Nodes;

namespace Barnabas.Interop.Tests.Clusters;

/// <summary>The balancer under Apache Kafka's verifiable producer, judged by Apache Kafka's tools.</summary>
public sealed class BalancingTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(4);

    [Fact]
    public Task Our_brokers_are_added_drained_and_lost() => RunAsync(BrokerKind.Barnabas, BrokerKind.Barnabas);

    [Fact]
    public Task Apache_brokers_are_added_drained_and_lost() => RunAsync(BrokerKind.Apache44, BrokerKind.Apache44);

    [Fact]
    public Task Mixed_brokers_are_added_drained_and_lost() => RunAsync(BrokerKind.Apache44, BrokerKind.Barnabas);

    /// <summary>Brokers 1 and 3 are of the first kind, and broker 1 is the controller.</summary>
    private static async Task RunAsync(BrokerKind odd, BrokerKind even)
    {
        Storm.Require();
        ApacheKafka.Require("4.4");
        await using Cluster cluster = await Cluster.StartAsync(static node => node.Set("broker.session.timeout.ms", "9000"), odd);
        await using BrokerProcess second = NewBroker(cluster, 2, even);
        await using BrokerProcess third = NewBroker(cluster, 3, odd);
        await using BrokerProcess fourth = NewBroker(cluster, 4, even);
        await using var apache = await ToolSession.StartAsync("3.9");
        await Task.WhenAll(StartAsync(second), StartAsync(third));
        await ApacheAsync("topics", "--create --topic orders --partitions 12 --replication-factor 3 --config min.insync.replicas=2");
        await OursAsync("producer-perf-test --topic orders --num-records 1200 --record-size 20000 --throughput -1");
        await using var producer = new Producer(await JavaCommand.DescribeAsync(
            "4.4", "128m", "org.apache.kafka.tools.VerifiableProducer", Words("--topic orders --acks -1 --throughput 20 --repeating-keys 100")));
        await Task.WhenAll(producer.GoesOnAsync(), StartAsync(fourth));
        await CompareWithGenerateAsync();

        using (Process killed = Process.Start(Tool.Describe(BrokerProcess.Executable(), Words("balance --execute --throttle 100KB"), null))!)
        {
            try
            {
                await UntilAsync("reassign-partitions", "--list", static text => text.Contains("adding: 4"));
            }
            finally
            {
                killed.Kill();
            }
        }

        Assert.Contains("throttled.rate=", await ApacheAsync("configs", "--describe --broker-defaults"));
        await OursAsync("balance --execute");
        await SettledAsync(static counts => counts is [9, 9, 9, 9]);

        Assert.Contains("stays cordoned", await OursAsync("drain --broker 3"));
        await SettledAsync(static counts => counts is [12, 12, 0, 12]);
        await UntilAsync("log-dirs", "--describe --broker-list 3", static text => !text.Contains("orders-"));
        await OursAsync("configs --alter --entity-type brokers --entity-name 3 --delete-config cordoned.log.dirs");

        await OursAsync("can-stop --node 2 --wait 60s");
        await second.KillAsync();
        await UntilAsync("topics", "--describe --under-replicated-partitions", static text => text.Contains("orders"));
        await OursAsync(even == BrokerKind.Barnabas
            ? "configs --alter --broker-defaults --add-config barnabas.balancer.mode=heal,barnabas.balancer.heal.after.ms=1000"
            : "drain --broker 2 --unregister");
        await SettledAsync(static counts => counts is [12, 0, 12, 12]);

        string[] acknowledged = [.. producer.Acknowledged];
        var read = (await Tool.KcatAsync(cluster.Bootstrap, "-C -t orders -e -q", null, "-f", "%p %o %s\\n")).Succeeded();
        Assert.Empty(acknowledged.Except(read.Lines));
        TestContext.Current.TestOutputHelper!.WriteLine($"All {acknowledged.Length} acknowledged records are there.");

        string[] Words(string arguments) => [.. arguments.Split(' '), "--bootstrap-server", cluster.Bootstrap];

        async Task<string> OursAsync(string command) =>
            (await Tool.RunAsync(BrokerProcess.Executable(), Words(command), bound: Bound)).Succeeded().Out;

        async Task<string> ApacheAsync(string tool, string arguments) =>
            (await apache.RunAsync(tool, string.Join(' ', Words(arguments)))).Succeeded().Out;

        Task UntilAsync(string tool, string arguments, Predicate<string> holds) =>
            Poll.UntilAsync($"{tool} {arguments} is as expected", Bound, async () => holds(await ApacheAsync(tool, arguments)), 1000);

        async Task SettledAsync(Predicate<int[]> holds)
        {
            await UntilAsync("topics", "--describe --topic orders", text =>
                !text.Contains("throttled") && holds(Counts(text, "Replicas: ")) && holds(Counts(text, "Isr: ")));
            await UntilAsync("configs", "--describe --entity-type brokers --entity-default", static text => !text.Contains("throttled") && !text.Contains("journal"));
            await producer.GoesOnAsync();
        }

        async Task CompareWithGenerateAsync()
        {
            string file = Path.Combine(second.Directory, "topics.json");
            await File.WriteAllTextAsync(file, """{"topics":[{"topic":"orders"}]}""");
            string proposal = await ApacheAsync("reassign-partitions", $"--generate --topics-to-move-json-file {file} --broker-list 1,2,3,4");
            Assert.InRange(Copies(await OursAsync("balance --output json")), 1, Copies(proposal.Trim().Split('\n')[^1]));
        }

        static int Copies(string plan) =>
            JsonNode.Parse(plan)!["partitions"]!.AsArray().Count(static p => p!["replicas"]!.AsArray().GetValues<int>().Contains(4));
    }

    private static int[] Counts(string description, string label) =>
        [.. "1234".Select(id => description.Split('\t').Count(cell => cell.StartsWith(label, StringComparison.Ordinal) && cell.Contains(id)))];

    private static BrokerProcess NewBroker(Cluster cluster, int id, BrokerKind kind)
    {
        var broker = new BrokerProcess(kind, null, ("broker.heartbeat.interval.ms", "500"));
        broker.Join(id, cluster.Controllers);
        broker.Set("process.roles", "broker");
        broker.Set("listeners", $"PLAINTEXT://{broker.Bootstrap}");
        return broker;
    }

    private static async Task StartAsync(BrokerProcess broker)
    {
        await broker.FormatAsync();
        await broker.StartAsync();
    }

    private sealed class Producer : IAsyncDisposable
    {
        private readonly Process _process;

        public Producer(string[] command)
        {
            _process = Process.Start(Tool.Describe("java", command, null))!;
            _process.OutputDataReceived += (_, line) =>
            {
                if (line.Data is ['{', .., '}'] text && text.Contains("producer_send_success") && JsonNode.Parse(text) is { } sent)
                {
                    Acknowledged.Enqueue($"{sent["partition"]} {sent["offset"]} {sent["value"]}");
                }
            };
            _process.BeginOutputReadLine();
            _process.BeginErrorReadLine();
        }

        public ConcurrentQueue<string> Acknowledged { get; } = [];

        public Task GoesOnAsync()
        {
            int before = Acknowledged.Count;
            return Poll.UntilAsync("more records are acknowledged", Bound, () => Acknowledged.Count > before + 20);
        }

        public async ValueTask DisposeAsync()
        {
            _process.Kill();
            await _process.WaitForExitAsync();
            _process.Dispose();
        }
    }
}
