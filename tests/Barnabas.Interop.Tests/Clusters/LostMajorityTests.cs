using Barnabas.Protocol.Records;

namespace Barnabas.Interop.Tests.Clusters;

/// <summary>Two of three controllers are given up, by the steps of docs/operate/lost-majority.md.</summary>
public sealed class LostMajorityTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(90);

    [Fact]
    public async Task The_survivor_keeps_all_records_and_an_old_voter_returns_only_as_a_new_one()
    {
        await using Cluster cluster = await Cluster.StartAsync(BrokerKind.Barnabas, BrokerKind.Barnabas, BrokerKind.Barnabas);
        BrokerProcess survivor = cluster.Controllers[0];
        BrokerProcess emptied = cluster.Controllers[1];
        BrokerProcess returning = cluster.Controllers[2];
        await NumberedRecords.CreateAsync(survivor, "orders", "2:3:1");
        await NumberedRecords.CreateAsync(survivor, "scratch", "2");
        await cluster.WriteAsync("orders", 0, 1000);

        Assert.Contains("Node 1 is running", (await RecoverAsync(survivor)).Failed().Error);
        await survivor.KillAsync();
        Assert.Contains("other controllers are running: 2 at", (await RecoverAsync(survivor, "--execute")).Failed().Error);
        await Task.WhenAll(emptied.KillAsync(), returning.KillAsync());
        Directory.Delete(emptied.DataDirectory, recursive: true);

        string preview = (await RecoverAsync(survivor)).Succeeded().Out;
        Assert.Contains("These nodes lose their vote: 2, 3.", preview);
        Assert.Contains("scratch-0: all records, because the partition has no other replica", preview);
        Assert.DoesNotContain("orders-0", preview);
        Assert.Empty(StraysOf(survivor));

        byte[] before = await File.ReadAllBytesAsync(FirstSegmentIn(MetadataOf(survivor)));
        (await RecoverAsync(survivor, "--execute")).Succeeded();
        Assert.Equal(before, await File.ReadAllBytesAsync(FirstSegmentIn(StraysOf(survivor).Single())));
        Assert.Contains("the only voter already", (await RecoverAsync(survivor, "--execute")).Succeeded().Out);
        await survivor.StartAsync();

        await Assert.ThrowsAsync<InvalidOperationException>(returning.StartAsync);
        await Poll.UntilAsync("the old voter has said what to do", Bound, () =>
            returning.Log.Contains($"move {MetadataOf(returning)} out of the log directories", StringComparison.Ordinal));
        Directory.Move(MetadataOf(returning), Path.Combine(returning.Directory, "old-metadata"));
        await emptied.FormatAsync("--replace");
        await Task.WhenAll(emptied.StartAsync(), returning.StartAsync());

        await Poll.UntilAsync("three nodes vote", Bound, async () =>
            (await survivor.ToolAsync("metadata-quorum", "--bootstrap-server", survivor.Bootstrap, "describe", "--status")).Lines
                .Any(static line => line.StartsWith("CurrentVoters:", StringComparison.Ordinal) && line.Split("\"id\"").Length == 4));
        await cluster.WriteAsync("orders", 1000, 10);
        await cluster.AssertRecordsAsync("orders", 1010);
    }

    [Fact]
    public async Task Brokers_that_are_ahead_of_the_survivor_keep_their_records()
    {
        await using Cluster cluster = await Cluster.StartSeparateAsync(BrokerKind.Barnabas, BrokerKind.Barnabas);
        BrokerProcess survivor = cluster.Controllers[0];
        BrokerProcess behind = cluster.Brokers[0];
        BrokerProcess ahead = cluster.Brokers[1];
        await NumberedRecords.CreateAsync(ahead, "orders", "4:5");
        await cluster.WriteAsync("orders", 0, 100);
        await Poll.UntilAsync("the survivor has the topic", Bound, () =>
            File.ReadAllBytes(FirstSegmentIn(MetadataOf(survivor))).AsSpan().IndexOf("orders"u8) >= 0);

        // The survivor goes on believing that broker 4 leads, which alone has a last batch.
        await survivor.KillAsync();
        await behind.StopAsync();
        await AppendUnconfirmedAsync(behind);
        await cluster.WriteAsync("orders", 100, 100);
        await NumberedRecords.CreateAsync(ahead, "late", "5");
        await cluster.WriteAsync("late", 0, 1);
        await Task.WhenAll(cluster.Controllers[1..].Select(static controller => controller.KillAsync()));

        (await RecoverAsync(survivor, "--execute")).Succeeded();
        UseBootstrapServers(cluster);
        await survivor.StartAsync();
        await Poll.UntilAsync("the running broker has stopped", Bound, () => !ahead.IsAlive);
        await Assert.ThrowsAsync<InvalidOperationException>(behind.StartAsync);
        Assert.All(cluster.Brokers, static broker => Assert.Single(StraysOf(broker)));
        await behind.StartAsync();
        await ahead.StartAsync();

        await cluster.WriteAsync("orders", 200, 10);
        await cluster.AssertRecordsAsync("orders", 210);
        Assert.NotEqual(0, new FileInfo(FirstSegmentIn(Directory.GetDirectories(ahead.DataDirectory, "late-0.*-stray").Single())).Length);
    }

    [Fact]
    public async Task The_outdated_retention_of_the_survivor_deletes_nothing_before_the_operator_has_looked()
    {
        await using Cluster cluster = await Cluster.StartSeparateAsync(BrokerKind.Barnabas, BrokerKind.Barnabas);
        BrokerProcess survivor = cluster.Controllers[0];
        BrokerProcess broker = cluster.Brokers[0];
        await NumberedRecords.CreateAsync(broker, "orders", "4", "--config", "retention.ms=1");
        await NumberedRecords.CreateAsync(broker, "clicks", "4", "--config", "retention.ms=1");
        await NumberedRecords.CreateAsync(broker, "canary", "4");
        await Poll.UntilAsync("the survivor has the topics", Bound, () =>
            File.ReadAllBytes(FirstSegmentIn(MetadataOf(survivor))).AsSpan().IndexOf("canary"u8) >= 0);
        await survivor.KillAsync();
        await Poll.UntilAsync("the retention is raised", Bound, () => AlterAsync("--topic", "orders", "--add-config", "retention.ms=-1"));
        await cluster.WriteAsync("orders", 0, 100);
        await Task.WhenAll(cluster.Nodes.Except([survivor]).Select(static node => node.KillAsync()));

        Assert.Contains("--delete-config barnabas.log.cleanup.paused", (await RecoverAsync(survivor, "--execute")).Succeeded().Out);
        UseBootstrapServers(cluster);
        broker.Set("log.initial.task.delay.ms", "0");
        broker.Set("log.retention.check.interval.ms", "100");
        Directory.Delete(MetadataOf(broker), recursive: true);
        await survivor.StartAsync();
        await broker.StartAsync();
        await cluster.WriteAsync("clicks", 0, 1);
        Assert.Contains("Retention and compaction are paused", broker.Log);

        Assert.True(await AlterAsync("--topic", "orders", "--add-config", "retention.ms=-1"));
        Assert.True(File.Exists(FirstSegmentIn(broker.PartitionDirectory("clicks", 0))));
        Assert.True(await AlterAsync("--broker-defaults", "--delete-config", "barnabas.log.cleanup.paused"));
        await Poll.UntilAsync("retention works again", Bound, () => !File.Exists(FirstSegmentIn(broker.PartitionDirectory("clicks", 0))));
        await cluster.AssertRecordsAsync("orders", 100);

        async Task<bool> AlterAsync(params string[] flags) =>
            (await broker.ToolAsync("configs", ["--bootstrap-server", broker.Bootstrap, "--alter", .. flags])).ExitCode == 0;
    }

    [Fact]
    public async Task A_new_controller_continues_from_the_copy_of_a_broker()
    {
        Storm.Require();
        await using Cluster cluster = await Cluster.StartSeparateAsync(BrokerKind.Barnabas);
        BrokerProcess controller = cluster.Controllers[0];
        BrokerProcess broker = cluster.Brokers[0];
        await NumberedRecords.CreateAsync(broker, "orders", "4");
        await cluster.WriteAsync("orders", 0, 100);
        await Task.WhenAll(cluster.Nodes.Select(static node => node.KillAsync()));
        Directory.Delete(controller.DataDirectory, recursive: true);

        await controller.FormatAsync("--replace");
        (await Tool.RunAsync("cp", ["-r", MetadataOf(broker), controller.DataDirectory])).Succeeded();
        (await RecoverAsync(controller, "--execute")).Succeeded();
        await controller.StartAsync();
        await Assert.ThrowsAsync<InvalidOperationException>(broker.StartAsync);
        await broker.StartAsync();

        await cluster.WriteAsync("orders", 100, 10);
        await cluster.AssertRecordsAsync("orders", 110);
    }

    [Fact]
    public async Task A_recovery_from_the_copy_of_a_broker_is_undone_when_the_other_controllers_return()
    {
        Storm.Require();
        await using Cluster cluster = await Cluster.StartSeparateAsync(BrokerKind.Barnabas);
        BrokerProcess replaced = cluster.Controllers[0];
        BrokerProcess broker = cluster.Brokers[0];
        await NumberedRecords.CreateAsync(broker, "orders", "4");
        await cluster.WriteAsync("orders", 0, 100);
        await Task.WhenAll(cluster.Nodes.Select(static node => node.KillAsync()));
        Directory.Delete(replaced.DataDirectory, recursive: true);
        await replaced.FormatAsync("--replace");
        (await Tool.RunAsync("cp", ["-r", MetadataOf(broker), replaced.DataDirectory])).Succeeded();
        (await RecoverAsync(replaced, "--execute")).Succeeded();

        Directory.Move(MetadataOf(replaced), Path.Combine(replaced.Directory, "recovered"));
        Directory.Move(StraysOf(replaced).Single(), MetadataOf(replaced));
        string mark = Path.Combine(replaced.DataDirectory, "replaces-lost-node");
        await File.WriteAllTextAsync(mark, "");
        await Task.WhenAll(cluster.Nodes.Select(static node => node.StartAsync()));

        await Poll.UntilAsync("the replacement votes", Bound, () => !File.Exists(mark));
        Assert.Contains("This node replaces a lost controller", replaced.Log);
        await cluster.Controllers[1].KillAsync();
        await NumberedRecords.CreateAsync(broker, "later", "4");
        await cluster.WriteAsync("orders", 100, 10);
        await cluster.AssertRecordsAsync("orders", 110);
    }

    private static async Task AppendUnconfirmedAsync(BrokerProcess stopped)
    {
        using var batch = new RecordBatchBuilder(new RecordBatchOptions { BaseOffset = 100, PartitionLeaderEpoch = 0 });
        batch.Append(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), new byte[1], "unconfirmed"u8.ToArray());
        await File.AppendAllBytesAsync(FirstSegmentIn(stopped.PartitionDirectory("orders", 0)), batch.ToArray());
        File.Delete(Path.Combine(stopped.DataDirectory, ".kafka_cleanshutdown"));
    }

    private static string MetadataOf(BrokerProcess node) => node.PartitionDirectory("__cluster_metadata", 0);

    private static string FirstSegmentIn(string directory) => Path.Combine(directory, "00000000000000000000.log");

    private static string[] StraysOf(BrokerProcess node) => Directory.GetDirectories(node.DataDirectory, "__cluster_metadata-0.*-stray");

    private static Task<ToolResult> RecoverAsync(BrokerProcess node, params string[] flags) =>
        Tool.RunAsync(BrokerProcess.Executable(), ["storage", "recover-quorum", "--config", node.WriteConfiguration(), .. flags]);

    private static void UseBootstrapServers(Cluster cluster)
    {
        string servers = string.Join(',', cluster.Controllers.Select(static controller => $"127.0.0.1:{controller.ControllerPort}"));
        foreach (BrokerProcess node in cluster.Nodes)
        {
            node.Unset("controller.quorum.voters");
            node.Set("controller.quorum.bootstrap.servers", servers);
            node.Set("controller.quorum.auto.join.enable", cluster.Controllers.Contains(node) ? "true" : "false");
        }
    }
}
