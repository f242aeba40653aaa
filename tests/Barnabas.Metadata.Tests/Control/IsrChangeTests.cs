using Barnabas.Metadata.Images;
using Barnabas.Metadata.Tests.Support;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Tests.Control;

/// <summary>What the active controller makes of the ISRs that leaders report. Broker 1 leads the only partition, which has replicas on 1, 2 and 3.</summary>
public sealed class IsrChangeTests
{
    private const int Leader = 1;

    private readonly TestController _controller = new(brokers: 4);
    private readonly Guid _topic;

    public IsrChangeTests() => _topic = _controller.Assign("t", [1, 2, 3]);

    private PartitionRegistration Partition => _controller.Image.Topics.Partition(_topic, 0)!;

    [Fact]
    public void Isr_shrinks_and_grows_and_keeps_the_leader_epoch()
    {
        var smaller = Report([1, 2]);
        Assert.Equal((ErrorCode.None, Leader, 0, 1), (smaller.ErrorCode, smaller.LeaderId, smaller.LeaderEpoch, smaller.PartitionEpoch));
        Assert.Equal([1, 2], smaller.Isr);
        Assert.Equal([1, 2], Partition.Isr);

        var larger = Report([1, 2, 3]);
        Assert.Equal((ErrorCode.None, 0, 2), (larger.ErrorCode, larger.LeaderEpoch, larger.PartitionEpoch));
        Assert.Equal([1, 2, 3], Partition.Isr);
    }

    [Fact]
    public void Isr_that_is_known_makes_no_record()
    {
        int records = _controller.Log.Count;
        Assert.Equal((ErrorCode.None, 0), (Report([1, 2, 3]).ErrorCode, Partition.PartitionEpoch));
        Assert.Equal(records, _controller.Log.Count);
    }

    [Fact]
    public void Epochs_decide_before_anything_else()
    {
        Report([1, 2]);
        Assert.Equal(ErrorCode.NotController, Report([9], leaderEpoch: 1, partitionEpoch: 0).ErrorCode);
        Assert.Equal(ErrorCode.NotController, Report([9], partitionEpoch: 2).ErrorCode);
        Assert.Equal(ErrorCode.FencedLeaderEpoch, Report([9], leaderEpoch: -1).ErrorCode);
        Assert.Equal(ErrorCode.InvalidRequest, Report([2], from: 2, partitionEpoch: 0).ErrorCode);
        Assert.Equal(ErrorCode.InvalidUpdateVersion, Report([9], partitionEpoch: 0).ErrorCode);
    }

    [Theory]
    [InlineData(new[] { 1, 4 })]
    [InlineData(new[] { 2, 3 })]
    [InlineData(new[] { 1, 1 })]
    [InlineData(new int[0])]
    public void Isr_needs_the_leader_and_nobody_from_outside_the_replicas(int[] isr) => Assert.Equal(ErrorCode.InvalidRequest, Report(isr).ErrorCode);

    [Fact]
    public void Recovered_leader_stays_recovered() => Assert.Equal(ErrorCode.InvalidRequest, Report([1], recoveryState: PartitionRegistration.Recovering).ErrorCode);

    [Fact]
    public void Recovering_leader_recovers_before_others_join()
    {
        var controller = new TestController(brokers: 2);
        Guid topic = controller.Assign("u", [1, 2], ("unclean.leader.election.enable", "true"));
        controller.Fence(2);
        controller.Crash(1);
        controller.Start(2);
        controller.Start(1);
        Assert.Equal((2, PartitionRegistration.Recovering), (controller.Image.Topics.Partition(topic, 0)!.Leader, controller.Image.Topics.Partition(topic, 0)!.LeaderRecoveryState));

        Assert.Equal(ErrorCode.InvalidRequest, Report(controller, topic, [1, 2], from: 2, recoveryState: PartitionRegistration.Recovering).ErrorCode);
        Assert.Equal(ErrorCode.None, Report(controller, topic, [2], from: 2, recoveryState: PartitionRegistration.Recovered).ErrorCode);
        Assert.Equal(ErrorCode.None, Report(controller, topic, [1, 2], from: 2).ErrorCode);
        Assert.Equal(PartitionRegistration.Recovered, controller.Image.Topics.Partition(topic, 0)!.LeaderRecoveryState);
    }

