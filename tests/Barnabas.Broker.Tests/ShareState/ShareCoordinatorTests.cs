using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Coordination.ShareState;
using Barnabas.Metadata;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.ShareState;

[Slow]
public sealed class ShareCoordinatorTests
{
    private const string Partitions = "share.coordinator.state.topic.num.partitions";
    private const string SomeKey = "workers:ASNFZ4mrze8P7cuph2VDIQ:0";

    [Fact]
    public async Task Any_broker_reaches_any_coordinator_and_the_state_survives_a_killed_one()
    {
        await using var cluster = await KafkaCluster.StartAsync(3);
        await cluster.CreateTopicAsync("jobs", 12);
        await QuorumSite.UntilAsync(() => cluster.Nodes.All(static node => node.Broker.Image.Topics.Find("jobs") is not null));
        SharePartitionKey[] keys = [.. Enumerable.Range(0, 12).Select(partition => KeyOf(cluster.Broker, partition))];
        var (one, two, three) = (cluster.Node(1).Broker.ShareState, cluster.Node(2).Broker.ShareState, cluster.Node(3).Broker.ShareState);

        await ExpectAsync(ErrorCode.None, key => one.InitializeAsync(key, 3, -1));
        await ExpectAsync(ErrorCode.None, key => two.ReadAsync(key, 7));
        await ExpectAsync(ErrorCode.None, key => two.WriteAsync(key, new(3, 7, key.Partition, 2, [new(20, 21, 2, 1), new(30, 30, 0, 4)])));
        await ExpectAsync(ErrorCode.FencedLeaderEpoch, key => three.WriteAsync(key, new(3, 6, 50, 0, [])));
        Assert.Contains(cluster.Broker.Image.Topics.Find(TopicName.ShareGroupState)!.Partitions, static partition => partition.Leader == 1);
        await cluster.Node(1).KillAsync();

        // On a busy machine, the failover can outlast the retries of one call.
        await Wait.UntilAsync(async () => (await Task.WhenAll(keys.Select(three.SummarizeAsync))).All(static result => result.Error == ErrorCode.None));
        foreach (var key in keys)
        {
            var (read, summary) = (await three.ReadAsync(key, 8), await two.SummarizeAsync(key));
            Assert.Equal((3, key.Partition), (read.StateEpoch, read.StartOffset));
            Assert.Equal([new(20, 21, 2, 1), new StateBatch(30, 30, 0, 4)], read.Batches);
            Assert.Equal((3, 8, key.Partition, 2), (summary.StateEpoch, summary.LeaderEpoch, summary.StartOffset, summary.DeliveryCompleteCount));
        }

        await ExpectAsync(ErrorCode.None, key => two.DeleteAsync(key, static () => true));
        await ExpectAsync(ErrorCode.InvalidRequest, key => three.ReadAsync(key, 8));

        async Task ExpectAsync(ErrorCode error, Func<SharePartitionKey, Task<ShareStateResult>> call) =>
            Assert.All(await Task.WhenAll(keys.Select(call)), result => Assert.Equal(error, result.Error));
    }

    [Fact]
    public async Task The_log_is_pruned_without_losing_state_and_emptied_when_the_topic_is_deleted()
    {
        await using var cluster = await KafkaCluster.StartAsync(
            (Partitions, "1"), ("share.coordinator.state.topic.compression.codec", "1"), ("share.coordinator.snapshot.update.records.per.snapshot", "2"));
        await cluster.CreateTopicAsync("jobs");
        var key = KeyOf(cluster.Broker, 0);
        await cluster.Broker.ShareState.InitializeAsync(key, 1, 0);
        for (int offset = 1; offset <= 4; offset++)
        {
            Assert.Equal(ErrorCode.None, (await cluster.Broker.ShareState.WriteAsync(key, new(1, 0, 0, offset, [new(offset, offset, 2, 1)]))).Error);
        }

        await UntilStartAsync(3);
        await cluster.RestartAsync();
        Assert.Equal([new StateBatch(1, 4, 2, 1)], (await cluster.Broker.ShareState.ReadAsync(key, 0)).Batches);

        (await cluster.Admin.DeleteTopicsAsync(["jobs"])).EnsureSuccess();
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, (await cluster.Broker.ShareState.SummarizeAsync(key)).Error);
        await UntilStartAsync(Log().LogEndOffset);

        Storage.PartitionLog Log() =>
            cluster.Broker.Partitions.Find(TopicName.ShareGroupState, 0, out var partition) == ErrorCode.None ? partition!.Log : null!;

