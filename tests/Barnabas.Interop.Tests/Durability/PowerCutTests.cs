using Barnabas.Interop.Tests.Clusters;

namespace Barnabas.Interop.Tests.Durability;

/// <summary>All nodes lose their power under load, again and again. They have no setting for flushes.</summary>
public sealed class PowerCutTests(ITestOutputHelper output)
{
    private const int Cuts = 3;
    private const int SuccessesBetweenCuts = 30;

    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);

    [Theory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(3, false)]
    [InlineData(3, true)]
    public async Task No_acknowledged_record_commit_or_transaction_is_lost(short nodes, bool hasJournal)
    {
        Storm.Require();
        LoopDisk[] disks = [.. Enumerable.Range(0, nodes).Select(static _ => new LoopDisk())];
        try
        {
            foreach (LoopDisk disk in disks)
            {
                await disk.CreateAsync();
            }

            await RunAsync(disks, hasJournal);
        }
        finally
        {
            foreach (LoopDisk disk in disks)
            {
                await disk.DisposeAsync();
            }
        }
    }

    private static Task<Cluster> StartAsync(LoopDisk[] disks)
    {
        var unused = new Queue<LoopDisk>(disks);
        return Cluster.StartAsync(Prepare, Array.ConvertAll(disks, static _ => BrokerKind.Barnabas));

        void Prepare(BrokerProcess node)
        {
            node.Set("log.dirs", Path.Combine(unused.Dequeue().Path, "data"));
            node.Set("min.insync.replicas", $"{Math.Min(disks.Length, 2)}");
            foreach (string topic in (string[])["offsets.topic", "transaction.state.log"])
            {
                node.Set($"{topic}.replication.factor", $"{disks.Length}");
                node.Set($"{topic}.num.partitions", "3");
            }
        }
    }

    /// <summary>A machine that restarts no longer has the ends of the logs, by which a killed broker proves that it lost nothing.</summary>
    private static void ForgetEnds(BrokerProcess node)
    {
        string id = File.ReadLines(Path.Combine(node.DataDirectory, "meta.properties"))
            .Single(static line => line.StartsWith("directory.id=", StringComparison.Ordinal)).Split('=')[1];
        File.Delete($"/dev/shm/barnabas-ends-{id}");
        File.Delete(Path.Combine(Path.GetTempPath(), $"barnabas-ends-{id}"));
    }

    private static bool UsesJournal(BrokerProcess node) =>
        Directory.EnumerateFiles(Path.Combine(node.DataDirectory, $"{ConfirmedWork.Orders}-0"), "*.journal-*").Any();

    private async Task RunAsync(LoopDisk[] disks, bool hasJournal)
    {
        // A journal needs eight busy logs. The commits and the transactions have one each.
        int partitions = hasJournal ? 12 : 2;
        await using Cluster cluster = await StartAsync(disks);
        await cluster.CreateTopicAsync(cluster.Brokers[0], partitions, (short)disks.Length, ConfirmedWork.Orders);
        await cluster.CreateTopicAsync(cluster.Brokers[0], partitions, (short)disks.Length, ConfirmedWork.Payments);
        var work = new ConfirmedWork(cluster.Bootstrap, partitions);
        for (int cut = 1; cut <= Cuts; cut++)
        {
            await WorkUntilCutAsync(work, cluster, disks, hasJournal);
            await Task.WhenAll(disks.Select(static disk => disk.RestorePowerAsync()));
            Array.ForEach(cluster.Brokers, ForgetEnds);
            await Task.WhenAll(cluster.Nodes.Select(static node => node.StartAsync()));

            await work.AssertNothingIsLostAsync();
            output.WriteLine($"Cut {cut}: {work}");
        }
    }

    private static async Task WorkUntilCutAsync(ConfirmedWork work, Cluster cluster, LoopDisk[] disks, bool hasJournal)
    {
        using var stop = new CancellationTokenSource();
        Task[] clients = work.Start(stop.Token);
        try
        {
            await Poll.UntilAsync("all nodes use their journal", Bound, () => !hasJournal || cluster.Brokers.All(UsesJournal));
            long enough = work.Progress + SuccessesBetweenCuts;
            await Poll.UntilAsync("all clients succeed", Bound, () => work.Progress >= enough || clients.Any(static one => one.IsFaulted));
            Assert.All(clients, static client => Assert.False(client.IsFaulted, client.Exception?.ToString()));
            Assert.All(cluster.Brokers, node => Assert.Equal(hasJournal, UsesJournal(node)));

            // The processes end first, so that none of them reacts to the errors of its disk.
            await Task.WhenAll(cluster.Nodes.Select(static node => node.KillAsync()));
            Array.ForEach(disks, static disk => disk.CutPower());
        }
        finally
        {
            await stop.CancelAsync();
        }

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(clients).WaitAsync(Bound));
    }
}
