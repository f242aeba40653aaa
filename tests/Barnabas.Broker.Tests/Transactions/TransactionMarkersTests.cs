using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Disks;

namespace Barnabas.Broker.Tests.Transactions;

public sealed class TransactionMarkersTests
{
    private const string Id = "payments";

    [Fact]
    public async Task Marker_reaches_a_broker_that_was_down_at_the_commit()
    {
        await using var site = await QuorumSite.StartAsync();
        KafkaBroker coordinator = await site.StartBrokerAsync(
            1, settings: ["transaction.state.log.num.partitions=1", "transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1"]);
        await ZooKeeperSite.CallAsync(coordinator, new FindCoordinatorRequest { Key = Id, KeyType = 1 }, 3);
        InitProducerIdResponse producer = new();
        await Wait.UntilAsync(async () =>
        {
            producer = await ZooKeeperSite.CallAsync(coordinator, new InitProducerIdRequest { TransactionalId = Id, TransactionTimeoutMs = 600_000 }, 4);
            return producer.ErrorCode == ErrorCode.None;
        });
        var disk = new MemoryDisk(TimeProvider.System);

        // Without a controlled shutdown it is still the leader when the coordinator first tries.
        Task<KafkaBroker> StartLeaderAsync() => site.StartBrokerAsync(2, adjust: options => options with { Disk = disk }, settings: "controlled.shutdown.enable=false");
        KafkaBroker leader = await StartLeaderAsync();
        await QuorumSite.CreateTopicAsync(coordinator, "t", 2);
        var add = new AddPartitionsToTxnRequest
        {
            V3AndBelowTransactionalId = Id,
            V3AndBelowProducerId = producer.ProducerId,
            V3AndBelowProducerEpoch = producer.ProducerEpoch,
            V3AndBelowTopics = [new() { Name = "t", Partitions = [0] }],
        };
        Assert.Equal(ErrorCode.None, (await ZooKeeperSite.CallAsync(coordinator, add, 3)).ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode);
        await leader.StopAsync();

        var commit = new EndTxnRequest { TransactionalId = Id, ProducerId = producer.ProducerId, ProducerEpoch = producer.ProducerEpoch, Committed = true };
        Assert.Equal(ErrorCode.None, (await ZooKeeperSite.CallAsync(coordinator, commit, 3)).ErrorCode);
        Assert.Equal("PrepareCommit", await StateAsync());
        leader = await StartLeaderAsync();

        await Wait.UntilAsync(async () => await StateAsync() == "CompleteCommit");
        var end = new ListOffsetsRequest { ReplicaId = -1, Topics = [new() { Name = "t", Partitions = [new() { Timestamp = -1 }] }] };
        Assert.Equal(1, (await ZooKeeperSite.CallAsync(leader, end, 5)).Topics[0].Partitions[0].Offset);

        async Task<string> StateAsync() =>
            (await ZooKeeperSite.CallAsync(coordinator, new DescribeTransactionsRequest { TransactionalIds = [Id] }, 0)).TransactionStates[0].TransactionState;
    }
}
