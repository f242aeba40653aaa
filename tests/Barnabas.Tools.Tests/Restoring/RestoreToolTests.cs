using System.Text.Json;
using Barnabas.Broker.Lifecycle;
using Barnabas.Client;
using Barnabas.Client.Consuming;

namespace Barnabas.Tools.Tests.Restoring;

/// <summary>What <c>barnabas restore</c> refuses and repeats, on a single node.</summary>
[Slow]
public sealed class RestoreToolTests
{
    private static readonly TopicPartition Orders = new("orders", 0);
    private static readonly (long, string)[] Uploaded = [(0, "a0"), (1, "a1"), (2, "a2")];

    [Fact]
    public async Task A_running_cluster_and_directories_with_data_are_left_alone()
    {
        await using var site = await StartAsync();
        string oldId = site.Kafka.Broker.ClusterId;
        Assert.Contains($"holds data of cluster {oldId}", (await site.RestoreAsync(1, "--cluster-id new --force")).Failed().Error);

        await site.LoseDisksAsync();
        string[] objects = site.Objects();
        Assert.Contains($"Cluster {oldId} seems to be running", (await site.RestoreAsync(1, "--cluster-id new")).Failed().Error);
        Assert.Contains("is the id of the old cluster", (await site.RestoreAsync(1, $"--cluster-id {oldId} --force")).Failed().Error);
        Assert.Contains("the replicas belong on brokers 4, 5", (await site.RestoreAsync(1, "--cluster-id new --force --brokers 4,5")).Failed().Error);
        Assert.Equal(objects, site.Objects());

        // The same command after a second disaster would bring back the state of the first.
        await site.RestoreAllAsync("new");
        await site.Kafka.StartAgainAsync();
        await site.UntilPromisedAsync("a heartbeat", static now => now.GetProperty("oldClusterId").GetString() == "new");
        await site.LoseDisksAsync();
        Assert.Contains("has already run with broker 1", (await site.RestoreAsync(1, "--cluster-id new --force")).Failed().Error);
    }

    [Fact]
    public async Task An_interrupted_restore_stops_the_start_and_can_be_repeated()
    {
        await using var site = await StartAsync();
        await site.LoseDisksAsync();
        await site.RestoreAllAsync("new");
        string data = site.Kafka.DataDirectory;
        File.WriteAllText(Path.Combine(data, "restore-in-progress"), data + "\n");
        File.WriteAllText(Path.Combine(data, "orders-0", "leader-epoch-checkpoint"), "torn");
        Assert.Contains("barnabas restore has not finished", (await Assert.ThrowsAsync<BrokerStartException>(() => site.Kafka.StartAgainAsync())).Message);
        Assert.Contains("use --cluster-id new", (await site.RestoreAsync(1, "--cluster-id other")).Failed().Error);

        (await site.RestoreAsync(1, "--cluster-id new")).Succeeded();
        Assert.Contains("has already been restored", (await site.RestoreAsync(1, "--cluster-id new")).Failed().Error);

        // The disk is lost again before the new cluster has written a backup of its own, and the old backup is gone.
        Directory.Delete(Assert.Single(Directory.GetDirectories(Path.Combine(site.Store, "_barnabas", "backups")), HasRun), recursive: true);
        await site.LoseDisksAsync();
        await site.RestoreAllAsync("newer");
        await site.Kafka.StartAgainAsync();
        Assert.Equal(Uploaded, await site.ReadAsync(Orders));
    }