    [Fact]
    public void Brokers_that_are_fenced_leaving_gone_or_restarted_cannot_join()
    {
        Report([1]);
        Assert.Equal(ErrorCode.IneligibleReplica, Report([1, 2], replicaEpoch: 1).ErrorCode);

        Assert.Equal(ErrorCode.None, Report([1, 2], replicaEpoch: -1).ErrorCode);
        Report([1]);
        _controller.Fence(2);
        Assert.Equal(ErrorCode.IneligibleReplica, Report([1, 2]).ErrorCode);
        _controller.Apply(_controller.Controller.UnregisterBroker(new() { BrokerId = 2 }));
        Assert.Equal(ErrorCode.IneligibleReplica, Report([1, 2], replicaEpoch: -1).ErrorCode);

        _controller.Assign("led-by-3", [3, 1]);
        _controller.Heartbeat(3, wantShutDown: true);
        Assert.True(_controller.Image.Cluster.Broker(3)!.InControlledShutdown);
        Assert.Equal(ErrorCode.IneligibleReplica, Report([1, 3]).ErrorCode);
    }

    [Fact]
    public void Late_copy_of_a_refused_proposal_is_refused_too()
    {
        int epoch = Report([1]).PartitionEpoch;
        _controller.Fence(2);
        Assert.Equal(ErrorCode.IneligibleReplica, Report([1, 2], partitionEpoch: epoch).ErrorCode);
        _controller.Heartbeat(2);

        Assert.Equal(ErrorCode.InvalidUpdateVersion, Report([1, 2], partitionEpoch: epoch).ErrorCode);
        Assert.Equal([1], Partition.Isr);
        Assert.Equal((ErrorCode.None, 0), (Report([1, 2]).ErrorCode, Partition.LeaderEpoch));
    }

    [Fact]
    public void Unknown_topics_partitions_and_brokers_are_refused()
    {
        Assert.Equal(ErrorCode.UnknownTopicId, Report(_controller, Guid.NewGuid(), [1]).ErrorCode);
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, Report(_controller, _topic, [1], partition: 7).ErrorCode);
        Assert.Equal(ErrorCode.StaleBrokerEpoch, _controller.Apply(_controller.Controller.AlterPartition(new() { BrokerId = Leader, BrokerEpoch = 0 })).ErrorCode);
        Assert.Equal(ErrorCode.StaleBrokerEpoch, _controller.Apply(_controller.Controller.AlterPartition(new() { BrokerId = 9, BrokerEpoch = 0 })).ErrorCode);
    }

    private AlterPartitionResponse.PartitionData Report(
        int[] isr, int from = Leader, int? leaderEpoch = null, int? partitionEpoch = null, sbyte recoveryState = 0, long? replicaEpoch = null) =>
        Report(_controller, _topic, isr, from, 0, leaderEpoch, partitionEpoch, recoveryState, replicaEpoch);

    private static AlterPartitionResponse.PartitionData Report(
        TestController controller,
        Guid topic,
        int[] isr,
        int from = Leader,
        int partition = 0,
        int? leaderEpoch = null,
        int? partitionEpoch = null,
        sbyte recoveryState = 0,
        long? replicaEpoch = null)
    {
        var known = controller.Image.Topics.Partition(topic, partition);
        var response = controller.Apply(controller.Controller.AlterPartition(new()
        {
            BrokerId = from,
            BrokerEpoch = controller.Image.Cluster.Broker(from)!.Epoch,
            Topics =
            [
                new()
                {
                    TopicId = topic,
                    Partitions =
                    [
                        new()
                        {
                            PartitionIndex = partition,
                            LeaderEpoch = leaderEpoch ?? known?.LeaderEpoch ?? 0,
                            PartitionEpoch = partitionEpoch ?? known?.PartitionEpoch ?? 0,
                            LeaderRecoveryState = recoveryState,
                            NewIsrWithEpochs = [.. isr.Select(id => new AlterPartitionRequest.BrokerState
                            {
                                BrokerId = id,
                                BrokerEpoch = replicaEpoch ?? controller.Image.Cluster.Broker(id)?.Epoch ?? -1,
                            })],
                        },
                    ],
                },
            ],
        }));
        Assert.Equal(ErrorCode.None, response.ErrorCode);
        return Assert.Single(Assert.Single(response.Topics).Partitions);
    }
}
