using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.LogDirs;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Disk;
using Barnabas.Testing.Disks;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>Broker 1 leads, and broker 2 is in sync.</summary>
[Slow]
public sealed class UnhealthyLeaderTests
{
    private const string Topic = "orders";
    private const string Folder = $"{QuorumSite.DataDirectory}/{Topic}-0";
    private const string Segment = $"{Folder}/00000000000000000000.log";
    private const string TwoInSync = "min.insync.replicas=2";

    private readonly MemoryDisk _disk = new(TimeProvider.System);

    [Fact]
    public async Task Leader_whose_disk_hangs_hands_over_what_others_can_lead_and_comes_back()
    {
        await using var site = await QuorumSite.StartAsync();
        var disk = FreezableDisk.Create();
        var hung = await StartAsync(site, 1, disk.Disk, $"log.dirs={FreezableDisk.Cold}", "log.dir.failure.timeout.ms=1000");
        var other = await site.StartBrokerAsync(2);
        await QuorumSite.CreateTopicAsync(hung, "single", 1);
        await CreateAndWriteAsync(hung);

        disk.Freeze();
        try
        {
            await QuorumSite.UntilWrittenAsync(other, Topic);
            Assert.Equal(1, site.PartitionOf("single").Leader);
        }
        finally
        {
            disk.Thaw();
        }

        await QuorumSite.UntilAsync(() => site.PartitionOf(Topic).Isr.Length == 2);
        Assert.False(hung.Failed.IsCompleted);
    }

    [Fact]
    public async Task Leader_that_hangs_while_it_creates_a_log_hands_over_the_new_partitions()
    {
        await using var site = await QuorumSite.StartAsync();
        var disk = FreezableDisk.Create();
        await StartAsync(site, 1, disk.Disk, $"log.dirs={FreezableDisk.Cold}", "log.dir.failure.timeout.ms=1000");
        var other = await site.StartBrokerAsync(2);
        string[] topics = ["first", "second"];

        disk.ColdDisk.Stall();
        try
        {
            foreach (string topic in topics)
            {
                await QuorumSite.CreateTopicAsync(other, topic, 1, 2);
                await QuorumSite.UntilWrittenAsync(other, topic);
            }
        }
        finally
        {
            disk.Thaw();
        }

        await QuorumSite.UntilAsync(() => topics.All(topic => site.PartitionOf(topic).Isr.Length == 2));
    }

    [Fact]
    public async Task Leader_whose_flush_hangs_hands_over_and_the_waiting_write_fails()
    {
        await using var site = await QuorumSite.StartAsync();
        var disk = FreezableDisk.Create();
        var slow = await StartAsync(site, 1, disk.Disk, $"log.dirs={FreezableDisk.Cold}", "log.dir.failure.timeout.ms=1000");
        var other = await site.StartBrokerAsync(2);
        await CreateAndWriteAsync(slow);

        disk.HoldSyncs();
        Task<ErrorCode> waiting = QuorumSite.ProduceAsync(slow, Topic);
        try
        {
            await QuorumSite.UntilWrittenAsync(other, Topic);
            await QuorumSite.UntilAsync(() => slow.Partitions.FindTopic(Topic, Guid.Empty)?.Find(0) is not { Role.IsLeader: true });
        }
        finally
        {
            disk.Thaw();
        }

        Assert.NotEqual(ErrorCode.None, await waiting);
        await QuorumSite.UntilAsync(() => site.PartitionOf(Topic).Isr.Length == 2);
    }

    [Fact]
    public async Task Leader_whose_flush_hangs_stays_where_unflushed_writes_need_it()
    {
        await using var site = await QuorumSite.StartAsync(settings: TwoInSync);
        var disk = FreezableDisk.Create();
        string[] settings = [$"log.dirs={FreezableDisk.Cold}", "log.dir.failure.timeout.ms=1000", TwoInSync, "barnabas.flush.before.ack=false"];
        var slow = await StartAsync(site, 1, disk.Disk, settings);
        await site.StartBrokerAsync(2);
        await site.StartBrokerAsync(3);
        await QuorumSite.CreateTopicAsync(slow, "spare", 1, 2, 3);
        await CreateAndWriteAsync(slow);

        disk.HoldSyncs();
        var flush = slow.Partitions.FindTopic(Topic, Guid.Empty)!.Find(0)!.Log.Flusher.FlushAsync();
        try
        {
            await QuorumSite.UntilAsync(() => site.PartitionOf("spare").Leader != 1);
            await QuorumSite.UntilWrittenAsync(slow, Topic);
        }
        finally
        {
            disk.Thaw();
        }

        Assert.Equal(ErrorCode.None, await flush);
    }

