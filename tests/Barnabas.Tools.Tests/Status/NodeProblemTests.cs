using System.Security.Cryptography.X509Certificates;
using Barnabas.Broker;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Client;
using Barnabas.Client.Producing;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Testing;
using Barnabas.Testing.Disks;
using Barnabas.Testing.Security;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Status;

/// <summary>Problems that a node finds in itself: each is caused, seen, fixed and seen to be gone.</summary>
[Slow]
public sealed class NodeProblemTests
{
    [Fact]
    public async Task A_disk_fills_up_and_hangs()
    {
        await using var cluster = await StartAsync();
        var person = new OnCall(cluster.BootstrapServers);
        await cluster.CreateTopicAsync("orders", 1);
        await using var producer = cluster.CreateProducer<string, string>();
        await producer.SendAsync(new("orders", "key", "first"));

        cluster.Disk.Room = 100 << 20;
        await person.FixAsync(await person.SeesAsync("disk-nearly-full"), ("TOPIC", "orders"), ("retention=DURATION", "retention=1d --yes"));
        cluster.Disk.Fill();
        var refused = producer.SendAsync(new("orders", "key", "second"));
        await person.SeesAsync("disk-full");
        await person.ReadsAsync("why partition orders-0", "is full");
        cluster.Disk.MakeRoom();
        await refused;
        await person.SeesNoProblemAsync();

        cluster.Disk.Stall();
        var held = producer.SendAsync(new("orders", "key", "third"));
        try
        {
            await person.SeesAsync("disk-stalled");
        }
        finally
        {
            cluster.Disk.Resume();
        }

        await held;
        await person.SeesNoProblemAsync();
    }

    [Fact]
    public async Task A_failed_disk_is_the_reason_for_its_offline_partitions()
    {
        var disk = new FaultyDisk(new MemoryDisk(TimeProvider.System));
        string address = $"127.0.0.1:{Ports.NextRow(1)}";
        string[] settings = ["node.id=1", $"listeners=PLAINTEXT://{address}", "log.dirs=/good,/broken", "replica.high.watermark.checkpoint.interval.ms=100"];
        var person = new OnCall(address);
        await using (await StartNodeAsync(disk, settings))
        {
            await person.RunAsync("topics create orders --partitions 2");
            await person.SeesNoProblemAsync();
            disk.Using = static path => _ = path.Contains("broken") ? throw new IOException("Input/output error", 5) : path;
            await person.RunAsync("topics create other --partitions 2");
            await person.SeesAsync("disk-failed", "partitions-offline");
            await person.SeesAmongOthersAsync("partitions-offline", "broken of node 1 has failed");
        }

        disk.Using = null;
        await using var repaired = await StartNodeAsync(disk, settings);
        await person.SeesNoProblemAsync();
    }

    [Fact]
    public async Task A_stray_keeps_the_leader_of_a_partition_from_opening_a_log()
    {
        var disk = new MemoryDisk(TimeProvider.System);
        string address = $"127.0.0.1:{Ports.NextRow(1)}";
        string[] settings = ["node.id=1", $"listeners=PLAINTEXT://{address}", "log.dirs=/data"];
        string stray = $"orders-0.{Guid.Empty:N}-stray";
        var person = new OnCall(address);
        await using (await StartNodeAsync(disk, settings))
        {
            await person.RunAsync("topics create orders --partitions 1");
            await person.RunAsync("producer-perf-test --topic orders --num-records 1 --record-size 1 --throughput -1");
        }

        disk.MoveDirectory("/data/orders-0", $"/data/{stray}");
        await using var restarted = await StartNodeAsync(disk, settings);

        await person.SeesAmongOthersAsync("partitions-offline", stray);
        disk.MoveDirectory($"/data/{stray}", "/elsewhere");
        await person.SeesNoProblemAsync();
    }

    [Fact]
    public async Task The_kept_log_of_a_move_has_records_that_the_partition_lacks()
    {
        var disk = new MemoryDisk(TimeProvider.System);
        string address = $"127.0.0.1:{Ports.NextRow(1)}";
        string[] settings = ["node.id=1", $"listeners=PLAINTEXT://{address}", "log.dirs=/data"];
        string kept = $"orders-0.{Guid.Empty:N}-delete";
        var person = new OnCall(address);
        await using (await StartNodeAsync(disk, settings))
        {
            await person.RunAsync("topics create orders --partitions 1");
            await person.RunAsync("producer-perf-test --topic orders --num-records 1 --record-size 1 --throughput -1");
        }

        disk.MoveDirectory("/data/orders-0", $"/data/{kept}");
        disk.ReplaceFile($"/data/{kept}/last-copy.deleted", "");
        await using var restarted = await StartNodeAsync(disk, settings);

        await person.SeesAmongOthersAsync("records-set-aside", kept);
        disk.DeleteDirectory($"/data/{kept}");
        await person.SeesNoProblemAsync();
    }