        // Pruning is one interval behind. The summary waits until the coordinator has handled the previous interval.
        Task UntilStartAsync(long offset) => Wait.UntilAsync(
            async () =>
            {
                await cluster.Broker.ShareState.SummarizeAsync(key);
                return Log().LogStartOffset >= offset;
            },
            () => cluster.Time.Advance(TimeSpan.FromMinutes(5)),
            mostMoves: 2);
    }

    [Fact]
    public async Task FindCoordinator_creates_the_topic_only_for_a_valid_key()
    {
        await using var broker = await EmbeddedBroker.StartWithStoppedClockAsync((Partitions, "3"));
        Assert.Equal(ErrorCode.InvalidRequest, (await FindAsync(SomeKey, 5)).ErrorCode);
        Assert.Equal(ErrorCode.InvalidRequest, (await FindAsync("workers", 6)).ErrorCode);
        Assert.Null(broker.Broker.Image.Topics.Find(TopicName.ShareGroupState));

        Assert.Equal((ErrorCode.None, 1), await FindAsync(SomeKey, 6) is var found ? (found.ErrorCode, found.NodeId) : default);

        Assert.Equal(3, broker.Broker.Image.Topics.Find(TopicName.ShareGroupState)!.Partitions.Length);
        var settings = broker.Broker.Image.Configurations.OfTopic(TopicName.ShareGroupState);
        Assert.Equal(("delete", "-1"), (settings["cleanup.policy"], settings["retention.ms"]));
        Assert.Equal(ErrorCode.InvalidTopicException, (await broker.ProduceAsync(TopicName.ShareGroupState, "x")).ErrorCode);

        async Task<FindCoordinatorResponse.Coordinator> FindAsync(string key, short version) =>
            (await broker.CallAsync(new FindCoordinatorRequest { KeyType = 2, CoordinatorKeys = [key] }, version)).Coordinators[0];
    }

    [Fact]
    public async Task Requests_get_Kafkas_responses_without_a_coordinator_a_group_or_partitions()
    {
        await using var broker = await EmbeddedBroker.StartAsync();
        ReadShareGroupStateRequest.ReadStateData topic = new() { TopicId = Guid.NewGuid(), Partitions = [new() { Partition = 3 }] };

        var result = (await broker.CallAsync(new ReadShareGroupStateRequest { GroupId = "workers", Topics = [topic] }, 0)).Results.Single().Partitions.Single();

        Assert.Equal((3, ErrorCode.NotCoordinator, 0), (result.Partition, result.ErrorCode, result.StartOffset));
        Assert.Empty((await broker.CallAsync(new ReadShareGroupStateRequest { Topics = [topic] }, 0)).Results);
        Assert.Empty((await broker.CallAsync(new ReadShareGroupStateRequest { GroupId = "workers", Topics = [topic, new()] }, 0)).Results);
    }

    [Fact]
    public async Task Too_few_brokers_for_the_topic_are_reported_with_the_setting()
    {
        await using var cluster = await KafkaCluster.StartAsync(("share.coordinator.state.topic.replication.factor", "3"));
        await cluster.CreateTopicAsync("jobs");
        ShareStateResult result = ShareStateResult.Success;

        // An attempt that the clock's jump cuts short reports a timeout instead.
        await Wait.UntilAsync(async () =>
        {
            var call = cluster.Broker.ShareState.InitializeAsync(KeyOf(cluster.Broker, 0), 1, 0);
            await Wait.UntilEndAsync(call, () => cluster.Time.Advance(TimeSpan.FromMilliseconds(500)));
            result = await call;
            return result.Message?.Contains("lower share.coordinator.state.topic.replication.factor", StringComparison.Ordinal) == true;
        });

        Assert.Equal(ErrorCode.CoordinatorNotAvailable, result.Error);
    }

    [Fact]
    public async Task ZooKeeper_mode_has_no_share_coordinator()
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 1);
        var found = await ZooKeeperSite.CallAsync(site[1], new FindCoordinatorRequest { KeyType = 2, CoordinatorKeys = [SomeKey] }, 6);
        Assert.Equal(ErrorCode.InvalidRequest, found.Coordinators[0].ErrorCode);
        Assert.Null(site[1].Apis.Find(ApiKey.WriteShareGroupState));
    }

    private static SharePartitionKey KeyOf(KafkaBroker broker, int partition) => new("workers", broker.Image.Topics.Find("jobs")!.Id, partition);
}
