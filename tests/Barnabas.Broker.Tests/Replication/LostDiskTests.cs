using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Replication;

[Slow]
public sealed class LostDiskTests
{
    private const string Topic = "orders";
    private const int Partitions = 6;
    private const int Unlucky = 2;
    private const string Disk = "/disks/2";

    [Fact]
    public async Task Partitions_of_a_disk_that_fails_are_led_by_others_and_the_rest_stays()
    {
        await using var kafka = await StartAsync();
        await kafka.CreateTopicAsync(Topic, Partitions, ("internal.segment.bytes", "1000"));
        await using var producer = kafka.CreateProducer<int, int>(new() { Acks = Acks.All, LingerMs = 0 });
        int[] sent = new int[Partitions];
        using var enough = new CancellationTokenSource();
        var sending = Task.WhenAll(Enumerable.Range(0, Partitions).Select(async partition =>
        {
            // One record at a time, because a batch that is larger than these small segments would be refused.
            for (; !enough.IsCancellationRequested; sent[partition]++)
            {
                await producer.SendAsync(new ProducerRecord<int, int>(Topic, partition, null, 0, sent[partition]));
            }
        }));
        await GoOnAsync();

        // The next segment cannot be made.
        var disk = kafka.Node(Unlucky).Disk;
        int[] lost = [.. Enumerable.Range(0, Partitions).Where(partition => disk.DirectoryExists($"{Disk}/{Topic}-{partition}"))];
        Assert.Equal(Partitions / 2, lost.Length);
        Assert.Contains(await LeadersAsync(), leader => leader.Leader == Unlucky && lost.Contains(leader.Partition));
        Array.ForEach(lost, partition => disk.DeleteDirectory($"{Disk}/{Topic}-{partition}"));
        await kafka.UntilAsync(
            async _ => (await LeadersAsync()).All(partition => lost.Contains(partition.Partition)
                ? partition.Leader != Unlucky && partition.InSync.Length == 2 && !partition.InSync.Contains(Unlucky)
                : partition.InSync.Length == 3),
            "others lead the partitions of the disk, and only those");
        await GoOnAsync();

        await enough.CancelAsync();
        await sending.WaitAsync(TimeSpan.FromSeconds(60));
        await using var consumer = kafka.CreateConsumer<int, int>();
        consumer.Assign([.. Enumerable.Range(0, Partitions).Select(static partition => new TopicPartition(Topic, partition))]);
        List<int>[] read = [.. Enumerable.Range(0, Partitions).Select(static _ => new List<int>())];
        using var bound = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (read.Sum(static values => values.Count) < sent.Sum())
        {
            foreach (var record in await consumer.PollAsync(TimeSpan.FromSeconds(60), bound.Token))
            {
                read[record.Partition].Add(record.Value);
            }
        }

        Assert.All(read, (values, partition) => Assert.Equal(Enumerable.Range(0, sent[partition]), values));

        Task GoOnAsync()
        {
            int[] before = [.. sent];
            return kafka.UntilAsync(_ => Task.FromResult(sent.Zip(before).All(static counts => counts.First > counts.Second)), "every partition takes records");
        }

        async Task<(int Partition, int? Leader, int[] InSync)[]> LeadersAsync() =>
        [
            .. (await kafka.Admin.DescribeTopicsAsync([Topic])).EnsureSuccess()[Topic].Partitions
                .Select(static partition => (partition.Partition, partition.Leader?.Id, partition.InSyncReplicas.Select(static replica => replica.Id).ToArray())),
        ];
    }