    [Theory]
    [InlineData(".rounds.skipped")]
    [InlineData(".rounds.damaged")]
    [InlineData(".skipped")]
    public async Task A_kept_journal_is_reported_until_it_is_deleted(string ending)
    {
        var disk = new MemoryDisk(TimeProvider.System);
        string address = $"127.0.0.1:{Ports.NextRow(1)}";
        string kept = $"journal-{Guid.NewGuid():N}{ending}";
        var person = new OnCall(address);
        await using var node = await StartNodeAsync(disk, ["node.id=1", $"listeners=PLAINTEXT://{address}", "log.dirs=/data"]);
        await person.SeesNoProblemAsync();

        disk.ReplaceFile($"/data/{kept}", "");

        await person.SeesAmongOthersAsync("journal-not-applied", kept);
        disk.DeleteFile($"/data/{kept}");
        await person.SeesNoProblemAsync();
    }

    [Fact]
    public async Task Logs_of_other_software_are_unverified_on_a_new_disk_until_their_list_is_deleted()
    {
        var disk = new MemoryDisk(TimeProvider.System);
        string address = $"127.0.0.1:{Ports.NextRow(1)}";
        string[] settings = ["node.id=1", $"listeners=PLAINTEXT://{address}", "log.dirs=/data", "metadata.log.dir=/metadata"];
        var person = new OnCall(address);
        await using (await StartNodeAsync(disk, settings))
        {
            await person.RunAsync("topics create orders --partitions 1");
            await person.RunAsync("producer-perf-test --topic orders --num-records 1 --record-size 1 --throughput -1");
        }

        disk.DeleteFile($"/data/orders-0/{disk.Files("/data/orders-0").Single(static name => name.StartsWith("home-", StringComparison.Ordinal))}");
        (MetaProperties.Read(disk, "/data")! with { DirectoryId = Guid.NewGuid() }).Write(disk, "/data");
        await using var restarted = await StartNodeAsync(disk, settings);

        await person.SeesAmongOthersAsync("logs-unverified", "unverified-logs");
        disk.DeleteFile("/metadata/unverified-logs");
        await person.SeesNoProblemAsync();
    }

    [Fact]
    public async Task A_missing_voter_is_added_and_reports_through_the_broker()
    {
        using var files = new TemporaryDirectory();
        int port = Ports.NextRow(3);
        var person = new OnCall($"127.0.0.1:{port}");
        await using var first = await FormatAndStartAsync(1, "broker,controller", $"PLAINTEXT://127.0.0.1:{port},", "--standalone", FileDisk.Instance);
        var missing = await person.SeesAsync("voters-missing");

        var disk = new TestDisk(FileDisk.Instance);
        await using var second = await FormatAndStartAsync(2, "controller", "", "--no-initial-controllers", disk);
        await person.FixAsync(missing, ("server.properties", files.Combine("2.properties")));
        await person.SeesNoProblemAsync();

        disk.Room = 20 << 20;
        await person.SeesAmongOthersAsync("disk-nearly-full", "on node 2");
        await second.KillAsync();
        await person.SeesAmongOthersAsync("node-unreachable", "Controller 2 cannot be reached");
        await first.KillAsync();

        async Task<KafkaBroker> FormatAndStartAsync(int id, string roles, string listener, string flag, IDisk below)
        {
            string[] settings =
            [
                $"node.id={id}", $"process.roles={roles}", $"listeners={listener}CONTROLLER://127.0.0.1:{port + id}",
                "controller.listener.names=CONTROLLER", $"controller.quorum.bootstrap.servers=127.0.0.1:{port + 1},127.0.0.1:{port + 2}",
                $"log.dirs={files.Combine($"{id}").Replace('\\', '/')}",
            ];
            string file = files.Combine($"{id}.properties");
            await File.WriteAllLinesAsync(file, settings);
            (await OurTool.RunAsync("storage", ["format", "-t", "4L6g3nShT-eMCtK--X86sw", "-c", file, flag])).Succeeded();
            return await StartNodeAsync(below, settings);
        }
    }

