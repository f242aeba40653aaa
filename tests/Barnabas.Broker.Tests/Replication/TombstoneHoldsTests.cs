using System.Collections.Immutable;
using System.Text;
using Barnabas.Broker.Maintenance;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Client.Administration.Topics;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Testing.Disks;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>A deleted key stays deleted on every copy of its log, however long that copy was away.</summary>
[Slow]
public sealed class TombstoneHoldsTests
{
    private const string Topic = "accounts";
    private const string Key = "account";
    private const string EagerCleaner = "log.cleaner.backoff.ms=10";

    [Fact]
    public async Task Leader_and_follower_keep_a_tombstone_until_the_third_replica_is_back()
    {
        await using var site = await QuorumSite.StartAsync();
        var disk = new MemoryDisk(TimeProvider.System);
        Task<KafkaBroker> StartThirdAsync() => site.StartBrokerAsync(3, adjust: options => options with { Disk = disk }, settings: EagerCleaner);

        await AssertHeldWhileAwayAsync(await site.StartBrokerAsync(1, settings: EagerCleaner), await site.StartBrokerAsync(2, settings: EagerCleaner), StartThirdAsync);
    }

    [Fact]
    public async Task Tombstones_are_kept_in_zookeeper_mode_too()
    {
        await using var site = await ZooKeeperSite.StartAsync();

        await AssertHeldWhileAwayAsync(await site.StartBrokerAsync(1, EagerCleaner), await site.StartBrokerAsync(2, EagerCleaner), () => site.StartBrokerAsync(3, EagerCleaner));
    }

    [Fact]
    public async Task Replica_that_was_removed_and_added_again_while_it_was_down_is_copied_anew()
    {
        await using var site = await QuorumSite.StartAsync();
        var disk = new MemoryDisk(TimeProvider.System);
        var leader = await site.StartBrokerAsync(1, settings: EagerCleaner);
        var away = await site.StartBrokerAsync(2, adjust: options => options with { Disk = disk });
        await CreateAsync(leader, 1, 2);
        await WriteAsync(leader, Key, "old");
        await away.StopAsync();

        await ReassignAsync(leader, 1);
        await WriteAsync(leader, Key, null);
        await UntilForgottenAsync(leader, leader);
        await ReassignAsync(leader, 1, 2);
        away = await site.StartBrokerAsync(2, adjust: options => options with { Disk = disk });

        await QuorumSite.UntilAsync(() => site.PartitionOf(Topic).Isr.Length == 2);
        Assert.Empty(ValuesOn(away));
    }

    [Fact]
    public async Task Tombstones_are_kept_for_an_unfinished_move_and_by_a_follower_without_a_controller()
    {
        await using var site = await QuorumSite.StartAsync();
        var leader = await site.StartBrokerAsync(1);
        var follower = await site.StartBrokerAsync(2);
        await CreateAsync(leader, 1, 2);
        await WriteAsync(leader, Key, "old");
        var context = new Storage.Context.StorageContext(TimeProvider.System, new Random(1)) { Disk = new MemoryDisk(TimeProvider.System) };
        using var logs = Storage.Management.LogManager.Open(new() { LogDirectories = ["/a", "/b"], Context = context });
        var id = ReplicaOn(leader).Id;
        bool MayExpire(KafkaBroker broker, bool hasController) =>
            new TombstoneHolds(broker.Partitions, logs, () => broker.Image, () => hasController).MayExpire(id);

        Assert.True(MayExpire(follower, hasController: true));
        Assert.False(MayExpire(follower, hasController: false));
        Assert.True(MayExpire(leader, hasController: false));

        logs.Moving.Begin(ReplicaOn(leader).Log, logs.Directories[1]);
        Assert.False(MayExpire(leader, hasController: true));
        logs.OnFailure(logs.Directories[1].DirectoryPath, new IOException("Input/output error"));
        Assert.Null(logs.Moving.Find(id));
        Assert.False(MayExpire(leader, hasController: true));
    }

    [Fact]
    public void Contact_with_the_controller_ends_when_no_heartbeat_is_accepted()
    {
        var time = new ShiftedTime();
        long? heartbeats = 1;
        var contact = new ControllerContact(() => heartbeats, TimeSpan.FromHours(1), time);
        contact.Check();

        time.Skip(7200);
        contact.Check();
        Assert.False(contact.IsRecent);

        heartbeats++;
        contact.Check();
        Assert.True(contact.IsRecent);
    }

