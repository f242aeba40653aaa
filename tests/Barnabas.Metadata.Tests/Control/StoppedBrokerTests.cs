using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Metadata.Tests.Support;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Tests.Control;

/// <summary>New partitions during a rolling restart of three brokers.</summary>
public sealed class StoppedBrokerTests
{
    private const sbyte InZooKeeperMode = 4;

    private readonly TestController _controller = new(brokers: 3);

    public StoppedBrokerTests() => _controller.Assign("before", [3, 1, 2]);

    [Fact]
    public void The_first_broker_to_return_is_not_the_only_preferred_leader_of_the_remote_log_metadata()
    {
        _controller.Heartbeat(2, wantFence: true);
        _controller.Heartbeat(3, wantFence: true);

        Guid topic = _controller.Create("__remote_log_metadata", 6, 3).TopicId;

        var partitions = Enumerable.Range(0, 6).Select(index => _controller.Image.Topics.Partition(topic, index)!).ToArray();
        Assert.Equal([1, 1, 2, 2, 3, 3], partitions.Select(static partition => partition.Replicas[0]).Order());
        Assert.All(partitions, static partition => Assert.Equal(1, partition.Leader));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Topics_and_partitions_are_created_with_the_broker_outside_the_isr(bool hasStopped)
    {
        Assert.False(_controller.Heartbeat(3, wantShutDown: true).ShouldShutDown);
        if (hasStopped)
        {
            _controller.Heartbeat(1);
            _controller.Heartbeat(2);
            Assert.True(_controller.Heartbeat(3, wantShutDown: true).ShouldShutDown);
        }

        Assert.Equal(ErrorCode.None, _controller.Create("meanwhile", 3, 3).ErrorCode);
        var request = new CreatePartitionsRequest { Topics = [new() { Name = "meanwhile", Count = 6, Assignments = null }] };
        Assert.Equal(ErrorCode.None, _controller.Apply(_controller.Controller.CreatePartitions(request)).Results[0].ErrorCode);

        AssertPlacedOnAllThree(6);
    }

    [Fact]
    public void Broker_that_is_shutting_down_gets_no_replicas_if_there_are_enough_others()
    {
        _controller.Heartbeat(3, wantShutDown: true);

        _controller.Create("meanwhile", 6, 2);

        Assert.All(Partitions(), static partition => Assert.Equal([1, 2], partition.Replicas.Order()));
    }

    [Fact]
    public void Broker_that_zookeeper_has_forgotten_counts_while_it_has_replicas()
    {
        _controller.Apply(_controller.Controller.UnregisterBroker(new() { BrokerId = 3 }));
        Assert.Equal(ErrorCode.InvalidReplicationFactor, _controller.Create("meanwhile", 3, 3).ErrorCode);
        VersionedRecord mode = new(new ZkMigrationStateRecord { ZkMigrationState = InZooKeeperMode }, 0);
        _controller.Controller.Replay([mode], _controller.Log.Count, 1, _controller.NowMs);
        _controller.Log.Add(mode);

        Assert.Equal(ErrorCode.None, _controller.Create("meanwhile", 3, 3).ErrorCode);

        AssertPlacedOnAllThree(3);
        Assert.Equal(ErrorCode.InvalidReplicationFactor, _controller.Create("too-wide", 1, 4).ErrorCode);
    }

    private PartitionRegistration[] Partitions() => [.. _controller.Image.Topics.Find("meanwhile")!.Partitions];

    private void AssertPlacedOnAllThree(int partitions)
    {
        Assert.Equal(partitions, Partitions().Length);
        Assert.All(Partitions(), static partition =>
        {
            Assert.Equal([1, 2, 3], partition.Replicas.Order());
            Assert.Equal([1, 2], partition.Isr.Order());
            Assert.Equal(partition.Replicas[0], partition.Leader);
        });
    }
}
