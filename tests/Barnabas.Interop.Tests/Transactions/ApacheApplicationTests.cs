using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Administration.Transactions;
using Barnabas.Protocol.Messages;

namespace Barnabas.Interop.Tests.Transactions;

/// <summary>
/// Kafka Streams, Connect and MirrorMaker 2 work exactly once on three of our nodes, while a node and then the application is killed. <c>./test.sh --storm</c> kills
/// each node, and has twenty times the records.
/// </summary>
public sealed class ApacheApplicationTests(ITestOutputHelper output) : IDisposable
{
    private const int Nodes = 3;
    private const int Step = 250;

    private static readonly int KilledNodes = Storm.IsOn ? Nodes : 1;
    private static readonly int Portion = Storm.IsOn ? 10_000 : 1000;
    private static readonly int Total = (KilledNodes + 1) * Portion;

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Streams_counts_each_word_once()
    {
        Storm.Require();
        await using CrashingCluster cluster = new(Nodes, output);
        cluster.Add(await WordCountAsync(cluster));
        await cluster.StartAsync("lines", "counts");
        await cluster.SetRuleAsync("strict", "name=lines|counts retention.ms=86400000..604800000 except=*-changelog|*-repartition");
        await cluster.SetRuleAsync("keep", "protected=true");
        await using CommittedReader counts = new(cluster.Bootstrap, "counts", CrashingCluster.Partitions);

        await StormAsync(cluster, first => cluster.WriteAsync("lines", first / 2, Step / 2, TwoWords), counts);

        await AssertCountsAsync(counts, Total / 2);
    }

    /// <summary>The commit waits at the frozen node, while the next coordinator aborts the transaction after Streams' 10 s.</summary>
    [Fact]
    public async Task Streams_survives_a_frozen_transaction_coordinator()
    {
        Storm.Require();
        await using CrashingCluster cluster = new(Nodes, output);

        // Long enough for the failover, so that the transaction's offsets reach the next coordinator in time.
        ClientProcess application = await WordCountAsync(cluster, "commit.interval.ms=8000");
        cluster.Add(application);
        await cluster.StartAsync("lines", "counts");
        await using CommittedReader counts = new(cluster.Bootstrap, "counts", CrashingCluster.Partitions);
        await cluster.WriteAsync("lines", 0, Step, TwoWords);
        await UntilOpenAsync();
        int coordinator = Assert.Single(await cluster.Admin.ListTransactionsAsync()).CoordinatorId;
        await LeaveOnlyTransactionsAsync(cluster, coordinator);
        await cluster.UntilReadAsync(2 * Step, counts);

        await cluster.WriteAsync("lines", Step, 1, TwoWords);
        await UntilOpenAsync();
        BrokerProcess frozen = cluster.Nodes[coordinator - 1];
        await frozen.FreezeAsync();
        await cluster.UntilAsync("the transaction is aborted", async () =>
            (await Task.WhenAll(cluster.Nodes.Where(node => node != frozen).Select(HasAbortedAsync))).Contains(true));
        await frozen.WakeAsync();
        await cluster.UntilReadAsync(2 * (Step + 1), counts);

        Assert.Equal(1, application.Starts);
        await cluster.EndClientsAsync();
        await AssertCountsAsync(counts, Step + 1);

        Task UntilOpenAsync() => cluster.UntilAsync(
            "a transaction is open", async () => await cluster.Admin.ListTransactionsAsync() is [{ State: TransactionState.Ongoing }]);

        // An admin client would ask the frozen node too.
        static async Task<bool> HasAbortedAsync(BrokerProcess node)
        {
            await using WireConnection connection = await WireConnection.ConnectAsync(node.NewClient(), node.Port);
            return (await connection.AskAsync(new ListTransactionsRequest(), 0)).TransactionStates is [{ TransactionState: "CompleteAbort" }];
        }
    }

    [Fact]
    public async Task A_source_of_distributed_Connect_writes_each_line_once()
    {
        Storm.Require();
        await using CrashingCluster cluster = new(Nodes, output);
        string rest = $"http://127.0.0.1:{Ports.Next()}", file = Path.Combine(_directory.Path, "lines.txt");
        cluster.Add(await WorkerAsync("org.apache.kafka.connect.cli.ConnectDistributed", $"""
            bootstrap.servers={cluster.Bootstrap}
            listeners={rest}
            group.id=connect
            exactly.once.source.support=enabled
            key.converter=org.apache.kafka.connect.storage.StringConverter
            value.converter=org.apache.kafka.connect.storage.StringConverter
            config.storage.topic=configs
            offset.storage.topic=offsets
            status.storage.topic=statuses
            {WorkerSettings("")}
            """));
        await cluster.StartAsync();
        await cluster.CreateTopicsAsync(1, "lines");
        // After a full batch, the connector keeps the lines in its buffer until the file grows again.
        Dictionary<string, string> source = new() { ["connector.class"] = "FileStreamSource", ["file"] = file, ["topic"] = "lines", ["batch.size"] = $"{Total}", ["exactly.once.support"] = "required" };
        await cluster.UntilAsync("the worker has accepted the connector", () => PutAsync($"{rest}/connectors/lines/config", source));
        await using CommittedReader lines = new(cluster.Bootstrap, "lines", 1);

        await StormAsync(cluster, first => File.AppendAllLinesAsync(file, Numbers(first, Step)), lines);

        Assert.Equal(Numbers(0, Total), (await lines.FinishAsync()).Select(static record => record.Value));

        static IEnumerable<string> Numbers(int first, int count) => Enumerable.Range(first, count).Select(static number => $"{number}");
    }