    private static async Task AssertHeldWhileAwayAsync(KafkaBroker leader, KafkaBroker follower, Func<Task<KafkaBroker>> startThird)
    {
        var third = await startThird();
        await CreateAsync(leader, 1, 2, 3);
        await WriteAsync(leader, Key, "old");
        await third.StopAsync();
        await QuorumSite.UntilAsync(() => follower.Image.Topics.Partition(Topic, 0)!.Isr.Length == 2);
        await WriteAsync(leader, Key, null);

        foreach (var broker in (KafkaBroker[])[leader, follower])
        {
            await CompactUntilAsync(leader, broker, () => IsHolding(broker));
            Assert.Equal([null], ValuesOn(broker));
        }

        third = await startThird();
        await QuorumSite.UntilAsync(() => leader.Image.Topics.Partition(Topic, 0)!.Isr.Length == 3);
        foreach (var broker in (KafkaBroker[])[leader, follower, third])
        {
            await UntilForgottenAsync(leader, broker);
        }

        await QuorumSite.UntilAsync(() => !IsHolding(leader));
    }

    private static async Task CreateAsync(KafkaBroker broker, params ImmutableArray<int> replicas)
    {
        var configs = ImmutableDictionary<string, string>.Empty
            .Add("cleanup.policy", "compact")
            .Add("delete.retention.ms", "0")
            .Add("min.cleanable.dirty.ratio", "0");
        await using var admin = ZooKeeperSite.AdminOf(broker);
        (await admin.CreateTopicsAsync([new NewTopic(Topic) { Assignments = [replicas], Configs = configs }])).EnsureSuccess();
    }

    private static async Task ReassignAsync(KafkaBroker broker, params ImmutableArray<int> replicas)
    {
        await using var admin = ZooKeeperSite.AdminOf(broker);
        var targets = new Dictionary<Client.TopicPartition, ImmutableArray<int>?> { [new(Topic, 0)] = replicas };
        (await admin.AlterPartitionReassignmentsAsync(targets)).EnsureSuccess();
        await QuorumSite.UntilAsync(() => broker.Image.Topics.Partition(Topic, 0)!.Replicas.Length == replicas.Length);
    }

    private static Task WriteAsync(KafkaBroker leader, string key, string? value)
    {
        using var batch = new RecordBatchBuilder(new());
        batch.Append(0, Encoding.UTF8.GetBytes(key), value is null ? null : Encoding.UTF8.GetBytes(value));
        var request = EmbeddedBroker.ProduceRequestOf(Topic, 0, "");
        request.TopicData[0].PartitionData[0].Records = new RecordData(batch.ToArray());
        return Wait.UntilAsync(async () => (await ZooKeeperSite.CallAsync(leader, request, 9)).Responses[0].PartitionResponses[0].ErrorCode == ErrorCode.None);
    }

    private static Task UntilForgottenAsync(KafkaBroker leader, KafkaBroker broker) => CompactUntilAsync(leader, broker, () => ValuesOn(broker).Count == 0);

    /// <summary>The cleaner visits only a log with new closed segments.</summary>
    private static Task CompactUntilAsync(KafkaBroker leader, KafkaBroker broker, Func<bool> reached) => Wait.UntilAsync(async () =>
    {
        await WriteAsync(leader, "filler", "x");
        ReplicaOn(broker).Log.Roll();
        return reached();
    });

    private static Partition ReplicaOn(KafkaBroker broker) => broker.Partitions.FindTopic(Topic, Guid.Empty)!.Find(0)!;

    private static bool IsHolding(KafkaBroker broker) => MeterReadings
        .Observe(instrument => instrument.Meter == broker.Monitor.Instruments.Meter && instrument.Name == "barnabas.log.tombstones.held")
        .Any(static one => one.Value == 1);

    /// <summary>Returns the values that a replica has for <see cref="Key"/>.</summary>
    private static List<string?> ValuesOn(KafkaBroker broker)
    {
        List<string?> values = [];
        var log = ReplicaOn(broker).Log;
        for (long offset = 0; offset < log.LogEndOffset;)
        {
            var (error, memory, length) = log.ReadToMemory(offset, 1, minOneMessage: true, long.MaxValue);
            Assert.Equal(ErrorCode.None, error);
            using (memory)
            {
                using var batch = BatchRecords.Open(memory!.Memory[..length], 1 << 20);
                foreach (var record in batch)
                {
                    if (Encoding.UTF8.GetString(record.KeySpan) == Key)
                    {
                        values.Add(record.HasValue ? Encoding.UTF8.GetString(record.ValueSpan) : null);
                    }
                }

                offset = batch.Header.NextOffset;
            }
        }

        return values;
    }
}