    [Fact]
    public async Task A_broker_without_the_clients_listener_is_neither_healthy_nor_down()
    {
        using var files = new TemporaryDirectory();
        int port = Ports.NextRow(4);
        await using var first = await StartWithAsync(1, "broker,controller", $",OUTSIDE://127.0.0.1:{port},CONTROLLER://127.0.0.1:{port + 3}");
        await using var second = await StartWithAsync(2, "broker", "");
        var inside = new OnCall($"127.0.0.1:{port + 1}");
        var outside = new OnCall($"127.0.0.1:{port}");
        await outside.UntilAsync(2, static status => $"{status["unchecked"]}".Contains("has no listener OUTSIDE"));

        await inside.RunAsync("topics --create --topic orders --replica-assignment 1:2");
        await outside.SeesAsync("node-unreachable");
        await inside.SeesNoProblemAsync();

        async Task<KafkaBroker> StartWithAsync(int id, string roles, string listeners)
        {
            string[] settings =
            [
                $"node.id={id}", $"process.roles={roles}", $"listeners=PLAINTEXT://127.0.0.1:{port + id}{listeners}",
                "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,OUTSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT",
                "controller.listener.names=CONTROLLER", $"controller.quorum.voters=1@127.0.0.1:{port + 3}",
                $"log.dirs={files.Combine($"{id}").Replace('\\', '/')}",
            ];
            string file = files.Combine($"{id}.properties");
            await File.WriteAllLinesAsync(file, settings);
            (await OurTool.RunAsync("storage", ["format", "-t", "4L6g3nShT-eMCtK--X86sw", "-c", file])).Succeeded();
            return await StartNodeAsync(FileDisk.Instance, settings);
        }
    }

    [Fact]
    public async Task A_coordinator_that_cannot_load_is_not_healthy()
    {
        await using var cluster = await StartAsync(("offsets.topic.num.partitions", "1"));
        await cluster.Admin.ListConsumerGroupOffsetsAsync("billing", [new TopicPartition("orders", 0)]);
        await using (var producer = cluster.CreateProducer<string, string>(new ProducerOptions { ClientId = "__admin_client" }))
        {
            await producer.SendAsync(new("__consumer_offsets", "?", "not a record of a group"));
        }

        await cluster.Node(1).RestartAsync();
        await new OnCall(cluster.BootstrapServers).UntilAsync(2, static status => $"{status["unchecked"]}".Contains("a coordinator has failed"));
    }

    [Fact]
    public async Task A_certificate_is_reported_until_it_is_renewed()
    {
        var authority = new TestAuthority();
        using var secret = new MountedSecret();
        secret.Swap(ValidFor(29, authority.Certificate), authority.Certificate);
        await using var node = await StartNodeAsync(
            new MemoryDisk(TimeProvider.System),
            [
                "node.id=1", "listeners=PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0", "log.dirs=/data", "barnabas.ssl.reload.interval.ms=50",
                .. secret.Settings.Select(static pair => $"{pair.Key}={pair.Value}"),
            ]);
        var person = new OnCall($"127.0.0.1:{node.Listeners[0].Port}");

        await person.SeesAmongOthersAsync("certificate-expiring", "CN=broker");
        await person.SeesAmongOthersAsync("certificate-expiring", "CN=Barnabas test authority");
        secret.Swap(ValidFor(31, issuer: null), authority.Certificate);
        await person.SeesNoProblemAsync();

        static X509Certificate2 ValidFor(int days, X509Certificate2? issuer) =>
            TestAuthority.Create(new X500DistinguishedName("CN=broker"), issuer, (-1, days));
    }