    [Fact]
    public async Task Starting_over_brings_back_what_the_first_attempt_lacked()
    {
        await using var site = await StartAsync();
        await site.LoseDisksAsync();
        string first = Assert.Single(Directory.GetFiles(site.Store, $"{0:D20}-*.log", SearchOption.AllDirectories));
        byte[] intact = File.ReadAllBytes(first);
        File.WriteAllBytes(first, intact[..^1]);
        string report = (await site.RestoreAsync(1, "--cluster-id new --force")).Succeeded().Out;
        Assert.Contains("orders-0: offsets 1 to 2 come back", report);
        Assert.Contains($"{Path.GetFileName(first)} is missing or cut short", report);

        Directory.Delete(site.Kafka.DataDirectory, recursive: true);
        File.WriteAllBytes(first, intact);
        Assert.Contains("was planned from backup", (await site.RestoreAsync(1, "--cluster-id new --from tUhPDcXgTYqq51kyxS8Cjg")).Failed().Error);
        await site.RestoreAllAsync("newer");
        await site.Kafka.StartAgainAsync();
        Assert.Equal(Uploaded, await site.ReadAsync(Orders));
    }

    [Fact]
    public async Task An_empty_cluster_with_the_same_id_cannot_destroy_the_backup_even_if_it_gets_the_claim()
    {
        await using var site = await StartAsync();
        site.Kafka.Node(1).ClusterId = site.Kafka.Broker.ClusterId;
        string backup = Path.GetFileName(Assert.Single(Directory.GetDirectories(Path.Combine(site.Store, "_barnabas", "backups"))));
        await site.LoseDisksAsync();
        File.Delete(Path.Combine(site.Store, "_barnabas", "owner.json"));
        await site.Kafka.StartAgainAsync();
        await site.UntilPromisedAsync("the empty cluster's backup", static now => now.GetProperty("partitions").GetArrayLength() == 0);
        await site.LoseDisksAsync();

        Assert.Contains($"another backup: --from {backup}", (await site.RestoreAsync(1, "--dry-run")).Succeeded().Out);
        (await site.RestoreAsync(1, $"--cluster-id new --force --from={backup}")).Succeeded();
        site.Kafka.Node(1).ClusterId = "new";
        await site.Kafka.StartAgainAsync();
        Assert.Equal(Uploaded, await site.ReadAsync(Orders));
    }

    [Fact]
    public async Task A_dry_run_names_holes_unknown_formats_and_a_missing_store_and_prints_names_as_text()
    {
        await using var site = await StartAsync();
        var offsets = new Dictionary<TopicPartition, OffsetAndMetadata> { [Orders] = new(4) };
        (await site.Kafka.Admin.AlterConsumerGroupOffsetsAsync("[red]\e[2J\nx", offsets)).EnsureSuccess();
        await site.UntilPromisedAsync("the offset", static now => now.GetProperty("offsets").GetArrayLength() == 1);
        await site.LoseDisksAsync();

        File.Delete(Assert.Single(Directory.GetFiles(site.Store, $"{1:D20}-*.log", SearchOption.AllDirectories)));
        string plain = (await site.RestoreAsync(1, "--dry-run")).Succeeded().Out;
        Assert.Contains("orders-0: offsets 0 to 2 come back; at least 2 offsets lost", plain);
        Assert.Contains("orders-0 has no segment for offsets 1 to 1", plain);
        foreach (string output in new[] { plain, (await site.RestoreAsync(1, "--dry-run", isTerminal: true)).Succeeded().Out })
        {
            Assert.Contains("[red]", output);
            Assert.DoesNotContain("\e[2J", output);
            Assert.DoesNotContain("\nx", output);
        }

        Assert.DoesNotContain("began and ended", plain);
        Directory.Delete(Assert.Single(Directory.GetDirectories(site.Store, "positions", SearchOption.AllDirectories)), recursive: true);
        Assert.Contains("where the logs of broker 1 began and ended", (await site.RestoreAsync(1, "--dry-run")).Succeeded().Out);

        string cluster = Assert.Single(Directory.GetFiles(site.Store, "cluster.json", SearchOption.AllDirectories));
        File.WriteAllText(cluster, """{"version":3,"everything":null}""");
        Assert.Matches("cluster.json in .* version 3, and this release reads up to version 2", (await site.RestoreAsync(1, "--dry-run")).Failed().Error);

        Directory.Delete(site.Store, recursive: true);
        Assert.Contains("does not exist", (await site.RestoreAsync(1, "--dry-run")).Failed().Error);
    }

