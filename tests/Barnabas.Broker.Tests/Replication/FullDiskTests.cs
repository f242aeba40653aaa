using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Client;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Records;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Testing;
using Barnabas.Testing.Disks;

namespace Barnabas.Broker.Tests.Replication;

[Slow]
public sealed class FullDiskTests
{
    private const string Topic = "orders";

    /// <summary>Long enough that no follower leaves the ISR for its lag.</summary>
    private const string LongLag = "replica.lag.time.max.ms=600000";

    [Fact]
    public async Task Leader_hands_over_what_others_can_lead_and_is_back_when_there_is_room()
    {
        await using var site = await QuorumSite.StartAsync();
        var both = DataDisk.Create(out var disk);
        var full = await site.StartBrokerAsync(1, adjust: options => options with { Disk = both });
        var other = await site.StartBrokerAsync(2, settings: LongLag);
        await QuorumSite.CreateTopicAsync(full, Topic, 1, 2);
        await QuorumSite.CreateTopicAsync(full, "idle", 1, 2);
        await QuorumSite.CreateTopicAsync(full, "single", 1);
        await QuorumSite.UntilWrittenAsync(full, "single");

        disk.Fill();
        await Wait.UntilAsync(async () =>
            await QuorumSite.ProduceAsync(full, "single") == ErrorCode.KafkaStorageError && await QuorumSite.ProduceAsync(full, Topic) == ErrorCode.NotLeaderOrFollower);

        await QuorumSite.UntilWrittenAsync(other, Topic);
        await QuorumSite.UntilAsync(() => site.PartitionOf("idle").Leader == 2);
        Assert.Equal(1, site.PartitionOf("single").Leader);
        disk.MakeRoom();
        Assert.Equal(ErrorCode.None, await QuorumSite.ProduceAsync(full, "single"));
        await QuorumSite.UntilAsync(() => site.PartitionOf(Topic).Isr.Length == 2 && site.PartitionOf("idle").Isr.Length == 2);
        Assert.False(full.Failed.IsCompleted);
    }

    [Fact]
    public async Task Second_batch_of_a_new_producer_does_not_overtake_its_refused_first()
    {
        await using var site = await QuorumSite.StartAsync();
        var both = DataDisk.Create(out var disk);
        var broker = await site.StartBrokerAsync(1, adjust: options => options with { Disk = both });
        await QuorumSite.CreateTopicAsync(broker, Topic, 1);
        await QuorumSite.UntilWrittenAsync(broker, Topic);
        await using var connection =
            await KafkaConnection.ConnectAsync("127.0.0.1", broker.Listeners[0].Port, new KafkaConnectionOptions(), TimeProvider.System);

        disk.Fill();
        Assert.Equal(ErrorCode.KafkaStorageError, await SendAsync(0));
        disk.MakeRoom();
        await QuorumSite.UntilWrittenAsync(broker, Topic);

        Assert.Equal(ErrorCode.NotEnoughReplicas, await SendAsync(1));
        Assert.Equal(ErrorCode.None, await SendAsync(0));
        Assert.Equal(ErrorCode.None, await SendAsync(1));

        async Task<ErrorCode> SendAsync(int sequence)
        {
            var options = new RecordBatchOptions { ProducerId = 7, ProducerEpoch = 0, BaseSequence = sequence };
            var request = EmbeddedBroker.ProduceRequestOf(Topic, 0, options, "x");
            return (await EmbeddedBroker.CallAsync(connection, request, 9)).Responses[0].PartitionResponses[0].ErrorCode;
        }
    }