    /// <summary>With two workers and a broker of Apache Kafka, even the small size costs nearly as much as both other tests.</summary>
    [Fact]
    public async Task MirrorMaker_copies_each_record_once_to_and_from_Apache_Kafka()
    {
        Storm.Require();
        await using CrashingCluster theirs = new(1, output, BrokerKind.Apache), ours = new(Nodes, output);
        ours.Add(await WorkerAsync("org.apache.kafka.connect.mirror.MirrorMaker", $"""
            clusters=ours,theirs
            ours.bootstrap.servers={ours.Bootstrap}
            theirs.bootstrap.servers={theirs.Bootstrap}
            ours->theirs.enabled=true
            theirs->ours.enabled=true
            ours.exactly.once.source.support=enabled
            theirs.exactly.once.source.support=enabled
            dedicated.mode.enable.internal.rest=true
            listeners=http://127.0.0.1:{Ports.Next()}
            topics=orders
            replication.factor=-1
            checkpoints.topic.replication.factor=-1
            heartbeats.topic.replication.factor=-1
            offset-syncs.topic.replication.factor=-1
            {WorkerSettings("ours.")}
            {WorkerSettings("theirs.")}
            """));
        await Task.WhenAll(ours.StartAsync("orders"), theirs.StartAsync("orders"));
        await using CommittedReader here = new(ours.Bootstrap, "theirs.orders", CrashingCluster.Partitions), there = new(theirs.Bootstrap, "ours.orders", CrashingCluster.Partitions);

        await StormAsync(ours, first => Task.WhenAll(ours.WriteAsync("orders", first, Step), theirs.WriteAsync("orders", first, Step)), here, there);

        await theirs.EndClientsAsync();
        await CrashingCluster.AssertCopyAsync(here, Total);
        await CrashingCluster.AssertCopyAsync(there, Total);
    }

    private static string TwoWords(int line) => $"word{line % 7} word{line % 101}";

    private static async Task AssertCountsAsync(CommittedReader counts, int lines)
    {
        var counted = (await counts.FinishAsync()).ToLookup(static record => record.Key, static record => int.Parse(record.Value));
        var words = Enumerable.Range(0, lines).SelectMany(static line => TwoWords(line).Split(' ')).CountBy(static word => word);
        Assert.All(words, word => Assert.Equal(Enumerable.Range(1, word.Value), counted[word.Key]));
    }

    /// <summary>Moves all other partitions off a node, so that its freeze holds up the commit, and no request before it.</summary>
    private static async Task LeaveOnlyTransactionsAsync(CrashingCluster cluster, int node)
    {
        ImmutableArray<int> others = [.. Enumerable.Range(1, Nodes).Where(id => id != node)];
        var topics = await cluster.Admin.ListTopicsAsync(new ListTopicsOptions { ListInternal = true });
        var targets = topics.Where(static topic => topic.Name != "__transaction_state")
            .SelectMany(static topic => Enumerable.Range(0, CrashingCluster.Partitions).Select(index => new TopicPartition(topic.Name, index)))
            .ToDictionary(static partition => partition, _ => (ImmutableArray<int>?)others);
        (await cluster.Admin.AlterPartitionReassignmentsAsync(targets)).EnsureSuccess();
        await cluster.UntilAsync("the partitions have moved", async () => (await cluster.Admin.ListPartitionReassignmentsAsync()).IsEmpty);
    }

    private Task<ClientProcess> WordCountAsync(CrashingCluster cluster, params string[] settings)
    {
        string program = Path.Combine(Repository.Root, "tests", "Barnabas.Interop.Tests", "Transactions", "WordCount.java");
        return ApacheApplication.OfAsync("kafka-streams", program, [cluster.Bootstrap, _directory.Path, .. settings]);
    }

    /// <summary>Feeds the application in steps, never far ahead of its output, so that each kill finds it at work.</summary>
    private async Task StormAsync(CrashingCluster cluster, Func<int, Task> feed, params CommittedReader[] readers)
    {
        int fed = 0;
        for (int round = 1; round <= KilledNodes + 1; round++)
        {
            await FeedUntilAsync((round * Portion) - (Portion / 2));
            output.WriteLine($"Killing {(round <= KilledNodes ? $"node {round}" : "the application")} with {readers[0].Count} of {fed} records committed");
            await (round <= KilledNodes ? cluster.CrashAsync(round, () => FeedUntilAsync(round * Portion)) : cluster.KillClientsAsync());
        }

        await FeedUntilAsync(Total);
        Assert.NotEmpty(await cluster.Admin.ListTransactionsAsync());
        await cluster.EndClientsAsync();

        Task FeedUntilAsync(int records) => cluster.UntilAsync($"{records} records are committed", async () =>
        {
            int committed = readers.Min(static reader => reader.Count);
            if (fed < Math.Min(Total, committed + (Portion / 4)))
            {
                await feed(fed);
                fed += Step;
            }

            return committed >= records;
        });
    }

    private Task<ClientProcess> WorkerAsync(string main, string properties)
    {
        string file = Path.Combine(_directory.Path, "worker.properties");
        File.WriteAllText(file, properties);
        return ApacheApplication.OfAsync("connect-runtime", main, file);
    }

    /// <summary>A worker that starts quickly, and takes over the tasks of its killed predecessor at once.</summary>
    private static string WorkerSettings(string prefix) => $"""
        {prefix}plugin.discovery=service_load
        {prefix}scheduled.rebalance.max.delay.ms=0
        {prefix}offset.storage.partitions=1
        {prefix}config.storage.replication.factor=-1
        {prefix}offset.storage.replication.factor=-1
        {prefix}status.storage.replication.factor=-1
        """;

    private static async Task<bool> PutAsync(string address, Dictionary<string, string> configuration)
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        try
        {
            using var response = await client.PutAsJsonAsync(address, configuration);
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            // The worker does not listen yet.
            return false;
        }
    }
}