    [Fact]
    public async Task Leader_with_a_bad_byte_hands_over_and_copies_the_records_again()
    {
        await using var site = await QuorumSite.StartAsync(settings: TwoInSync);
        var damaged = await StartAsync(site, 1, _disk);
        await site.StartBrokerAsync(2);
        var added = new MemoryDisk(TimeProvider.System);
        await StartAsync(site, 3, added);
        await CreateAndWriteAsync(damaged);
        byte[] intact = _disk.ReadFile(Segment);
        SpoilLastBatch(_disk);

        await AddThirdAsync(damaged);
        await QuorumSite.UntilAsync(() => site.PartitionOf(Topic).Isr.Length == 3);

        Assert.Equal(intact, added.ReadFile(Segment));
        Assert.Equal(intact, _disk.ReadFile(Segment));
    }

    [Fact]
    public async Task Two_replicas_with_a_bad_byte_each_take_writes_and_pass_on_what_is_intact()
    {
        await using var site = await QuorumSite.StartAsync(settings: TwoInSync);
        var log = new LogLines();
        var leader = await site.StartBrokerAsync(1, adjust: options => options with { Disk = _disk, Logging = log });
        var otherDisk = new MemoryDisk(TimeProvider.System);
        await StartAsync(site, 2, otherDisk);
        var added = new MemoryDisk(TimeProvider.System);
        await StartAsync(site, 3, added);
        await CreateAndWriteAsync(leader);
        byte[] intact = _disk.ReadFile(Segment);
        SpoilLastBatch(_disk);
        await QuorumSite.UntilWrittenAsync(leader, Topic);
        SpoilLastBatch(otherDisk);
        byte[] records = _disk.ReadFile(Segment);

        await AddThirdAsync(leader);
        await log.LineAsync("broker 2 is damaged at offset");

        await QuorumSite.UntilWrittenAsync(leader, Topic);
        Assert.Equal(records, _disk.ReadFile(Segment)[..records.Length]);

        await leader.StopAsync();
        await QuorumSite.UntilAsync(() => added.FileExists(Segment) && added.ReadFile(Segment).AsSpan().StartsWith(intact));
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    public async Task Longest_log_has_its_hole_filled_if_a_shorter_one_has_the_records(bool isFilled, bool restarts)
    {
        await using var site = await QuorumSite.StartAsync();
        var shorterDisk = new MemoryDisk(TimeProvider.System);
        var longest = await StartAsync(site, 1, _disk, "log.segment.bytes=1048576");
        var empty = await site.StartBrokerAsync(2);
        var shorter = await StartAsync(site, 3, shorterDisk);
        await QuorumSite.CreateTopicAsync(longest, Topic, 1, 2, 3);
        await empty.StopAsync();
        await QuorumSite.UntilWrittenAsync(longest, Topic);
        await (isFilled ? Task.CompletedTask : shorter.StopAsync());
        await WriteLargeAsync('a');
        await (isFilled ? shorter.StopAsync() : Task.CompletedTask);
        await WriteLargeAsync('b');
        await longest.StopAsync();
        SpoilLastBatch(_disk);
        _disk.DeleteFile(Path.ChangeExtension(Segment, "index"));
        if (restarts)
        {
            await (await StartAsync(site, 1, _disk)).StopAsync();
        }

        var emptyDisk = new MemoryDisk(TimeProvider.System);
        await StartAsync(site, 2, emptyDisk);
        await StartAsync(site, 3, shorterDisk);
        await StartAsync(site, 1, _disk);
        await QuorumSite.UntilAsync(() => site.PartitionOf(Topic).Isr.Length == 3);

        Assert.All([_disk, emptyDisk, shorterDisk], disk => Assert.Equal((isFilled, true), (Has(disk, 'a'), Has(disk, 'b'))));
        Assert.All([_disk, emptyDisk, shorterDisk], disk =>
            Assert.Equal(!isFilled, disk.Files(Folder).Any(static name => name.Contains(".hole-", StringComparison.Ordinal))));

        async Task WriteLargeAsync(char letter)
        {
            var response = await ZooKeeperSite.CallAsync(longest, EmbeddedBroker.ProduceRequestOf(Topic, 0, new string(letter, 600_000)), 9);
            Assert.Equal(ErrorCode.None, response.Responses[0].PartitionResponses[0].ErrorCode);
        }

        static bool Has(MemoryDisk disk, char letter) => disk.Files(Folder)
            .Where(static name => name.EndsWith(".log", StringComparison.Ordinal))
            .Any(name => disk.ReadFile($"{Folder}/{name}").AsSpan().Count((byte)letter) >= 600_000);
    }

    [Fact]
    public async Task Broker_whose_metadata_hangs_is_fenced_and_sends_its_clients_to_the_new_leader()
    {
        var disk = FreezableDisk.Create();
        await using var site = await QuorumSite.StartCombinedAsync(
            options => options with { Disk = disk.Disk }, $"log.dirs={FreezableDisk.Cold}", "log.dir.failure.timeout.ms=1000");
        var hung = site.Controller;
        var other = await site.StartBrokerAsync(2);
        await QuorumSite.CreateTopicAsync(hung, Topic, 9, 2);
        await QuorumSite.UntilWrittenAsync(hung, Topic);
        var table = hung.Partitions;

        disk.ColdDisk.Stall();
        try
        {
            await QuorumSite.CreateTopicAsync(other, "trap", 9, 2);
            await QuorumSite.UntilAsync(() => other.Image.Cluster.Broker(9)!.Fenced && table.AreRolesOutdated);
            await QuorumSite.CreateTopicAsync(other, "later", 2);

            var told = await ZooKeeperSite.CallAsync(hung, new MetadataRequest { Topics = [new() { Name = Topic }] }, 9);
            Assert.Equal(2, told.Topics[0].Partitions[0].LeaderId);
            Assert.Equal(ErrorCode.NotLeaderOrFollower, await QuorumSite.ProduceAsync(hung, Topic));
            var deleted = await ZooKeeperSite.CallAsync(hung, new DeleteTopicsRequest { TopicNames = ["later"], TimeoutMs = 600_000 }, 4);
            Assert.Equal(ErrorCode.None, deleted.Responses[0].ErrorCode);
        }
        finally
        {
            disk.Thaw();
        }

        await QuorumSite.UntilAsync(() => other.Image.Topics.Partition(Topic, 0)!.Isr.Length == 2);
        await other.StopAsync();
        await QuorumSite.UntilWrittenAsync(hung, Topic);
    }

    [Fact]
    public async Task Last_leader_whose_directory_was_removed_waits_for_the_other_replica()
    {
        await using var site = await QuorumSite.StartAsync(settings: TwoInSync);
        var last = await StartAsync(site, 1, _disk);
        var otherDisk = new MemoryDisk(TimeProvider.System);
        var other = await StartAsync(site, 2, otherDisk);
        await CreateAndWriteAsync(last);
        byte[] records = _disk.ReadFile(Segment);
        await other.StopAsync();
        await last.StopAsync();

        _disk.DeleteDirectory(Folder);
        await StartAsync(site, 1, _disk);
        await StartAsync(site, 2, otherDisk);
        await QuorumSite.UntilAsync(() => site.PartitionOf(Topic).Isr.Length == 2);

        Assert.Equal(records, _disk.ReadFile(Segment));
    }

    [Fact]
    public async Task Leader_that_has_lost_its_log_while_zookeeper_had_no_controller_gives_way()
    {
        await using var site = await ZooKeeperSite.StartAsync();
        await site.StartBrokerAsync(2);
        await site.StartBrokerAsync(1, "controlled.shutdown.enable=false");
        await site.CreateTopicAsync(Topic, 1, 2);
        long last = await site.ProduceAsync(1, Topic);
        var absent = Operation.Create("/controller", """{"brokerid":9}"""u8.ToArray());
        await site.Tool.SendAsync(Operation.Multi(Operation.Delete("/controller"), absent));
        await site.SetAsync("/controller_epoch", "9");
        await site[1].StopAsync();
        await site.UntilGoneAsync("/brokers/ids/1");

        Directory.Delete(Path.Combine(site.DirectoryOf("1"), $"{Topic}-0"), recursive: true);
        var starting = site.StartBrokerAsync(1);
        await Wait.UntilAsync(async () => await site.GetAsync("/brokers/ids/1") is not null);
        Assert.Contains("\"leader\":1", await site.GetAsync($"/brokers/topics/{Topic}/partitions/0/state"), StringComparison.Ordinal);
        await site.DeleteAllAsync("/controller");
        await starting;

        await ZooKeeperSite.UntilAsync(() => site[2].Image.Topics.Partition(Topic, 0) is { Leader: 2, Isr.Length: 2 });
        Assert.Equal(last + 1, await site.ProduceAsync(2, Topic));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task ZooKeeper_controller_whose_disk_hangs_gives_way_and_comes_back(bool createsLog)
    {
        await using var site = await ZooKeeperSite.StartAsync();
        var disk = FreezableDisk.Create();
        site.Disk = disk.Disk;
        await site.StartBrokerAsync(1, $"log.dirs={FreezableDisk.Cold}", "log.dir.failure.timeout.ms=1000");
        site.Disk = _disk;
        await site.StartBrokerAsync(2);
        await site.CreateTopicAsync(Topic, 1, 2);
        long last = await site.ProduceAsync(1, Topic);

        disk.Freeze();
        try
        {
            if (createsLog)
            {
                await site.SetAsync("/brokers/topics/trap", """{"version":1,"partitions":{"0":[1,2]}}""");
            }

            Assert.Equal(last + 1, await site.ProduceAsync(2, Topic));
        }
        finally
        {
            disk.Thaw();
        }

        await ZooKeeperSite.UntilAsync(() => site[2].Image.Topics.Partition(Topic, 0)!.Isr.Length == 2 && !site[1].Partitions.AreRolesOutdated);
        await site[2].StopAsync();
        Assert.Equal(last + 2, await site.ProduceAsync(1, Topic));
    }

    [Fact]
    public async Task Last_leader_gets_a_deleted_middle_segment_back()
    {
        await using var site = await QuorumSite.StartAsync();
        var otherDisk = new MemoryDisk(TimeProvider.System);
        var last = await StartAsync(site, 1, _disk);
        var other = await StartAsync(site, 2, otherDisk);
        await CreateAndWriteAsync(last);
        for (int i = 0; i < 2; i++)
        {
            last.Partitions.FindTopic(Topic, Guid.Empty)!.Find(0)!.Log.Roll();
            await QuorumSite.UntilWrittenAsync(last, Topic);
        }

        await other.StopAsync();
        await last.StopAsync();
        _disk.DeleteFile($"{Folder}/{1:D20}.log");
        await StartAsync(site, 1, _disk);
        await StartAsync(site, 2, otherDisk);
        await QuorumSite.UntilAsync(() => site.PartitionOf(Topic).Isr.Length == 2);

        Assert.Equal(otherDisk.ReadFile(Segment), _disk.ReadFile(Segment));
    }

    [Fact]
    public async Task Replica_without_its_first_segment_returns_and_deletes_nothing_elsewhere_when_it_leads()
    {
        await using var site = await QuorumSite.StartAsync();
        var otherDisk = new MemoryDisk(TimeProvider.System);
        var leader = await StartAsync(site, 1, otherDisk);
        var follower = await StartAsync(site, 2, _disk);
        await CreateAndWriteAsync(leader);
        follower.Partitions.FindReplica(Topic, 0, out var replica);
        replica!.Log.Roll();
        await QuorumSite.UntilWrittenAsync(leader, Topic);
        await QuorumSite.UntilWrittenAsync(leader, Topic);
        await follower.StopAsync();
        await QuorumSite.UntilAsync(() => site.PartitionOf(Topic).Isr.Length == 1);

        _disk.DeleteFile(Segment);
        var trimmed = await StartAsync(site, 2, _disk);
        await QuorumSite.UntilAsync(() => site.PartitionOf(Topic).Isr.Length == 2);
        await leader.StopAsync();
        var whole = await StartAsync(site, 1, otherDisk);
        await QuorumSite.UntilAsync(() => site.PartitionOf(Topic) is { Leader: 2, Isr.Length: 2 });
        await QuorumSite.UntilWrittenAsync(trimmed, Topic);

        Assert.DoesNotContain(_disk.Directories(QuorumSite.DataDirectory), static name => name.EndsWith("-stray", StringComparison.Ordinal));
        Assert.Equal((0, 1), (StartOn(whole), StartOn(trimmed)));

        static long StartOn(KafkaBroker broker) => broker.Partitions.FindTopic(Topic, Guid.Empty)!.Find(0)!.Log.LogStartOffset;
    }

    private static void SpoilLastBatch(MemoryDisk disk)
    {
        using var file = disk.Open(Segment, create: false);
        file.Write("y"u8, file.Length - 2);
    }

    private static async Task AddThirdAsync(KafkaBroker broker)
    {
        var move = new AlterPartitionReassignmentsRequest { Topics = [new() { Name = Topic, Partitions = [new() { Replicas = [1, 2, 3] }] }] };
        Assert.Equal(ErrorCode.None, (await ZooKeeperSite.CallAsync(broker, move, 0)).ErrorCode);
    }

    private static Task<KafkaBroker> StartAsync(QuorumSite site, int id, IDisk disk, params string[] settings) =>
        site.StartBrokerAsync(id, adjust: options => options with { Disk = disk }, settings: settings);

    private static async Task CreateAndWriteAsync(KafkaBroker leader)
    {
        await QuorumSite.CreateTopicAsync(leader, Topic, 1, 2);
        await QuorumSite.UntilWrittenAsync(leader, Topic);
    }
}