    [Fact]
    public async Task Follower_leaves_the_isr_and_still_deletes_records()
    {
        await using var site = await QuorumSite.StartAsync();
        var both = DataDisk.Create(out var disk);
        var leader = await site.StartBrokerAsync(1, settings: LongLag);
        var time = new ShiftedTime();
        var full = await site.StartBrokerAsync(2, adjust: options => options with { Disk = both, Time = time });
        await QuorumSite.CreateTopicAsync(leader, Topic, 1, 2);
        await QuorumSite.UntilWrittenAsync(leader, Topic);
        await QuorumSite.UntilWrittenAsync(leader, Topic);

        disk.Fill();
        await QuorumSite.UntilWrittenAsync(leader, Topic);
        Assert.Equal([1], site.PartitionOf(Topic).Isr);

        var deletion = new DeleteRecordsRequest { TimeoutMs = 25_000, Topics = [new() { Name = Topic, Partitions = [new() { Offset = 1 }] }] };
        Assert.Equal(ErrorCode.None, (await ZooKeeperSite.CallAsync(leader, deletion, 2)).Topics[0].Partitions[0].ErrorCode);
        full.Partitions.FindReplica(Topic, 0, out var replica);
        await Wait.UntilAsync(() => Task.FromResult(replica!.Log.LogStartOffset == 1), () => time.Skip(1), mostMoves: 31);
    }

    /// <summary>Whether the broker has made its reserves by the time that the disk is full depends on the load.</summary>
    [Theory]
    [InlineData(1 << 20, false)]
    [InlineData(1 << 20, true)]
    [InlineData(1 << 30, false)]
    [InlineData(1 << 30, true)]
    public async Task Deleting_records_frees_the_disk(int segmentBytes, bool awaitsReserve)
    {
        await using var site = await QuorumSite.StartAsync();
        var disk = SmallDisk.Create(4 << 20);
        string[] settings =
        [
            $"log.segment.bytes={segmentBytes}", "log.initial.task.delay.ms=0", "log.retention.check.interval.ms=1",
            "log.segment.delete.delay.ms=0",
        ];
        var broker = await site.StartBrokerAsync(1, adjust: options => options with { Disk = disk }, settings: settings);
        await QuorumSite.CreateTopicAsync(broker, Topic, 1);
        await QuorumSite.UntilWrittenAsync(broker, Topic);
        await QuorumSite.UntilAsync(() => !awaitsReserve || disk.FileExists($"{QuorumSite.DataDirectory}/{DirectorySpace.ReserveFile}"));
        long end = 1;
        await Wait.UntilAsync(async () => await ProduceAsync() == ErrorCode.KafkaStorageError);

        var deletion = new DeleteRecordsRequest { Topics = [new() { Name = Topic, Partitions = [new() { Offset = -1 }] }] };
        Assert.Equal(end, (await ZooKeeperSite.CallAsync(broker, deletion, 2)).Topics[0].Partitions[0].LowWatermark);

        long halfFullAgain = end + 4;
        await Wait.UntilAsync(async () => await ProduceAsync() == ErrorCode.None && end == halfFullAgain);

        async Task<ErrorCode> ProduceAsync()
        {
            var request = EmbeddedBroker.ProduceRequestOf(Topic, 0, new string('x', 500_000));
            var response = (await ZooKeeperSite.CallAsync(broker, request, 9)).Responses[0].PartitionResponses[0];
            if (response.ErrorCode == ErrorCode.None)
            {
                Assert.Equal(end++, response.BaseOffset);
            }

            return response.ErrorCode;
        }
    }

