using Barnabas.Broker.Fetching;
using Barnabas.Broker.Partitions;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;
using Barnabas.Testing.Fakes;

namespace Barnabas.Broker.Tests.Replication;

[Slow]
public sealed class RackTests
{
    private const int Forever = 600_000;

    private static readonly KafkaClusterOptions TwoRacks = new() { Brokers = 3, Racks = ["east", "west"], InMemoryDisk = true, InMemoryConnections = true };

    [Fact]
    public async Task Every_partition_has_a_replica_in_each_rack()
    {
        await using var kafka = await KafkaCluster.StartAsync(TwoRacks);

        (await kafka.Admin.CreateTopicsAsync([new NewTopic("orders", 12, 2)])).EnsureSuccess();

        await Wait.UntilAsync(() => Task.FromResult(kafka.Nodes.All(static node => node.Broker.Image.Topics.Find("orders") is not null)));
        var topic = (await kafka.Admin.DescribeTopicsAsync(["orders"])).EnsureSuccess()["orders"];
        Assert.All(topic.Partitions, static partition => Assert.Equal(["east", "west"], partition.Replicas.Select(static replica => replica.Rack).Order()));
    }

    /// <summary>No long poll ends by its time here, so the leader has to wake the follower, and the follower the consumer.</summary>
    [Fact]
    public async Task Consumer_reads_at_once_from_the_follower_in_its_rack_and_from_the_leader_when_that_dies()
    {
        await using var kafka = await KafkaCluster.StartAsync(TwoRacks with
        {
            Configuration = new Dictionary<string, string>
            {
                ["replica.selector.class"] = "org.apache.kafka.common.replica.RackAwareReplicaSelector",
                ["replica.fetch.wait.max.ms"] = $"{Forever}",
                ["replica.lag.time.max.ms"] = $"{2 * Forever}",
                ["replica.socket.timeout.ms"] = $"{2 * Forever}",
            },
        });
        (await kafka.Admin.CreateTopicsAsync([new NewTopic("orders") { Assignments = [[1, 2, 3]] }])).EnsureSuccess();
        await using var producer = kafka.CreateProducer<string, string>();
        await using var consumer = kafka.CreateConsumer<string, string>(new ConsumerOptions
        {
            ClientRack = "west",
            AutoOffsetReset = AutoOffsetReset.Earliest,
            FetchMaxWaitMs = Forever,
            RequestTimeoutMs = 2 * Forever,
        });
        int source = 0;
        kafka.Replies.On(ApiKey.Fetch, request => FakeReply.Change<FetchResponse>(
            response => source = response.Responses is [{ Partitions: [{ Records.Length: > 0 }] }] ? request.BrokerId : source));
        await producer.SendAsync(new("orders", "", "first"));
        consumer.Assign([new("orders", 0)]);
        Assert.Equal(("first", 2), await ReadAsync());

        await producer.SendAsync(new("orders", "", "second"));
        Assert.Equal(("second", 2), await ReadAsync());

        await kafka.Node(2).KillAsync();
        await producer.SendAsync(new("orders", "", "third"));
        Assert.Equal(("third", 1), await ReadAsync());

        async Task<(string, int)> ReadAsync() => (Assert.Single(await consumer.PollAsync(TimeSpan.FromSeconds(60))).Value, source);
    }

    /// <summary>The follower learns that it has left the ISR, because only its copies of this topic are held up.</summary>
    [Fact]
    public async Task Consumer_leaves_a_follower_that_is_out_of_the_isr()
    {
        await using var kafka = await KafkaCluster.StartAsync(TwoRacks with
        {
            Configuration = new Dictionary<string, string>
            {
                ["replica.selector.class"] = "org.apache.kafka.common.replica.RackAwareReplicaSelector",
                ["replica.lag.time.max.ms"] = "3000",
            },
        });
        (await kafka.Admin.CreateTopicsAsync([new NewTopic("orders") { Assignments = [[1, 2, 3]] }])).EnsureSuccess();
        await using var producer = kafka.CreateProducer<string, string>();
        await using var consumer = kafka.CreateConsumer<string, string>(
            new ConsumerOptions { ClientRack = "west", AutoOffsetReset = AutoOffsetReset.Earliest, MetadataMaxAgeMs = Forever });
        await producer.SendAsync(new("orders", "", "first"));
        consumer.Assign([new("orders", 0)]);
        Assert.Equal("first", Assert.Single(await consumer.PollAsync(TimeSpan.FromSeconds(60))).Value);

        kafka.Node(2).Broker.Partitions.FindReplica("orders", 0, out var follower);
        follower!.Log.Follow(leaderEpoch: int.MaxValue);
        await producer.SendAsync(new("orders", "", "second"));

        Assert.Equal("second", Assert.Single(await consumer.PollAsync(TimeSpan.FromSeconds(60))).Value);
    }

