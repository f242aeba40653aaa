using System.Collections.Immutable;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Metadata;
using Barnabas.Metadata.Images;
using Barnabas.Network.Brokers;
using Barnabas.Storage;
using Barnabas.Testing;
using ClientPartition = Barnabas.Client.TopicPartition;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>
/// Nodes of which a leader is replaced while it runs. Kafka's own timeouts are so long that none of them can help, and
/// acks=1 has Kafka's meaning.
/// </summary>
[Slow]
public sealed class ReplacedLeaderTests
{
    private const string Bypass = "barnabas.sick.brokers.bypass.enable";

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(90);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Leader_that_is_cut_off_and_deposed_acknowledges_no_record_with_acks_1(bool isController)
    {
        await using KafkaCluster kafka = await StartAsync(bypasses: true);
        int controller = (await kafka.Admin.DescribeMetadataQuorumAsync()).LeaderId;
        KafkaNode leader = kafka.Nodes.First(node => (node.Id == controller) == isController);
        KafkaNode[] others = [.. kafka.Nodes.Where(node => node != leader)];
        await CreateTopicAsync(kafka, [leader.Id, others[0].Id, others[1].Id]);
        var options = new ProducerOptions { Acks = Acks.Leader, EnableIdempotence = false, MetadataMaxAgeMs = int.MaxValue };
        await using var hasty = kafka.CreateProducer<int, string>(options);
        await hasty.SendAsync(new("orders", 0, "before"));

        // A lease that will end shows that the controller judges the broker, which it does not right after the start.
        await Poll.UntilAsync("all brokers have a lease", Bound, () => kafka.Nodes.All(HasLease));

        // On a busy machine, a broker can be taken for sick. The cut needs a leader whose replicas can spare it.
        await Poll.UntilAsync("it leads three replicas", Bound, () => OrdersOn(leader) is { Isr.Length: 3 } now && now.Leader == leader.Id);
        await hasty.SendAsync(new("orders", 0, "before"));
        leader.CutOff();
        await Poll.UntilAsync("another broker leads", Bound, () => OrdersOn(others[0]) is { } now && now.Leader != leader.Id);
        long end = LogOn(leader).LogEndOffset;
        Task sending = hasty.SendAsync(new("orders", 0, "during"));
        await Poll.UntilAsync("the record is written", Bound, () => sending.IsCompleted || LogOn(leader).LogEndOffset > end);
        leader.Heal();
        await sending.WaitAsync(Bound);

        await Poll.UntilAsync("the old leader is back", Bound, () => kafka.Nodes.All(static node => OrdersOn(node)?.LeaderEpoch > 0));
        await using var careful = kafka.CreateProducer<int, string>();
        await careful.SendAsync(new("orders", 0, "after"));
        await using var consumer = Reader(kafka);
        var values = consumer.ReadAllAsync().Select(static record => record.Value).TakeWhile(static value => value != "after");
        Assert.Contains("during", await values.ToArrayAsync().AsTask().WaitAsync(Bound));
    }

    /// <summary>As while the controller's node is frozen. Two of four nodes are cut off here, so that this state lasts.</summary>
    [Fact]
    public async Task Leader_without_a_controller_does_not_let_acks_1_wait_for_a_stalled_follower()
    {
        await using KafkaCluster kafka = await StartAsync(bypasses: true, brokers: 4);
        await CreateTopicAsync(kafka, [1, 2, 3]);
        await using var hasty = kafka.CreateProducer<int, string>(new ProducerOptions { Acks = Acks.Leader, EnableIdempotence = false });
        await hasty.SendAsync(new("orders", 0, "before"));
        await Poll.UntilAsync("broker 1 has a lease", Bound, () => HasLease(kafka.Node(1)));
        var leader = kafka.Node(1).Broker;
        await Poll.UntilAsync("broker 1 leads three replicas", Bound, () => leader.Image.Topics.Partition("orders", 0) is { Leader: 1, Isr.Length: 3 });
        leader.Partitions.FindReplica("orders", 0, out var partition);
        await Poll.UntilAsync("all replicas have the record", Bound, () => partition!.HighWatermark == 1);

        kafka.Node(3).CutOff();
        kafka.Node(4).CutOff();
        try
        {
            await Poll.UntilAsync("the leader is in doubt", Bound, () => partition!.MayBeDeposed);
            await hasty.SendAsync(new("orders", 0, "during")).WaitAsync(TimeSpan.FromSeconds(25));

            Assert.Equal(1, partition!.HighWatermark);
        }
        finally
        {
            kafka.Node(3).Heal();
            kafka.Node(4).Heal();
        }
    }