    /// <summary>Such a consumer sends no leader epoch, so only an error makes it look for another broker.</summary>
    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    public async Task Withdrawn_replica_sends_its_consumers_away(int leader, int follower)
    {
        await using var site = await QuorumSite.StartAsync();
        var both = DataDisk.Create(out var disk);
        var full = await site.StartBrokerAsync(1, adjust: options => options with { Disk = both });
        var other = await site.StartBrokerAsync(2, settings: LongLag);
        await QuorumSite.CreateTopicAsync(full, Topic, leader, follower);
        var writer = leader == 1 ? full : other;
        await QuorumSite.UntilWrittenAsync(writer, Topic);
        var patient = EmbeddedBroker.FetchRequestOf(Topic, 1, minBytes: 1 << 20, maxWaitMs: 600_000);
        var waiting = ZooKeeperSite.CallAsync(full, patient, 11);

        disk.Fill();
        await QuorumSite.ProduceAsync(writer, Topic);

        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await waiting).Responses[0].Partitions[0].ErrorCode);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await ZooKeeperSite.CallAsync(full, patient, 11)).Responses[0].Partitions[0].ErrorCode);
        disk.MakeRoom();
        var fetch = EmbeddedBroker.FetchRequestOf(Topic, 0);
        await Wait.UntilAsync(async () => (await ZooKeeperSite.CallAsync(full, fetch, 11)).Responses[0].Partitions[0].Records.Length > 0);
    }

    [Fact]
    public async Task New_partition_without_room_for_its_log_is_led_by_another()
    {
        await using var site = await QuorumSite.StartAsync();
        var both = DataDisk.Create(out var disk);
        await site.StartBrokerAsync(1, adjust: options => options with { Disk = both });
        var other = await site.StartBrokerAsync(2, settings: LongLag);

        disk.Fill();
        await QuorumSite.CreateTopicAsync(other, Topic, 1, 2);

        await QuorumSite.UntilWrittenAsync(other, Topic);
        disk.MakeRoom();
        await QuorumSite.UntilAsync(() => site.PartitionOf(Topic).Isr.Length == 2);
    }

    [Fact]
    public async Task New_partition_gets_its_log_although_the_other_replica_left_during_the_handover()
    {
        TaskCompletionSource arrived = new(TaskCreationOptions.RunContinuationsAsynchronously), released = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var site = await QuorumSite.StartAsync(options => options with
        {
            Decorate = handler => handler.Key != ApiKey.AssignReplicasToDirs ? handler : new Interceptor(handler, async (real, context, body) =>
            {
                arrived.TrySetResult();
                await released.Task;
                return await real.HandleAsync(context, body);
            }),
        });
        var both = DataDisk.Create(out var disk);
        var full = await site.StartBrokerAsync(1, adjust: options => options with { Disk = both });
        var other = await site.StartBrokerAsync(2, settings: LongLag);
        disk.Fill();
        await QuorumSite.CreateTopicAsync(other, Topic, 1, 2);

        await QuorumSite.UntilAsync(() => arrived.Task.IsCompleted);
        await other.StopAsync();
        released.SetResult();
        await QuorumSite.UntilAsync(() => full.Image.Topics.Partition(Topic, 0)!.Leader < 0);
        disk.MakeRoom();

        await QuorumSite.UntilWrittenAsync(full, Topic);
    }

    [Fact]
    public async Task Partition_keeps_its_last_leader_when_all_its_disks_are_full()
    {
        await using var site = await QuorumSite.StartAsync();
        IDisk[] disks = [DataDisk.Create(out var first), DataDisk.Create(out var second)];
        KafkaBroker[] brokers = await Task.WhenAll(disks.Select((disk, index) => site.StartBrokerAsync(index + 1, adjust: options => options with { Disk = disk })));
        await QuorumSite.CreateTopicAsync(brokers[0], Topic, 1, 2);
        await QuorumSite.CreateTopicAsync(brokers[0], "other", 2, 1);
        await QuorumSite.UntilWrittenAsync(brokers[0], Topic);

        first.Fill();
        second.Fill();
        await Wait.UntilAsync(async () => await QuorumSite.ProduceAsync(brokers[0], Topic) == ErrorCode.NotLeaderOrFollower);
        await Wait.UntilAsync(async () => await QuorumSite.ProduceAsync(brokers[1], Topic) == ErrorCode.KafkaStorageError);

        // Broker 2 finds its disk full too, and hands over what it still can.
        await Wait.UntilAsync(async () => await QuorumSite.ProduceAsync(brokers[1], Topic) == ErrorCode.KafkaStorageError && site.PartitionOf("other").Leader == 1);
        Assert.Equal([2], site.PartitionOf(Topic).Isr);

        first.MakeRoom();
        second.MakeRoom();
        await QuorumSite.UntilAsync(() => site.PartitionOf(Topic) is { Leader: 2, LeaderEpoch: 1, Isr.Length: 2 });
    }

    [Fact]
    public async Task Broker_records_the_handover_on_the_full_disk_and_can_restart_there()
    {
        await using var site = await QuorumSite.StartAsync();
        var disk = SmallDisk.Create(4 << 20);
        var full = await site.StartBrokerAsync(1, adjust: options => options with { Disk = disk });
        var other = await site.StartBrokerAsync(2);
        await QuorumSite.CreateTopicAsync(full, Topic, 1, 2);
        await QuorumSite.CreateTopicAsync(full, "single", 1);
        await QuorumSite.UntilWrittenAsync(full, "single");
        await QuorumSite.UntilAsync(() => disk.FileExists($"{QuorumSite.MetadataDirectory}/{ReserveDisk.FileName}"));

        using (var filler = disk.Open($"{QuorumSite.DataDirectory}/filler", create: true))
        {
            Assert.True(Assert.Throws<IOException>(() => filler.Fill(4 << 20)).IsDiskFull());
        }

        await Wait.UntilAsync(async () => await QuorumSite.ProduceAsync(full, Topic) == ErrorCode.NotLeaderOrFollower);
        await QuorumSite.UntilWrittenAsync(other, Topic);
        Assert.False(full.Failed.IsCompleted);
        await full.StopAsync();
        full = await site.StartBrokerAsync(1, adjust: options => options with { Disk = disk });

        disk.DeleteFile($"{QuorumSite.DataDirectory}/filler");
        await QuorumSite.UntilWrittenAsync(full, "single");
        await QuorumSite.UntilAsync(() => site.PartitionOf(Topic).Isr.Length == 2);
    }

    /// <summary>The disk also holds the metadata log, and fills up before the node has made a reserve for that.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Voter_with_one_full_disk_makes_way(bool isActiveController)
    {
        await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { Brokers = 3, InMemoryDisk = true, InMemoryConnections = true });
        int active = (await kafka.Admin.DescribeMetadataQuorumAsync()).LeaderId;
        var full = kafka.Nodes.First(node => node.Id == active == isActiveController);
        (await kafka.Admin.CreateTopicsAsync([new NewTopic(Topic) { Assignments = [[full.Id, .. kafka.Nodes.Select(static node => node.Id).Except([full.Id])]] }])).EnsureSuccess();
        await using var producer = kafka.CreateProducer<int, int>(new() { DeliveryTimeoutMs = 60_000 });
        await producer.SendAsync(new ProducerRecord<int, int>(Topic, 0, null, 0, 0));

        full.Disk.Fill();

        await producer.SendAsync(new ProducerRecord<int, int>(Topic, 0, null, 0, 1));
        Assert.NotSame(full, await kafka.LeaderAsync(new TopicPartition(Topic, 0)));
        await QuorumSite.UntilAsync(() => !full.IsRunning);
        full.Disk.MakeRoom();
        await full.StartAgainAsync();
        await QuorumSite.UntilAsync(() => full.Broker.Image.Topics.Partition(Topic, 0)!.Isr.Length == 3);
    }

    [Fact]
    public async Task Leader_in_zookeeper_mode_hands_over_too()
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 1);
        var disk = new TestDisk(FileDisk.Instance);
        site.Disk = disk;
        await site.StartBrokerAsync(2);
        await site.CreateTopicAsync(Topic, 2, 1);
        await site.ProduceAsync(2, Topic);

        disk.Fill();
        await Wait.UntilAsync(async () => await QuorumSite.ProduceAsync(site[2], Topic) == ErrorCode.NotLeaderOrFollower);

        Assert.Equal(1, await site.ProduceAsync(1, Topic));
        disk.MakeRoom();
        await QuorumSite.UntilAsync(() => site[1].Image.Topics.Partition(Topic, 0)!.Isr.Length == 2);
    }
}
