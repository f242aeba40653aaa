using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Tests.Support;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Tests.Control;

/// <summary>A long decision about broker 2 takes several batches, and a successor finds only the first of them.</summary>
public sealed class HalfDoneDecisionTests
{
    private readonly TestController _controller = new(brokers: 3);

    public static TheoryData<int> Prefixes => [1, 2, 3];

    private IEnumerable<PartitionRegistration> Partitions => _controller.Image.Topics.ById.Values.SelectMany(static topic => topic.Partitions);

    [Theory]
    [MemberData(nameof(Prefixes))]
    public void Successor_completes_a_fencing(int committed)
    {
        AssignTopics([2, 1, 3]);
        FailOverAfter(committed, _controller.Controller.FenceEndedBroker(2, _controller.Image.Cluster.Broker(2)!.Epoch));

        _controller.LetExpire(2);

        Assert.True(_controller.Image.Cluster.Broker(2)!.Fenced);
        Assert.All(Partitions, static partition => Assert.Equal((1, false), (partition.Leader, partition.Isr.Contains(2))));
    }

    [Theory]
    [MemberData(nameof(Prefixes))]
    public void Successor_completes_an_unfencing(int committed)
    {
        AssignTopics([2]);
        _controller.Fence(2);
        FailOverAfter(committed, DecideHeartbeat(wantShutDown: false));

        _controller.ElectWhenDue();

        Assert.All(Partitions, static partition => Assert.Equal(2, partition.Leader));
    }

    [Theory]
    [MemberData(nameof(Prefixes))]
    public void Successor_completes_a_controlled_shutdown(int committed)
    {
        AssignTopics([2, 1, 3]);
        FailOverAfter(committed, DecideHeartbeat(wantShutDown: true));

        Assert.False(_controller.Heartbeat(2, wantShutDown: true).ShouldShutDown);
        _controller.Heartbeat(1);
        _controller.Heartbeat(3);

        Assert.All(Partitions, static partition => Assert.Equal(1, partition.Leader));
        Assert.True(_controller.Heartbeat(2, wantShutDown: true).ShouldShutDown);
    }

    private void AssignTopics(int[] replicas) => Array.ForEach(["a", "b", "c"], name => _controller.Assign(name, replicas));

    private ControllerResult<BrokerHeartbeatResponse> DecideHeartbeat(bool wantShutDown) => _controller.Controller.Heartbeat(
        new BrokerHeartbeatRequest
        {
            BrokerId = 2,
            BrokerEpoch = _controller.Image.Cluster.Broker(2)!.Epoch,
            CurrentMetadataOffset = _controller.Log.Count,
            WantFence = false,
            WantShutDown = wantShutDown,
        },
        _controller.Context);

    private void FailOverAfter<T>(int committed, ControllerResult<T> decision)
    {
        Assert.True(decision.Records.Count > committed);
        _controller.Apply(decision with { Records = [.. decision.Records.Take(committed)] });
        _controller.Controller.Reset(_controller.Image);
        _controller.Apply(_controller.Controller.Activate([], _controller.Context));
    }
}