    [Fact]
    public async Task Controller_announces_the_periodic_rebalance()
    {
        await using KafkaCluster kafka = await KafkaCluster.StartAsync(3, (Bypass, "true"), ("leader.imbalance.check.interval.seconds", "2"));

        await Poll.UntilAsync(
            "every broker expects a rebalance",
            Bound,
            () => kafka.Nodes.All(node => node.Broker.Lease.ExpectsRebalance(kafka.Time.MonotonicMs)));
    }

    [Fact]
    public async Task Marker_that_a_leader_never_answers_goes_to_its_successor()
    {
        await using KafkaCluster kafka = await StartAsync(bypasses: false);
        await using var producer = kafka.CreateProducer<int, string>(new ProducerOptions { TransactionalId = "billing", TransactionTimeoutMs = 600_000 });
        await producer.InitTransactionsAsync();
        int coordinator = kafka.Nodes.Max(static node => node.Broker.Image.Topics.Partition(TopicName.TransactionState, 0)?.Leader ?? -1);
        int controller = (await kafka.Admin.DescribeMetadataQuorumAsync()).LeaderId;
        KafkaNode leader = kafka.Nodes.First(node => node.Id != coordinator && node.Id != controller);
        await CreateTopicAsync(kafka, [leader.Id, coordinator]);
        producer.BeginTransaction();
        await producer.SendAsync(new("orders", 0, "invoice"));
        var writing = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var repaired = new TaskCompletionSource();
        leader.Disk.OnWrite = () =>
        {
            writing.TrySetResult();
            repaired.Task.Wait();
        };
        try
        {
            await producer.CommitTransactionAsync().WaitAsync(Bound);
            await writing.Task.WaitAsync(Bound);

            Dictionary<ClientPartition, ImmutableArray<int>?> move = new() { [new ClientPartition("orders", 0)] = [coordinator] };
            Task moving = kafka.Admin.AlterPartitionReassignmentsAsync(move);

            await Poll.UntilAsync("the successor has the marker", Bound, () => LogOn(kafka.Node(coordinator)).LastStableOffset == 2);
            repaired.SetResult();
            await moving.WaitAsync(Bound);
        }
        finally
        {
            repaired.TrySetResult();
        }
    }

    private static Task<KafkaCluster> StartAsync(bool bypasses, int brokers = 3) => KafkaCluster.StartAsync(new KafkaClusterOptions
    {
        Brokers = brokers,
        InMemoryDisk = true,
        Configuration = new Dictionary<string, string>
        {
            [Bypass] = bypasses ? "true" : "false",
            ["barnabas.replicate.before.ack"] = "false",
            ["transaction.state.log.num.partitions"] = "1",
            ["transaction.state.log.replication.factor"] = "1",
            ["transaction.state.log.min.isr"] = "1",
            ["log.dir.failure.timeout.ms"] = "600000",
            ["request.timeout.ms"] = "600000",
            ["replica.lag.time.max.ms"] = "600000",
            ["broker.session.timeout.ms"] = "600000",
        },
    });

    private static async Task CreateTopicAsync(KafkaCluster kafka, ImmutableArray<int> replicas) =>
        (await kafka.Admin.CreateTopicsAsync([new("orders") { Assignments = [replicas] }])).EnsureSuccess();

    private static bool HasLease(KafkaNode node) => node.Broker.Lease.IsInDoubt(long.MaxValue - 1);

    private static PartitionRegistration? OrdersOn(KafkaNode node) => node.Broker.Image.Topics.Partition("orders", 0);

    private static PartitionLog LogOn(KafkaNode node) => node.Broker.Logs.Get(new("orders", 0))!;

    private static KafkaConsumer<int, string> Reader(KafkaCluster kafka)
    {
        var options = new ConsumerOptions { AutoOffsetReset = AutoOffsetReset.Earliest };
        var consumer = kafka.CreateConsumer<int, string>(options);
        consumer.Assign([new ClientPartition("orders", 0)]);
        return consumer;
    }
}
