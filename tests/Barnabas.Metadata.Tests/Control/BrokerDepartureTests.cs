using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Tests.Support;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Tests.Control;

/// <summary>What becomes of a partition with several replicas when its brokers leave and return.</summary>
public sealed class BrokerDepartureTests
{
    private readonly TestController _controller = new(brokers: 3);

    [Fact]
    public void Replicas_that_leave_a_small_isr_stay_eligible_and_the_first_that_returns_leads()
    {
        Guid topic = _controller.Assign("t", [1, 2, 3], ("min.insync.replicas", "2"));
        _controller.Fence(3);
        AssertPartition(topic, leader: 1, isr: [1, 2], elr: []);
        _controller.Fence(1);
        AssertPartition(topic, leader: 2, isr: [2], elr: [1]);
        _controller.Fence(2);
        AssertPartition(topic, leader: -1, isr: [], elr: [1, 2]);

        _controller.Heartbeat(3);
        AssertPartition(topic, leader: -1, isr: [], elr: [1, 2]);
        _controller.Heartbeat(1);
        AssertPartition(topic, leader: 1, isr: [1], elr: [2]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Replicas_are_no_longer_eligible_once_their_leader_may_commit_alone(bool forAllTopics)
    {
        _controller.RequireInSync(ConfigResource.ClusterDefault, 2);
        Guid topic = _controller.Assign("t", [1, 2]), other = _controller.Assign("other", [1, 2], ("min.insync.replicas", "2"));
        _controller.Fence(2);

        _controller.RequireInSync(forAllTopics ? ConfigResource.ClusterDefault : ConfigResource.Topic("t"), 1);

        _controller.Fence(1);
        _controller.Heartbeat(2);
        AssertPartition(topic, leader: -1, isr: [], elr: [1]);
        AssertPartition(other, leader: 2, isr: [2], elr: [1]);
    }

    [Fact]
    public void Offline_partition_keeps_its_eligible_replicas_until_one_of_them_may_commit_alone()
    {
        Guid topic = _controller.Assign("t", [1, 2], ("min.insync.replicas", "2"));
        _controller.Fence(2);
        _controller.Fence(1);

        _controller.RequireInSync(ConfigResource.Topic("t"), 1);
        AssertPartition(topic, leader: -1, isr: [], elr: [1, 2]);

        _controller.Heartbeat(2);
        AssertPartition(topic, leader: 2, isr: [2], elr: []);
    }

    [Fact]
    public void Broker_that_crashed_is_no_longer_eligible_but_one_that_shut_down_is()
    {
        Guid topic = _controller.Assign("t", [1, 2], ("min.insync.replicas", "2"));
        _controller.Crash(2);
        AssertPartition(topic, leader: 1, isr: [1], elr: []);

        long epoch = _controller.Image.Cluster.Broker(1)!.Epoch;
        _controller.Heartbeat(1, wantShutDown: true);
        _controller.Heartbeat(3);
        Assert.True(_controller.Heartbeat(1, wantShutDown: true).ShouldShutDown);
        _controller.Register(1, Guid.NewGuid(), previousEpoch: epoch);
        AssertPartition(topic, leader: -1, isr: [], elr: [1]);
    }

    [Fact]
    public void Last_replica_in_sync_stays_in_the_isr_if_no_others_can_be_eligible()
    {
        _controller.Apply(_controller.Controller.UpdateFeatures(
            new() { FeatureUpdates = [new() { Feature = FeatureName.EligibleLeaderReplicasVersion, MaxVersionLevel = 0, UpgradeType = 2 }] }, 2));
        Guid topic = _controller.Assign("t", [1, 2]);
        _controller.Fence(2);
        _controller.Crash(1);
        AssertPartition(topic, leader: -1, isr: [1], elr: []);
        _controller.Heartbeat(2);
        AssertPartition(topic, leader: -1, isr: [1], elr: []);
        _controller.Heartbeat(1);
        AssertPartition(topic, leader: 1, isr: [1], elr: []);
    }

    [Fact]
    public void Unregistered_broker_leaves_its_partitions_to_the_others()
    {
        Guid topic = _controller.Assign("t", [1, 2]);
        _controller.Apply(_controller.Controller.UnregisterBroker(new() { BrokerId = 1 }));
        AssertPartition(topic, leader: 2, isr: [2], elr: []);
    }

    [Fact]
    public void New_partitions_go_to_brokers_that_stay()
    {
        _controller.Assign("led", [1, 2]);
        _controller.Heartbeat(1, wantShutDown: true);
        _controller.Create("t", partitions: 6, replicas: 2);
        Assert.All(_controller.Image.Topics.Find("t")!.Partitions, static partition => Assert.DoesNotContain(1, partition.Replicas));
    }

    [Fact]
    public void Ten_thousand_partitions_move_in_one_decision_that_may_become_several_batches()
    {
        var controller = new TestController(brokers: 2);
        for (int topic = 0; topic < 10; topic++)
        {
            controller.Create($"t{topic}", partitions: 1000, replicas: 2);
        }

        controller.NowMs += controller.Controller.Options.BrokerSessionTimeoutMs;
        controller.Heartbeat(2);
        var fenced = controller.Controller.FenceStaleBroker(controller.Context);
        Assert.False(fenced.IsAtomic);
        Assert.Equal(10_000, fenced.Records.Count(static record => record.Message is PartitionChangeRecord));
        controller.Apply(fenced);
        Assert.All(controller.Image.Topics.ById.Values.SelectMany(static topic => topic.Partitions), static partition => Assert.Equal(2, partition.Leader));
    }

    private void AssertPartition(Guid topic, int leader, int[] isr, int[] elr)
    {
        PartitionRegistration partition = _controller.Image.Topics.Partition(topic, 0)!;
        Assert.Equal(leader, partition.Leader);
        Assert.Equal(isr, partition.Isr);
        Assert.Equal(elr, partition.EligibleLeaderReplicas);
    }
}
