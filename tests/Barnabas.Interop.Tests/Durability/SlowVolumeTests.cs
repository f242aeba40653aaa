using System.Diagnostics;

namespace Barnabas.Interop.Tests.Durability;

/// <summary>Nodes on healthy disks that do few syncs a second. Some bounds are times, so the tests run alone.</summary>
[CollectionDefinition(nameof(SlowVolumeTests), DisableParallelization = true)]
[Collection(nameof(SlowVolumeTests))]
public sealed class SlowVolumeTests(ITestOutputHelper output)
{
    private const string Topic = SlowNode.Topic;

    [Fact]
    public async Task A_serial_drive_serves_wide_writes_with_few_syncs_also_after_a_pause()
    {
        const int Partitions = 60;
        const int Writes = 10;
        Storm.Require();
        await using var node = new SlowNode(("num.io.threads", "8"));
        await node.StartWithTopicAsync(Partitions);
        node.Volume.Limit(latencyMs: 19, atOnce: 1);

        foreach (int pauseSeconds in new[] { 0, 4 })
        {
            // The pause is the input of this test.
            await Task.Delay(TimeSpan.FromSeconds(pauseSeconds));
            node.Volume.TakeSynced();
            for (int i = 0; i < Writes; i++)
            {
                await node.WriteToEachAsync(Partitions);
            }

            string[] synced = node.Volume.TakeSynced();
            Assert.DoesNotContain(synced, static path => path.Contains($"/{Topic}-", StringComparison.Ordinal));
            Assert.InRange(synced.Count(static path => path.Contains("/journal-", StringComparison.Ordinal)), Writes, 3 * Writes);
        }
    }

    [Fact]
    public async Task A_node_with_1000_written_partitions_stops_within_10_seconds()
    {
        const int Partitions = 1000;
        Storm.Require();
        await using var node = new SlowNode();
        await node.StartWithTopicAsync(Partitions);
        await node.WriteToEachAsync(Partitions);
        node.Volume.Limit(latencyMs: 15, atOnce: 256);
        node.Volume.TakeSynced();

        long began = Stopwatch.GetTimestamp();
        await node.Process.StopAsync();

        TimeSpan took = Stopwatch.GetElapsedTime(began);
        string[] synced = node.Volume.TakeSynced();
        output.WriteLine($"The stop took {took.TotalSeconds:F1} s and {synced.Length} syncs.");
        string[] segments = [.. synced.Where(static path => path.Contains($"/{Topic}-", StringComparison.Ordinal) && Path.GetExtension(path) == ".log")];
        Assert.Distinct(segments);
        Assert.True(File.Exists(Path.Combine(node.Process.DataDirectory, ".kafka_cleanshutdown")), node.Process.Log);
        Assert.InRange(took.TotalSeconds, 0, 10);
    }

    [Fact]
    public async Task First_writes_on_equal_serial_drives_make_no_node_sick()
    {
        const int Partitions = 120;
        Storm.Require();
        await using SlowCluster cluster = await SlowCluster.StartAsync(Partitions, output);
        cluster.Limit(latencyMs: 19, atOnce: 1);

        await cluster.WriteToEachAsync();
        await cluster.WriteToEachAsync();

        Assert.Empty(cluster.Verdicts);
    }

    [Fact]
    public async Task A_rolling_restart_on_volumes_with_120_syncs_a_second_delays_no_record_by_a_second()
    {
        const int Partitions = 300;
        const int RecordsPerSecond = 2000;
        Storm.Require();
        await using SlowCluster cluster = await SlowCluster.StartAsync(Partitions, output);
        await cluster.WriteToEachAsync();
        cluster.Limit(latencyMs: 1000.0 * 2 / 120, atOnce: 2);
        using var stopping = new CancellationTokenSource();
        Task<double> load = cluster.LongestWaitAsync(RecordsPerSecond, stopping.Token);

        try
        {
            foreach (SlowNode node in cluster.Nodes)
            {
                cluster.Note($"Node {Array.IndexOf(cluster.Nodes, node) + 1} stops.");
                await node.Process.StopAsync();
                cluster.Note($"It starts, after {node.Volume.TakeSynced().Length} syncs.");
                await node.StartAsync();
                await cluster.AwaitInSyncAsync();
                cluster.Note($"It is in sync, after {node.Volume.TakeSynced().Length} syncs.");
            }
        }
        finally
        {
            await stopping.CancelAsync();
            output.WriteLine($"The longest wait was {await load:F2} s.");
        }

        Assert.Empty(cluster.Verdicts);
        Assert.InRange(await load, 0, 1);
    }

    /// <summary>
    /// With the producer's timestamps, a delay of 0.1 s makes records late. Their notes then cost two syncs in each log, so
    /// the bound is wider, but writes must recover.
    /// </summary>
    [Theory]
    [InlineData(false, "LogAppendTime", 1)]
    [InlineData(true, "LogAppendTime", 1)]
    [InlineData(true, "CreateTime", 15)]
    public async Task Expiry_on_volumes_with_120_syncs_a_second_keeps_writes_going(bool isTiered, string timestamps, int maxSeconds)
    {
        const int Partitions = 300;
        const int RecordsPerSecond = 2 * Partitions;
        Storm.Require();
        using var store = new TemporaryDirectory();
        await using SlowCluster cluster = await SlowCluster.StartAsync(
            Partitions,
            output,
            ("log.retention.check.interval.ms", "10000"),
            ("log.initial.task.delay.ms", "0"),
            ("barnabas.remote.storage.url", new Uri(store.Path).AbsoluteUri),
            ("rlmm.config.remote.log.metadata.topic.num.partitions", "1"));
        await cluster.ConfigureTopicAsync(("remote.storage.enable", isTiered ? "true" : "false"), ("message.timestamp.type", timestamps));
        await cluster.WriteToEachAsync();
        cluster.Limit(latencyMs: 1000.0 * 2 / 120, atOnce: 2);
        using var stopping = new CancellationTokenSource();
        Task<double> load = cluster.LongestWaitAsync(RecordsPerSecond, stopping.Token);

        try
        {
            await cluster.WriteToEachAsync();
            cluster.Note("The retention becomes 10 s.");
            await cluster.ConfigureTopicAsync(("retention.ms", "10000"));

            // A tiered log expires by segment, and a directory closes two segments a second.
            await cluster.AwaitExpiryAsync(isTiered ? Partitions / 10 : Partitions);
            cluster.Note($"Records have expired, after {cluster.Nodes[0].Volume.TakeSynced().Length} syncs of a node.");
        }
        finally
        {
            await stopping.CancelAsync();
            output.WriteLine($"The longest wait was {await load:F2} s.");
        }

        Assert.Empty(cluster.Verdicts);
        Assert.InRange(await load, 0, maxSeconds);
    }
}