    [Fact]
    public async Task Partition_moves_to_a_broker_that_has_lost_one_of_three_disks()
    {
        await using var kafka = await StartAsync(("log.dirs", $"/disks/1,{Disk},/disks/3"));
        await kafka.CreateTopicAsync(Topic, Partitions, ("internal.segment.bytes", "1000"));
        (await kafka.Admin.CreateTopicsAsync([new("moving") { Assignments = [[1]] }])).EnsureSuccess();
        var unlucky = kafka.Node(Unlucky);
        await Wait.UntilAsync(() => Task.FromResult(unlucky.Broker.Image.Topics.Find("moving") is not null));
        int lost = Enumerable.Range(0, Partitions).First(partition => unlucky.Disk.DirectoryExists($"{Disk}/{Topic}-{partition}"));
        unlucky.Disk.DeleteDirectory($"{Disk}/{Topic}-{lost}");
        await using var producer = kafka.CreateProducer<int, string>();
        await Wait.UntilAsync(async () =>
        {
            await producer.SendAsync(new ProducerRecord<int, string>(Topic, lost, null, 0, new('x', 600)));
            return unlucky.Broker.Image.Cluster.Broker(Unlucky)!.Directories.Length == 2;
        });

        (await kafka.Admin.AlterPartitionReassignmentsAsync(new Dictionary<TopicPartition, ImmutableArray<int>?> { [new("moving", 0)] = [Unlucky] })).EnsureSuccess();

        await kafka.UntilAsync(async _ => await kafka.LeaderAsync(new("moving", 0)) == unlucky, "the partition has moved");
    }

