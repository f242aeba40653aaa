using System.Globalization;

namespace Barnabas.Interop.Tests.Clusters;

/// <summary>A broker of ours has the last copy of the metadata, because its controller has founded the cluster again.</summary>
public sealed class OtherHistoryTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(90);

    [Theory]
    [InlineData(BrokerKind.Apache)]
    [InlineData(BrokerKind.Apache39)]
    [InlineData(BrokerKind.Apache44)]
    public async Task A_broker_tells_the_histories_of_Apache_Kafkas_controllers_apart(BrokerKind kind)
    {
        if (kind != BrokerKind.Apache)
        {
            Storm.Require();
        }

        var controller = new BrokerProcess(
            kind, null, ("metadata.max.idle.interval.ms", "50"), ("metadata.log.max.snapshot.interval.ms", "1000"));
        var broker = new BrokerProcess(BrokerKind.Barnabas);
        await using Cluster cluster = await Cluster.StartAsync(controller, broker);
        await NumberedRecords.CreateAsync(broker, "orders", "2");
        await cluster.WriteAsync("orders", 0, 100);
        await broker.StopAsync();
        long committed = FilesOf(broker, "*.committed.deleted").Max(OffsetOf);
        await UntilSnapshotAsync(controller, committed);
        await controller.KillAsync();
        string kept = Path.Combine(controller.Directory, "kept");
        Directory.Move(controller.DataDirectory, kept);
        byte[][] before = MetadataOf(broker);

        // By epochs and offsets, the new log continues the old one.
        await controller.StartAsync();
        await UntilSnapshotAsync(controller, committed + 10);
        await AssertStopsAsync();

        // After an upgrade, no note says how much is committed.
        Array.ForEach(FilesOf(broker, "*.committed.deleted"), File.Delete);
        await AssertStopsAsync();

        await controller.KillAsync();
        Directory.Delete(controller.DataDirectory, recursive: true);
        Directory.Move(kept, controller.DataDirectory);
        await controller.StartAsync();
        await broker.StartAsync();
        await cluster.WriteAsync("orders", 100, 10);
        await cluster.AssertRecordsAsync("orders", 110);

        async Task AssertStopsAsync()
        {
            int logged = broker.Log.Length;
            await Assert.ThrowsAsync<InvalidOperationException>(broker.StartAsync);
            await Poll.UntilAsync("the broker has named the remedy", Bound, () =>
                broker.Log[logged..].Contains("Most controllers seem to have lost their disks", StringComparison.Ordinal));
            Assert.Equal(before, MetadataOf(broker));
        }
    }

    [Fact]
    public async Task A_broker_keeps_its_logs_for_a_snapshot_that_it_cannot_verify()
    {
        var controller = new BrokerProcess(
            BrokerKind.Apache, null, ("metadata.max.idle.interval.ms", "50"), ("metadata.log.max.snapshot.interval.ms", "1000"));
        var broker = new BrokerProcess(BrokerKind.Barnabas);
        await using Cluster cluster = await Cluster.StartAsync(controller, broker);
        await NumberedRecords.CreateAsync(broker, "orders", "2");
        await cluster.WriteAsync("orders", 0, 100);
        await broker.StopAsync();
        await controller.KillAsync();
        long end = FilesOf(broker, "*.committed.deleted").Max(OffsetOf);
        string kept = Path.Combine(controller.Directory, "kept");
        Directory.Move(controller.DataDirectory, kept);

        await StartTrimmedAsync(controller, end + 50);
        await broker.StartAsync();
        await Poll.UntilAsync("the partition is set aside", Bound, () => StraysOf("orders").Length > 0);
        await broker.KillAsync();
        await controller.KillAsync();
        Assert.Contains(Assert.Single(StraysOf("__cluster_metadata")), broker.Log, StringComparison.Ordinal);

        Directory.Delete(broker.PartitionDirectory("__cluster_metadata", 0), recursive: true);
        Array.ForEach(["__cluster_metadata", "orders"], topic => Directory.Move(StraysOf(topic).Single(), broker.PartitionDirectory(topic, 0)));
        Directory.Delete(controller.DataDirectory, recursive: true);
        Directory.Move(kept, controller.DataDirectory);
        await controller.StartAsync();
        await broker.StartAsync();
        await cluster.WriteAsync("orders", 100, 10);
        await cluster.AssertRecordsAsync("orders", 110);

        string[] StraysOf(string topic) => Directory.GetDirectories(broker.DataDirectory, $"{topic}-0.*-stray");
    }

    [Fact]
    public async Task Retention_from_an_older_disk_waits_until_the_copy_of_the_metadata_is_deleted()
    {
        Storm.Require();
        var controller = new BrokerProcess(
            BrokerKind.Apache, null, ("metadata.max.idle.interval.ms", "50"), ("metadata.log.max.snapshot.interval.ms", "1000"));
        var broker = new BrokerProcess(BrokerKind.Barnabas, null, ("log.retention.check.interval.ms", "100"), ("log.initial.task.delay.ms", "0"));
        await using Cluster cluster = await Cluster.StartAsync(controller, broker);
        await NumberedRecords.CreateAsync(broker, "orders", "2", "--config", "retention.ms=1");
        string older = Path.Combine(controller.Directory, "older");
        await controller.KillAsync();
        TemporaryDirectory.Copy(controller.DataDirectory, older);
        await controller.StartAsync();
        string[] alter = ["--bootstrap-server", broker.Bootstrap, "--alter", "--topic", "orders", "--add-config", "retention.ms=-1"];
        (await broker.ToolAsync("configs", alter)).Succeeded();

        // A broker that serves a later topic has applied that setting.
        await NumberedRecords.CreateAsync(broker, "later", "2");
        await cluster.WriteAsync("later", 0, 1);
        await cluster.WriteAsync("orders", 0, 100);
        await broker.KillAsync();
        await controller.KillAsync();
        Directory.Delete(controller.DataDirectory, recursive: true);
        Directory.Move(older, controller.DataDirectory);
        await controller.StartAsync();

        // Retention runs ten times a second, so it has run several times while the tool and the consumer start.
        string[] describe = ["--bootstrap-server", broker.Bootstrap, "--describe", "--topic", "orders"];
        for (int start = 0; start < 2; start++)
        {
            int logged = broker.Log.Length;
            await broker.StartAsync();
            await Poll.UntilAsync("the broker has paused its cleanup", Bound, () =>
                broker.Log[logged..].Contains("Retention and compaction are paused on this node", StringComparison.Ordinal));
            await Poll.UntilAsync("the broker has the older retention", Bound, async () =>
                (await broker.ToolAsync("configs", describe)).Out.Contains("retention.ms=1 ", StringComparison.Ordinal));
            await cluster.AssertRecordsAsync("orders", 100);
            await broker.StopAsync();
        }

        await broker.StartAsync();
        Directory.Delete(Directory.GetDirectories(broker.DataDirectory, "__cluster_metadata-0.*-stray").Single(), recursive: true);
        await Poll.UntilAsync("orders is empty", Bound, async () =>
            await Tool.KcatAsync(cluster.Bootstrap, "-C -t orders -e -q") is { ExitCode: 0, Lines: [] });
    }

    /// <summary>Deletes the log by hand, because Apache Kafka applies retention only once a minute.</summary>
    private static async Task StartTrimmedAsync(BrokerProcess controller, long offset)
    {
        await controller.StartAsync();
        await UntilSnapshotAsync(controller, offset);
        await controller.KillAsync();
        string latest = FilesOf(controller, "*.checkpoint").Order().Last();
        Array.ForEach([.. FilesOf(controller, "0*").Except([latest]), .. FilesOf(controller, "leader-epoch-checkpoint")], File.Delete);
        await controller.StartAsync();
    }

    private static Task UntilSnapshotAsync(BrokerProcess node, long offset) =>
        Poll.UntilAsync($"a snapshot is beyond {offset}", Bound, () => FilesOf(node, "*.checkpoint").Any(file => OffsetOf(file) > offset));

    private static byte[][] MetadataOf(BrokerProcess node) =>
        [.. FilesOf(node, "*.log").Concat(FilesOf(node, "*.checkpoint*")).Order().Select(File.ReadAllBytes)];

    private static long OffsetOf(string file) => long.Parse(Path.GetFileName(file).Split('-', '.')[0], CultureInfo.InvariantCulture);

    private static string[] FilesOf(BrokerProcess node, string pattern) =>
        node.PartitionDirectory("__cluster_metadata", 0) is var log && Directory.Exists(log) ? Directory.GetFiles(log, pattern) : [];
}
