using Barnabas.Interop.Tests.Hostile;

namespace Barnabas.Interop.Tests.Clusters;

/// <summary>
/// The rows of docs/operate/bad-day.md, with their commands. <see cref="LostMajorityTests"/> has the lost majority, and
/// RollingUpgradeTests the way back from an upgrade.
/// </summary>
public sealed class BadDayTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(90);

    [Fact]
    public async Task A_shorter_retention_frees_a_full_disk()
    {
        await using var disk = await SmallDisk.MountAsync(64);
        await using Cluster cluster = await Cluster.StartAsync(
            node =>
            {
                node.Set("log.dirs", Path.Combine(disk.Path, "data"));
                node.Set("log.initial.task.delay.ms", "0");
                node.Set("log.retention.check.interval.ms", "500");
                node.Set("log.segment.delete.delay.ms", "0");
            },
            BrokerKind.Barnabas);
        BrokerProcess broker = cluster.Brokers[0];
        await NumberedRecords.CreateAsync(broker, "orders", "1");
        await NumberedRecords.CreateAsync(broker, "clicks", "1", "--config", "segment.bytes=4194304");
        await cluster.WriteAsync("orders", 0, 1000);
        string flood = string.Concat(Enumerable.Repeat(new string('x', 99_999) + "\n", 800));
        (await Tool.KcatAsync(cluster.Bootstrap, "-P -t clicks -X message.timeout.ms=10000", flood)).Failed();

        await RunAsync(broker, "configs --alter --topic clicks --add-config retention.ms=1000");

        await cluster.WriteAsync("orders", 1000, 10);
        await cluster.AssertRecordsAsync("orders", 1010);
    }

    [Fact]
    public async Task Records_outlast_a_lost_disk_a_lost_node_and_a_power_failure()
    {
        await using Cluster cluster = await Cluster.StartAsync(
            static node => node.Set("log.dirs", $"{node.Directory}/first,{node.Directory}/second"),
            BrokerKind.Barnabas,
            BrokerKind.Barnabas,
            BrokerKind.Barnabas);
        BrokerProcess[] nodes = cluster.Brokers;

        // The first directory gets the first topic, so the second one gets orders.
        await NumberedRecords.CreateAsync(nodes[0], "filler", "1:2:3");
        await NumberedRecords.CreateAsync(nodes[0], "orders", "1:2:3", "--config", "min.insync.replicas=2", "--config", "barnabas.flush.before.ack=false");
        await cluster.WriteAsync("orders", 0, 1000);

        await nodes[0].KillAsync();
        Directory.Delete(Path.GetDirectoryName(LogOf(nodes[0]))!, recursive: true);
        await nodes[0].FormatAsync("--replace");
        await nodes[0].StartAsync();
        await UntilReplicatedAsync(nodes[0]);
        await cluster.WriteAsync("orders", 1000, 1000);

        await nodes[1].KillAsync();
        Array.ForEach(Directory.GetDirectories(nodes[1].Directory), static directory => Directory.Delete(directory, recursive: true));
        await nodes[1].FormatAsync("--replace");
        await nodes[1].StartAsync();
        await UntilReplicatedAsync(nodes[1]);
        await cluster.WriteAsync("orders", 2000, 1000);

        // Two replicas lose what they had not flushed.
        await Task.WhenAll(nodes.Select(static node => node.FreezeAsync()));
        await Task.WhenAll(nodes.Select(static node => node.KillAsync()));
        foreach (BrokerProcess node in nodes[1..])
        {
            using FileStream segment = File.OpenWrite(Directory.GetFiles(LogOf(node), "*.log").Single());
            segment.SetLength(segment.Length / 2);
        }

        await Task.WhenAll(nodes.Select(static node => node.StartAsync()));
        await cluster.WriteAsync("orders", 3000, 10);
        await cluster.AssertRecordsAsync("orders", 3010);
    }

    private static string LogOf(BrokerProcess node) => Directory.GetDirectories(node.Directory, "orders-0", SearchOption.AllDirectories).Single();

    private static async Task<string> RunAsync(BrokerProcess broker, string command) =>
        (await Tool.RunAsync(BrokerProcess.Executable(), [.. command.Split(' '), "--bootstrap-server", broker.Bootstrap])).Succeeded().Out;

    private static Task UntilReplicatedAsync(BrokerProcess broker) => Poll.UntilAsync(
        "all replicas are in sync", Bound, async () => await RunAsync(broker, "topics --describe --under-replicated-partitions") is "");
}