    /// <summary>A client without leader epochs stays with a former leader until a fetch fails.</summary>
    [Fact]
    public async Task Follower_that_is_out_of_the_isr_refuses_a_consumer_without_a_rack()
    {
        await using var kafka = await KafkaCluster.StartAsync(TwoRacks with
        {
            Configuration = new Dictionary<string, string> { ["replica.lag.time.max.ms"] = "3000" },
        });
        (await kafka.Admin.CreateTopicsAsync([new NewTopic("orders") { Assignments = [[1, 2, 3]] }])).EnsureSuccess();
        await using var producer = kafka.CreateProducer<string, string>();
        await producer.SendAsync(new("orders", "", "first"));
        var replicas = kafka.Node(2).Broker.Partitions;
        replicas.FindReplica("orders", 0, out var follower);
        follower!.Log.Follow(leaderEpoch: int.MaxValue);
        await producer.SendAsync(new("orders", "", "second"));
        await Wait.UntilAsync(() => Task.FromResult(follower.IsFallingBehind));

        var asked = new FetchedPartition(FetchKey.ByName("orders", 0)) { FetchOffset = 1, MaxBytes = 1000 };
        var limits = new FetchLimits(1000, 1, default, AtLeastOneBatch: true, ReplicaId: -1) { MayReadFollowers = true };
        var results = new FetchReader(replicas).Read([asked], limits, out _);
        FetchReader.ReleaseRecords(results);

        Assert.Equal(ErrorCode.NotLeaderOrFollower, results[0].Result.Error);
    }

    /// <summary>The ISR cannot spare the follower, so the leader sends each consumer of that rack straight back.</summary>
    [Fact]
    public async Task Follower_whose_disk_hangs_serves_what_it_has_and_is_in_no_hurry_to_redirect()
    {
        await using var kafka = await KafkaCluster.StartAsync(TwoRacks with
        {
            Configuration = new Dictionary<string, string>
            {
                ["replica.selector.class"] = "org.apache.kafka.common.replica.RackAwareReplicaSelector",
                ["replica.lag.time.max.ms"] = $"{Forever}",
                ["log.dir.failure.timeout.ms"] = $"{Forever}",
                ["barnabas.replicate.before.ack"] = "false",
            },
        });
        (await kafka.Admin.CreateTopicsAsync([new NewTopic("orders") { Assignments = [[1, 2]] }])).EnsureSuccess();
        await using var producer = kafka.CreateProducer<string, string>(new ProducerOptions { Acks = Acks.Leader, EnableIdempotence = false });
        await producer.SendAsync(new("orders", "", "first"));
        var replicas = kafka.Node(2).Broker.Partitions;
        await Wait.UntilAsync(() => Task.FromResult(Follower()?.HighWatermark == 1));
        var repaired = new TaskCompletionSource();
        kafka.Node(2).Disk.OnWrite = repaired.Task.Wait;
        try
        {
            await producer.SendAsync(new("orders", "", "second"));
            await Wait.UntilAsync(() => Task.FromResult(Follower()!.Log.Activity.WritesHang));

            Assert.Equal((true, null, false), Read(offset: 0));
            Assert.Equal((false, 1, false), Read(offset: 1));
        }
        finally
        {
            repaired.SetResult();
        }

        Partition? Follower()
        {
            replicas.FindReplica("orders", 0, out var found);
            return found;
        }

        (bool HasRecords, int? Redirect, bool IsUrgent) Read(long offset)
        {
            var asked = new FetchedPartition(FetchKey.ByName("orders", 0)) { FetchOffset = offset, MaxBytes = 1000 };
            var limits = new FetchLimits(1000, 1, default, AtLeastOneBatch: true, ReplicaId: -1) { Rack = "west", MayReadFollowers = true };
            var results = new FetchReader(replicas).Read([asked], limits, out var outcome);
            FetchReader.ReleaseRecords(results);
            return (outcome.Bytes > 0, results[0].Result.PreferredReplica, outcome.HasError);
        }
    }
}
