using System.Diagnostics;
using System.Globalization;
using Barnabas.Client;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Producing;
using Librd = Confluent.Kafka;

namespace Barnabas.Interop.Tests.Transactions;

/// <summary>
/// Twelve producers with default settings run through one undo on three nodes: librdkafka, Java's client and ours, each idle and
/// busy, with and without idempotence. A record's key is its producer's name, and its value counts up.
/// </summary>
public sealed class UndoProducerTests(ITestOutputHelper output)
{
    private const string Topic = "orders";
    private const int Partitions = CrashingCluster.Partitions;

    private static readonly string Program = Path.Combine(Repository.Root, "tests", "Barnabas.Interop.Tests", "Transactions", "UndoProducers.java");
    private static readonly string[] Kinds = ["idempotent-busy", "idempotent-idle", "plain-busy", "plain-idle"];
    private static readonly TimeSpan Bound = CrashingCluster.Patience;

    private readonly TaskCompletionSource _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _ready;

    [Fact]
    public async Task No_producer_fails_a_send_or_gets_stuck()
    {
        using var store = new TemporaryDirectory();
        await using CrashingCluster cluster = new(
            3,
            output,
            BrokerKind.Barnabas,
            ("barnabas.remote.storage.url", new Uri(store.Path).AbsoluteUri),
            ("rlmm.config.remote.log.metadata.topic.num.partitions", "1"),
            ("barnabas.remote.storage.backup.interval.ms", "5000"),
            ("broker.session.timeout.ms", "30000"));
        string[] java = await JavaCommand.DescribeAsync("4.3", "256m", Program, cluster.Bootstrap);
        await cluster.StartAsync();
        (await cluster.Admin.CreateTopicsAsync([new NewTopic(Topic) { Assignments = [[3, 1, 2], [3, 2, 1], [2, 3, 1]] }])).EnsureSuccess();

        using Process jvm = Process.Start(Tool.Describe("java", java, environment: null))!;
        Task<string> javaLog = jvm.StandardError.ReadToEndAsync();
        try
        {
            Task<string[]> others = Task.WhenAll(Kinds.SelectMany(kind =>
                new[] { RunOursAsync(cluster.Bootstrap, $"ours-{kind}"), RunLibrdkafkaAsync(cluster.Bootstrap, $"librdkafka-{kind}") }));
            Assert.Equal("ready", await jvm.StandardOutput.ReadLineAsync().WaitAsync(Bound));
            await cluster.UntilAsync("the first records", () => Task.FromResult(Volatile.Read(ref _ready) == 2 * Kinds.Length));
            await EmptyAsync(cluster);

            await jvm.StandardInput.WriteLineAsync();
            _begun.SetResult();
            output.WriteLine((await RunAsync(cluster, $"undo {Topic} --yes")).Succeeded().Out);
            jvm.StandardInput.Close();
            _ended.SetResult();

            string[] sentByJava = (await jvm.StandardOutput.ReadToEndAsync().WaitAsync(Bound)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
            Assert.Equal(Kinds.Length, sentByJava.Length);
            await CompareAsync(cluster, [.. sentByJava, .. await others.WaitAsync(Bound)]);
        }
        finally
        {
            _begun.TrySetResult();
            _ended.TrySetResult();
            jvm.Kill();
            output.WriteLine(string.Join('\n', (await javaLog).Split('\n').TakeLast(30)));
        }

        var restored = (await cluster.Admin.DescribeTopicsAsync([Topic]))[Topic].Value.Partitions;
        Assert.Equal(["3,1,2", "3,2,1", "2,3,1"], restored.Select(static one => string.Join(',', one.Replicas.Select(static node => node.Id))));
    }

    /// <summary>The mistake, made once the backup has all records.</summary>
    private static async Task EmptyAsync(CrashingCluster cluster)
    {
        var latest = Enumerable.Range(0, Partitions).ToDictionary(static index => new TopicPartition(Topic, index), static _ => OffsetSpec.Latest);
        var ends = (await cluster.Admin.ListOffsetsAsync(latest)).EnsureSuccess().ToDictionary(static one => one.Key, static one => one.Value.Offset);
        await cluster.UntilAsync("a restore point", async () =>
        {
            string preview = (await RunAsync(cluster, $"restore --topic {Topic} --as copy --dry-run")).Out;
            return ends.All(end => preview.Contains($"{end.Key}: offsets 0 to {end.Value - 1} ", StringComparison.Ordinal));
        });
        (await cluster.Admin.DeleteRecordsAsync(ends)).EnsureSuccess();
    }

    private static Task<ToolResult> RunAsync(CrashingCluster cluster, string command) => Tool.RunAsync(
        BrokerProcess.Executable(),
        [.. command.Split(' '), "--config", cluster.Nodes[0].WriteConfiguration(), "--bootstrap-server", cluster.Bootstrap],
        bound: Bound);

    /// <summary>Each line has a producer's name and its number of records. Only idempotence promises their order, and no duplicates.</summary>
    private static async Task CompareAsync(CrashingCluster cluster, string[] lines)
    {
        await using var reader = new CommittedReader(cluster.Bootstrap, Topic, Partitions);
        var read = (await reader.FinishAsync()).ToLookup(static one => one.Key, static one => int.Parse(one.Value, CultureInfo.InvariantCulture));
        Assert.All(lines.Select(static line => line.Split(' ')), words =>
        {
            var sent = Enumerable.Range(0, int.Parse(words[1], CultureInfo.InvariantCulture));
            bool isIdempotent = words[0].Contains("idempotent", StringComparison.Ordinal);
            var numbers = isIdempotent ? read[words[0]] : read[words[0]].Distinct().Order();
            Assert.Equal(sent.OrderBy(static number => number % Partitions), numbers.OrderBy(static number => number % Partitions));
        });
    }

    private async Task<string> RunOursAsync(string bootstrap, string name)
    {
        var options = new ProducerOptions { BootstrapServers = bootstrap, EnableIdempotence = name.Contains("idempotent", StringComparison.Ordinal) };
        await using var producer = new KafkaProducer<string, string>(options);
        return await ProduceAsync(name, number => producer.SendAsync(new(Topic, number % Partitions, null, name, $"{number}")));
    }

    private async Task<string> RunLibrdkafkaAsync(string bootstrap, string name)
    {
        var settings = new Librd.ProducerConfig { BootstrapServers = bootstrap, EnableIdempotence = name.Contains("idempotent", StringComparison.Ordinal) };
        using var producer = new Librd.ProducerBuilder<string, string>(settings).Build();
        return await ProduceAsync(name, number =>
            producer.ProduceAsync(new Librd.TopicPartition(Topic, number % Partitions), new() { Key = name, Value = $"{number}" }));
    }

    private async Task<string> ProduceAsync(string name, Func<int, Task> send)
    {
        List<Task> sends = [];
        WriteToAll();
        await Task.WhenAll(sends);
        Interlocked.Increment(ref _ready);
        await _begun.Task;
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(20), TimeProvider.System);
        while (name.EndsWith("busy", StringComparison.Ordinal) && !_ended.Task.IsCompleted && await pace.WaitForNextTickAsync())
        {
            WriteToAll();
        }

        await _ended.Task;
        WriteToAll();
        await Task.WhenAll(sends);
        return $"{name} {sends.Count}";

        void WriteToAll()
        {
            for (int partition = 0; partition < Partitions; partition++)
            {
                sends.Add(send(sends.Count));
            }
        }
    }
}