    [Fact]
    public async Task Write_that_waits_for_followers_is_refused_when_the_disk_fails()
    {
        await using var kafka = await StartAsync(("broker.session.timeout.ms", "600000"), ("replica.lag.time.max.ms", "600000"));
        int[] lost = await CreateTopicAsync(kafka, Unlucky, 3);
        await using var producer = kafka.CreateProducer<int, int>(new() { EnableIdempotence = false, Retries = 0 });
        await producer.SendAsync(new ProducerRecord<int, int>(Topic, lost[1], null, 0, 0));
        kafka.Node(3).CutOff();
        string segment = $"{Disk}/{Topic}-{lost[1]}/00000000000000000000.log";
        long before = kafka.Node(Unlucky).Disk.FileLength(segment);
        var waiting = producer.SendAsync(new ProducerRecord<int, int>(Topic, lost[1], null, 0, 1));
        await Wait.UntilAsync(() => Task.FromResult(kafka.Node(Unlucky).Disk.FileLength(segment) > before));

        await BreakDiskAsync(kafka, lost[0]);

        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await Assert.ThrowsAnyAsync<KafkaException>(() => waiting)).Code);
    }

    [Fact]
    public async Task Broker_stops_if_it_cannot_hand_over_the_partitions_of_a_failed_disk()
    {
        await using var kafka = await StartAsync(("log.dir.failure.timeout.ms", "1"), ("broker.session.timeout.ms", "600000"));
        int[] lost = await CreateTopicAsync(kafka, Unlucky, 3);
        kafka.Node(Unlucky).CutOff();

        await BreakDiskAsync(kafka, lost[0]);

        var failure = await Assert.ThrowsAsync<IOException>(() => kafka.Node(Unlucky).Broker.Failed.WaitAsync(TimeSpan.FromSeconds(30)));
        Assert.Contains("log.dir.failure.timeout.ms", failure.Message);
    }

    [Fact]
    public async Task Replicas_are_in_sync_again_after_the_repair()
    {
        await using var kafka = await StartAsync();
        int[] lost = await CreateTopicAsync(kafka, Unlucky, 3);
        await BreakDiskAsync(kafka, lost[0]);
        await UntilInSyncAsync(2 * Partitions - lost.Length);

        await kafka.Node(Unlucky).RestartAsync();

        await UntilInSyncAsync(2 * Partitions);

        Task UntilInSyncAsync(int replicas) => Wait.UntilAsync(() =>
            Task.FromResult(kafka.Node(Unlucky).Broker.Image.Topics.Find(Topic)!.Partitions.Sum(static partition => partition.Isr.Length) == replicas));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_replica_starts_empty_after_an_unclean_election(bool isReplaced)
    {
        await using var kafka = await StartAsync(("min.insync.replicas", "1"));
        TopicPartition id = new(Topic, (await CreateTopicAsync(kafka, Unlucky))[^1]);
        var node = kafka.Node(Unlucky);
        await Wait.UntilAsync(() => Task.FromResult(node.Broker.Image.Cluster.Broker(Unlucky)!.Directories.Contains(State().DirectoryOf(Unlucky))));
        if (isReplaced)
        {
            await node.StopAsync();
            node.Disk.DeleteDirectory(Disk);
            await node.StartAgainAsync();
        }
        else
        {
            await BreakDiskAsync(kafka, id.Partition);
        }

        await Wait.UntilAsync(() => Task.FromResult(State().Leader < 0));
        Assert.False(node.Disk.DirectoryExists($"/disks/1/{id}") || node.Disk.DirectoryExists($"{Disk}/{id}"));

        (await kafka.Admin.ElectLeadersAsync(ElectionType.Unclean, [id])).EnsureSuccess();

        await using var producer = kafka.CreateProducer<int, int>();
        Assert.Equal(0, (await producer.SendAsync(new ProducerRecord<int, int>(Topic, id.Partition, null, 0, 0))).Offset);

        PartitionRegistration State() => node.Broker.Image.Topics.Partition(Topic, id.Partition)!;
    }

    private static Task<KafkaCluster> StartAsync(params (string Key, string Value)[] settings) => KafkaCluster.StartAsync(new KafkaClusterOptions
    {
        Brokers = 3,
        InMemoryDisk = true,
        InMemoryConnections = true,
        Configuration = settings.Append((Key: "log.dirs", Value: $"/disks/1,{Disk}")).DistinctBy(static setting => setting.Key).ToDictionary(),
    });

    /// <summary>Returns the partitions that the unlucky broker has on the disk.</summary>
    private static async Task<int[]> CreateTopicAsync(KafkaCluster kafka, params ImmutableArray<int> replicas)
    {
        var topic = new NewTopic(Topic)
        {
            Assignments = [.. Enumerable.Repeat(replicas, Partitions)],

            // Some tests break the disk with acks=1 while the followers are cut off.
            Configs = ImmutableDictionary<string, string>.Empty
                .Add("internal.segment.bytes", "1000")
                .Add("barnabas.replicate.before.ack", "false"),
        };
        (await kafka.Admin.CreateTopicsAsync([topic])).EnsureSuccess();
        int[] lost = [];
        await Wait.UntilAsync(() =>
        {
            lost = [.. Enumerable.Range(0, Partitions).Where(partition => kafka.Node(Unlucky).Disk.DirectoryExists($"{Disk}/{Topic}-{partition}"))];
            return Task.FromResult(lost.Length == Partitions / 2);
        });
        // The directories exist before their partitions are served, and some tests send without retries.
        await using var producer = kafka.CreateProducer<int, int>(new() { Acks = Acks.All, EnableIdempotence = false });
        await producer.SendAsync(new ProducerRecord<int, int>(Topic, lost[^1], null, 0, 0));
        return lost;
    }

    /// <summary>Writes to a partition whose next segment cannot be made.</summary>
    private static async Task BreakDiskAsync(KafkaCluster kafka, int partition)
    {
        var record = new ProducerRecord<int, string>(Topic, partition, null, 0, new('x', 600));
        await using var patient = kafka.CreateProducer<int, string>(new() { Acks = Acks.Leader, EnableIdempotence = false });
        await patient.SendAsync(record);

        // A new log is synced in the background. If that missed the folder first, the write would go to the next leader.
        var log = kafka.Node(Unlucky).Broker.Partitions.FindTopic(Topic, Guid.Empty)!.Find(partition)!.Log;
        Assert.Equal(ErrorCode.None, await log.Flusher.FlushAsync());
        kafka.Node(Unlucky).Disk.DeleteDirectory($"{Disk}/{Topic}-{partition}");
        await using var once = kafka.CreateProducer<int, string>(new() { Acks = Acks.Leader, EnableIdempotence = false, Retries = 0 });
        Assert.Equal(ErrorCode.KafkaStorageError, (await Assert.ThrowsAnyAsync<KafkaException>(() => once.SendAsync(record))).Code);
    }
}