    [Fact]
    public async Task A_broker_that_would_delete_more_than_the_old_cluster_is_refused()
    {
        const string Shorter = "log.retention.ms=1\nlog.retention.bytes=5";
        const string Fix = "Add 'log.retention.ms=-1' and 'log.retention.bytes=-1'";
        await using var site = await StartAsync();
        await site.LoseDisksAsync();
        string[] objects = site.Objects();
        Assert.Contains(Fix, (await site.RestoreAsync(1, "--cluster-id new --force", moreSettings: Shorter)).Failed().Error);
        Assert.Equal(objects, site.Objects());
        string promise = (await site.RestoreAsync(1, "--dry-run", moreSettings: Shorter)).Succeeded().Out;
        Assert.Contains("Retention deletes 3 offsets of orders", promise);

        // So is one that finds the plan of another node.
        Assert.DoesNotContain("Retention", (await site.RestoreAsync(1, "--cluster-id new --force")).Succeeded().Out);
        Directory.Delete(site.Kafka.DataDirectory, recursive: true);
        Assert.Contains(Fix, (await site.RestoreAsync(1, "--cluster-id new", moreSettings: Shorter)).Failed().Error);
    }

    [Fact]
    public async Task A_queue_keeps_its_backlog_and_skips_no_new_record()
    {
        await using var site = await StartAsync();
        foreach (var (group, start) in new[] { ("behind", 1), ("ahead", 3) })
        {
            var starts = new Dictionary<TopicPartition, long> { [Orders] = start };
            (await site.Kafka.Admin.AlterShareGroupOffsetsAsync(group, starts)).EnsureSuccess();
        }

        Assert.Equal(["a3"], await site.WorkAsync("ahead", "orders", 1));
        await site.UntilPromisedAsync("the start offsets", static now => now.GetProperty("offsets").EnumerateArray()
            .Select(static row => row.GetProperty("committed").GetInt32()).Order().SequenceEqual([1, 4]));
        await site.LoseDisksAsync();
        await site.RestoreAllAsync("new");
        await site.Kafka.StartAgainAsync();
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await LostCluster.SendAsync(producer, Orders, "b3");
        Assert.Equal(["a1", "a2", "b3"], await site.WorkAsync("behind", "orders", 3));
        Assert.Equal(["b3"], await site.WorkAsync("ahead", "orders", 1));
    }

    [Fact]
    public async Task A_queue_does_not_repeat_what_was_settled_behind_a_waiting_job()
    {
        await using var site = await StartAsync();
        await using (var consumer = site.Kafka.CreateShareConsumer<string, string>("mailers"))
        {
            consumer.Subscribe([Orders.Topic]);
            using var bound = new CancellationTokenSource(LostCluster.Bound);
            var jobs = await consumer.ReadAllAsync(bound.Token).Take(4).ToListAsync(bound.Token);
            await Task.WhenAll(jobs[2].AcceptAsync(), jobs[3].AcceptAsync());
            await jobs[0].AcceptAsync();
        }

        await site.UntilPromisedAsync("the last accept", static now => now.GetProperty("offsets").EnumerateArray()
            .Any(static row => row.GetProperty("committed").GetInt32() == 1));
        await site.LoseDisksAsync();
        await site.RestoreAllAsync("new");
        await site.Kafka.StartAgainAsync();

        // The backup lacks the record a3, whose offset the next record gets.
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await LostCluster.SendAsync(producer, Orders, "b3");
        Assert.Equal(["a1", "b3"], await site.WorkAsync("mailers", "orders", 2));
        await site.Kafka.QueueDrainedAsync("mailers", "orders", LostCluster.Bound);
    }

