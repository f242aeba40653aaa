using System.Diagnostics;
using System.Globalization;
using Barnabas.Client.Consuming;
using Barnabas.Interop.Tests.Clusters;
using Barnabas.Interop.Tests.Verification.Histories;

namespace Barnabas.Interop.Tests.Verification;

/// <summary>
/// Records what clients see of three processes under faults, and checks that history: docs/design/verification.md. By default there is one kill, one pause and one cut.
/// <c>./verify.sh</c> sets BARNABAS_VERIFY_MINUTES for a longer run.
/// </summary>
public sealed class VerificationTests(ITestOutputHelper output)
{
    private const int Nodes = 3;
    private const int WritesBetweenFaults = 3;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Length = TimeSpan.FromMinutes(double.Parse(Environment.GetEnvironmentVariable("BARNABAS_VERIFY_MINUTES") ?? "0", CultureInfo.InvariantCulture));

    private static readonly (string, string)[] Settings =
    [
        ("min.insync.replicas", "2"), ("offsets.topic.replication.factor", "3"), ("offsets.topic.num.partitions", "3"),
        ("transaction.state.log.replication.factor", "3"), ("transaction.state.log.num.partitions", "3"), ("transaction.state.log.min.isr", "2"),
        ("transaction.abort.timed.out.transaction.cleanup.interval.ms", "1000"), ("replica.lag.time.max.ms", "5000"), ("leader.imbalance.check.interval.seconds", "5"),
    ];

    private readonly Recorder _recorder = new();
    private readonly Random _random = new();

    [Fact]
    public async Task Clients_see_only_the_anomalies_that_Kafka_allows()
    {
        using ClusterNetwork network = await ClusterNetwork.CreateAsync(Nodes);
        await using Cluster cluster = await Cluster.StartAsync(network, areSeparate: false, Settings);
        try
        {
            await cluster.CreateTopicAsync(cluster.Brokers[0], Role.Partitions, Nodes, Role.Topic);
            await WorkAsync(cluster.Bootstrap, new(cluster, network));
            bool isDrained = await DrainAsync(cluster.Bootstrap);
            Judge(_recorder.History);
            Assert.True(isDrained, $"A transaction hangs: read_committed has not reached the high watermark within {Patience.TotalSeconds} s.");
            Assert.All(cluster.Nodes, static node => Assert.True(node.IsAlive, node.Log));
        }
        finally
        {
            Save(cluster);
        }
    }

    /// <summary>Waits until each worker has committed again.</summary>
    private static Task ProgressAsync(Worker[] workers, Task[] running) => Task.WhenAll(workers.Zip(running, static (worker, run) =>
    {
        int enough = worker.Writes + WritesBetweenFaults;
        return Poll.UntilAsync($"{worker.Name} commits in a healthy cluster", Patience, () =>
        {
            Assert.False(run.IsFaulted, run.Exception?.ToString());
            return worker.Writes >= enough;
        });
    }));

    private async Task WorkAsync(string bootstrap, Nemesis nemesis)
    {
        using CancellationTokenSource ending = new();
        Worker[] workers = [.. Role.All.Select(role => new Worker(bootstrap, role, _recorder, new Random(_random.Next())))];
        Task[] running = [.. workers.Select(worker => Task.Factory.StartNew(() => worker.Run(ending.Token), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default))];
        try
        {
            await ProgressAsync(workers, running);
            foreach (var (fault, duration) in Faults())
            {
                int node = 1 + _random.Next(Nodes);
                string what = $"{fault}{(fault == Fault.KillAll ? "" : $" node {node}")} for {duration.TotalSeconds:0.0} s";
                output.WriteLine(what);
                _recorder.Note(what);
                Func<Task> repair = await nemesis.StrikeAsync(fault, node);
                await Task.Delay(duration);
                await repair();
                _recorder.Note("repaired");
                await ProgressAsync(workers, running);
            }
        }
        finally
        {
            Array.ForEach(workers, worker => _recorder.Note($"{worker}"));
            await ending.CancelAsync();
        }

        await Task.WhenAll(running).WaitAsync(Patience);
    }

    /// <summary>The first faults outlast a broker's session, so that leaders change. Later ones may end at any stage of that, or outlast a transaction.</summary>
    private IEnumerable<(Fault Fault, TimeSpan Duration)> Faults()
    {
        var clock = Stopwatch.StartNew();
        foreach (Fault fault in (Fault[])[Fault.Kill, Fault.Pause, Fault.Isolate])
        {
            yield return (fault, TimeSpan.FromMilliseconds(2 * BrokerProcess.ShortSessionMs));
        }

        while (clock.Elapsed < Length)
        {
            yield return (_random.GetItems(Enum.GetValues<Fault>(), 1)[0], TimeSpan.FromMilliseconds(1.5 * Role.TimeoutMs * _random.NextDouble()));
        }
    }

    /// <summary>Reads everything once more. Returns false if that does not get as far as the high watermarks.</summary>
    private async Task<bool> DrainAsync(string bootstrap)
    {
        await using var uncommitted = new KafkaConsumer<byte[]?, long>(
            new ConsumerOptions { BootstrapServers = bootstrap, IsolationLevel = IsolationLevel.ReadUncommitted });
        await using var consumer = new KafkaConsumer<byte[]?, long>(new ConsumerOptions { BootstrapServers = bootstrap, IsolationLevel = IsolationLevel.ReadCommitted });
        var ends = await uncommitted.EndOffsetsAsync(OurSession.Partitions);
        consumer.Assign(OurSession.Partitions);
        consumer.SeekToBeginning(OurSession.Partitions);
        var clock = Stopwatch.StartNew();
        foreach (var (partition, end) in ends)
        {
            while (await consumer.PositionAsync(partition) < end)
            {
                if (clock.Elapsed > Patience)
                {
                    return false;
                }

                var read = await consumer.PollAsync(TimeSpan.FromMilliseconds(200));
                _recorder.Add(new("final", Outcome.Committed, [.. read.Select(static record => new Step.Polled(record.Partition, record.Offset, record.Value))]));
            }
        }

        return true;
    }

    private void Judge(IReadOnlyList<Operation> history)
    {
        var findings = HistoryChecker.Check(history);
        output.WriteLine($"Operations: {string.Join(", ", history.CountBy(static operation => operation.Outcome).Select(static count => $"{count.Value} {count.Key}"))}");
        output.WriteLine($"Records: {history.Sum(static operation => operation.Sends.Count())} sent, {history.Sum(static operation => operation.Polls.Count())} polled");
        foreach (var kind in findings.GroupBy(static finding => finding.Anomaly))
        {
            output.WriteLine($"{(kind.First().IsAllowed ? "allowed" : "FORBIDDEN")} {kind.Key}: {kind.Count()}, first in {kind.First()}");
        }

        Assert.DoesNotContain(findings, static finding => !finding.IsAllowed);
    }

    private void Save(Cluster cluster)
    {
        string directory = Directory.CreateDirectory(Path.Combine(Repository.Root, "artifacts", "verify", $"{DateTime.Now:yyyyMMdd-HHmmss}")).FullName;
        _recorder.Save(directory);
        foreach (BrokerProcess node in cluster.Nodes)
        {
            File.WriteAllText(Path.Combine(directory, $"node-{cluster.IdOf(node)}.log"), node.Log);
        }

        output.WriteLine($"History and logs: {directory}");
    }
}
