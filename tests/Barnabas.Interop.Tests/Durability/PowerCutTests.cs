using Barnabas.Interop.Tests.Clusters;

namespace Barnabas.Interop.Tests.Durability;

/// <summary>All nodes lose their power under load, again and again. They have no setting for flushes.</summary>
public sealed class PowerCutTests(ITestOutputHelper output)
{
    private const int Cuts = 3;
    private const int Partitions = 12;
    private const int SuccessesBetweenCuts = 30;

    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan SlowSync = TimeSpan.FromMilliseconds(15);

    public enum Load
    {
        /// <summary>All flushes use the journal.</summary>
        Small,

        /// <summary>Some flushes are too large for the journal.</summary>
        Large,

        /// <summary>Syncs are so slow that the journal's rounds overlap.</summary>
        SlowSyncs,
    }

    public static MatrixTheoryData<string, short, Load> Cases => new(["ext4", "xfs"], [1, 3], Enum.GetValues<Load>());

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task No_acknowledged_record_commit_or_transaction_is_lost(string fileSystem, short nodes, Load load)
    {
        Storm.Require();
        LoopDisk[] disks = [.. Enumerable.Range(0, nodes).Select(_ => new LoopDisk(fileSystem))];
        try
        {
            foreach (LoopDisk disk in disks)
            {
                await disk.CreateAsync();
            }

            await RunAsync(disks, load);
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
        Directory.EnumerateFiles(Path.Combine(node.DataDirectory, $"{ConfirmedWork.Payments}-0"), "*.journal-*").Any();

    /// <summary>Only a process that is started under the filter can get slow syncs.</summary>
    private static Task RestartAsync(Cluster cluster, Load load) => Task.WhenAll(cluster.Nodes.Select(
        node => load == Load.SlowSyncs ? SyncFault.RunAsync(node.StartAsync).Unwrap() : node.StartAsync()));

    private async Task RunAsync(LoopDisk[] disks, Load load)
    {
        await using Cluster cluster = await StartAsync(disks);
        await cluster.CreateTopicAsync(cluster.Brokers[0], Partitions, (short)disks.Length, ConfirmedWork.Orders);
        await cluster.CreateTopicAsync(cluster.Brokers[0], Partitions, (short)disks.Length, ConfirmedWork.Payments);
        var work = new ConfirmedWork(cluster.Bootstrap, Partitions) { HasLargeRecords = load == Load.Large };
        using SyncFault? slow = load == Load.SlowSyncs ? SyncFault.Delay(IsOnDisks, static _ => Task.Delay(SlowSync)) : null;
        if (slow is not null)
        {
            await Task.WhenAll(cluster.Nodes.Select(static node => node.KillAsync()));
            await RestartAsync(cluster, load);
            await slow.Hit.WaitAsync(Bound);
        }

        for (int cut = 1; cut <= Cuts; cut++)
        {
            await WorkUntilCutAsync(work, cluster, disks);
            await Task.WhenAll(disks.Select(static disk => disk.RestorePowerAsync()));
            Array.ForEach(cluster.Brokers, ForgetEnds);
            if (cut == Cuts)
            {
                // After the other cuts, the start replays the journal.
                await Task.WhenAll(cluster.Brokers.Select(static node => node.ReplayJournalAsync()));
            }

            await RestartAsync(cluster, load);

            await work.AssertNothingIsLostAsync();
            output.WriteLine($"Cut {cut}: {work}");
        }

        bool IsOnDisks(string path) => disks.Any(disk => path.StartsWith(disk.Path, StringComparison.Ordinal));
    }

    private static async Task WorkUntilCutAsync(ConfirmedWork work, Cluster cluster, LoopDisk[] disks)
    {
        using var stop = new CancellationTokenSource();
        Task[] clients = work.Start(stop.Token);
        try
        {
            long enough = work.Progress + SuccessesBetweenCuts;
            await Poll.UntilAsync("all clients succeed", Bound, () => work.Progress >= enough || clients.Any(static one => one.IsFaulted));
            Assert.All(clients, static client => Assert.False(client.IsFaulted, client.Exception?.ToString()));
            Assert.All(cluster.Brokers, static node => Assert.True(UsesJournal(node)));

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