    [Fact]
    public async Task All_controllers_get_the_same_voters_users_and_metadata()
    {
        const string Flags = "--cluster-id new --force --brokers 1,2";
        const string User = "--add-scram SCRAM-SHA-256=[name=alice,password=secret]";
        const string Voter = """
            process.roles=broker,controller
            controller.quorum.voters=1@127.0.0.1:9093
            controller.listener.names=CONTROLLER
            listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:9093
            """;
        await using var site = await StartAsync();
        await site.LoseDisksAsync();

        // As in storage format, this flag means nothing to a configured voter.
        (await site.RestoreAsync(1, $"{Flags} {User} --no-initial-controllers", moreSettings: Voter)).Succeeded();
        Assert.Single(Directory.GetFiles(site.Kafka.DataDirectory, "*2-*1.checkpoint", SearchOption.AllDirectories));
        Directory.Delete(site.Kafka.DataDirectory, recursive: true);
        Assert.Contains("users [alice], but this one", (await site.RestoreAsync(1, Flags)).Failed().Error);
        string stronger = User.Replace("256", "512");
        Assert.Contains("this one has SCRAM-SHA-512", (await site.RestoreAsync(1, $"{Flags} {stronger}")).Failed().Error);
        string error = (await site.RestoreAsync(1, $"{Flags} {User}", moreSettings: "node.id=2")).Failed().Error;
        Assert.Contains("this one has the voters [2]", error);
    }

    [Theory]
    [InlineData(1, "offsets 0 to 1 come back", "1 segment")]
    [InlineData(3, "empty at offset 0", "3 segments")]
    public async Task What_an_old_broker_uploads_after_a_restore_is_not_part_of_the_next_but_is_known(
        int count, string outcome, string givenUp)
    {
        await using var site = await StartAsync();
        await RestoreWithLateUploadsAsync(site, count);
        string promise = (await site.RestoreAsync(1, "--dry-run")).Succeeded().Out;
        Assert.Contains(outcome, promise);
        Assert.Contains($"orders-0 has {givenUp} with records that", promise);
    }

    /// <summary>A leader with an empty log continues after any finished segment.</summary>
    [Fact]
    public async Task A_partition_with_only_late_uploads_stays_empty_and_deletes_them()
    {
        Tier.RequireAll();
        await using var site = await StartAsync();
        List<string> late = await RestoreWithLateUploadsAsync(site, count: 3);
        await site.LoseDisksAsync();
        await site.RestoreAllAsync("newer");
        await site.Kafka.StartAgainAsync();
        Assert.Empty(await site.ReadAsync(Orders));
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await LostCluster.SendAsync(producer, Orders, "b0", "b1", "b2", "b3");
        await Poll.UntilAsync("the deletion of the late uploads", LostCluster.Bound, () => Task.FromResult(!late.Any(File.Exists)));
    }

    private static async Task<List<string>> RestoreWithLateUploadsAsync(LostCluster site, int count)
    {
        await site.LoseDisksAsync();
        List<string> late = [.. site.Files("*.rsm-manifest").TakeLast(count)];
        late.ForEach(static path => File.Move(path, path + ".later"));
        File.Delete(Assert.Single(site.Files("1.json"), static path => path.Contains("positions")));
        await site.RestoreAllAsync("new");
        late.ForEach(static path => File.Move(path + ".later", path));
        await site.Kafka.StartAgainAsync();
        await site.UntilPromisedAsync("a heartbeat", static now => now.GetProperty("oldClusterId").GetString() == "new");
        return late;
    }

    private static bool HasRun(string backup) => Directory.Exists(Path.Combine(backup, "heartbeats"));

    internal static async Task<LostCluster> StartAsync()
    {
        var site = await LostCluster.StartAsync(1, LostCluster.OnlySegments);
        await site.CreateTieredAsync("orders");
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await LostCluster.SendAsync(producer, Orders, "a0", "a1", "a2", "a3");
        await site.UntilPromisedAsync("the uploads and a heartbeat", static now =>
            now.GetProperty("partitions").EnumerateArray().Any(static row => row.GetProperty("end").GetInt64() == 3 && row.GetProperty("lost").GetInt64() == 1)
            && now.GetProperty("backupTime").ValueKind == JsonValueKind.Number);
        return site;
    }
}