    [Fact]
    public async Task A_certificate_that_the_system_refuses_is_reported_until_it_is_replaced_but_blocks_no_restart_on_a_listener_for_clients()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), Sha1Certificates.OtherSystems);
        X509Certificate2 sound = TestAuthority.Create(new X500DistinguishedName("CN=broker"), issuer: null, (-1, 90));
        using var secret = new MountedSecret();
        X509Certificate2 authority = new TestAuthority().Certificate;
        secret.Swap(TestAuthority.Create(sound.SubjectName, authority, (-1, 90)).SignedWithSha1(authority), authority);
        await using var node = await StartNodeAsync(
            new MemoryDisk(TimeProvider.System),
            [
                "node.id=1", "listeners=PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0", "log.dirs=/data", "barnabas.ssl.reload.interval.ms=50",
                .. secret.Settings.Select(static pair => $"{pair.Key}={pair.Value}"),
            ]);
        var person = new OnCall($"127.0.0.1:{node.Listeners[0].Port}");

        Assert.Equal("critical", $"{(await person.SeesAmongOthersAsync("certificate-unusable", "md too weak"))["severity"]}");
        Assert.Contains("do not block a rolling restart", (await person.TryAsync("cluster status --wait 30s")).Succeeded().Error);
        secret.Swap(sound, authority);
        await person.SeesNoProblemAsync();
    }

    [Fact]
    public async Task An_object_store_that_fails_stops_the_backup_and_tiering()
    {
        var store = new SimulatedStore();
        await using var cluster = await KafkaCluster.StartAsync(new KafkaClusterOptions
        {
            InMemoryDisk = true,
            ObjectStore = store,
            Configuration = new Dictionary<string, string>
            {
                ["barnabas.remote.storage.url"] = "file:///simulated",
                ["barnabas.remote.storage.backup.interval.ms"] = "1000",
                ["remote.log.manager.task.interval.ms"] = "100",
                ["rlmm.config.remote.log.metadata.topic.num.partitions"] = "1",
            },
        });
        var person = new OnCall(cluster.BootstrapServers);
        await cluster.CreateTopicAsync("orders", 1, ("remote.storage.enable", "true"), ("segment.ms", "1"));
        await person.UntilAsync(0, static status => status["backupAgeMs"] is not null);

        store.Outcome = static (_, _) => StoreOutcome.Fail;
        await person.RunAsync("console-producer --topic orders", "first\n");
        await person.RunAsync("console-producer --topic orders", "second\n");
        await person.SeesAsync("backup-failing", "tiering-failing");
        await person.SeesAmongOthersAsync("backup-failing", "as the test asked");
        store.Heal();
        await person.SeesNoProblemAsync();
    }

    [Fact]
    public async Task Paused_retention_and_an_overdue_transaction_end_with_their_commands()
    {
        await using var cluster = await StartAsync(
            ("transaction.abort.timed.out.transaction.cleanup.interval.ms", "3600000"), ("broker.session.timeout.ms", "600000"));
        var person = new OnCall(cluster.BootstrapServers);
        await person.RunAsync("configs --alter --broker-defaults --add-config barnabas.log.cleanup.paused=true");
        await person.FixAsync(await person.SeesAsync("retention-paused"));

        await cluster.CreateTopicAsync("orders");
        await using var producer = cluster.CreateProducer<string, string>(new ProducerOptions { TransactionalId = "payments" });
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.SendAsync(new("orders", "key", "value"));
        await person.SeesNoProblemAsync();

        cluster.Time.Advance(TimeSpan.FromSeconds(100));
        await person.FixAsync(await person.SeesAmongOthersAsync("transaction-stuck", "payments"), ("ID", "payments"));
        await person.SeesNoProblemAsync();
    }

    [Fact]
    public async Task Unverified_metadata_is_reported_until_its_copy_is_deleted()
    {
        await using var cluster = await StartAsync();
        var person = new OnCall(cluster.BootstrapServers);
        var node = cluster.Node(1);
        string copy = Path.Combine(node.DataDirectory, $"__cluster_metadata-0.{Guid.NewGuid():N}-stray");
        node.Disk.CreateDirectory(copy);
        using (var file = node.Disk.Open(Path.Combine(copy, "unverified-changes.json"), create: true))
        {
            file.Write("""{ "differences": ["topic orders is missing"], "heldTopics": [] }"""u8, 0);
        }

        await node.RestartAsync();

        var problem = await person.SeesAmongOthersAsync("metadata-unverified", "paused retention and compaction");
        Assert.Contains(Path.GetFileName(copy), $"{problem}");
        node.Disk.DeleteDirectory(copy);
        await person.SeesNoProblemAsync();
    }

    private static Task<KafkaCluster> StartAsync(params (string Key, string Value)[] settings) =>
        KafkaCluster.StartAsync(new KafkaClusterOptions { InMemoryDisk = true, Configuration = settings.ToDictionary() });

    private static Task<KafkaBroker> StartNodeAsync(IDisk disk, string[] settings)
    {
        var pairs = settings.Select(static line => line.Split('=', 2)).ToLookup(static pair => pair[0], static pair => pair[1]);
        var configuration = BrokerConfiguration.Parse(pairs.ToDictionary(static pair => pair.Key, static pair => pair.First()));
        return KafkaBroker.StartAsync(new BrokerOptions { Configuration = configuration, Disk = disk });
    }
}
