using Barnabas.Metadata.Control.Topics;
using Barnabas.Metadata.Tests.Support;
using Barnabas.Protocol.Errors;

namespace Barnabas.Metadata.Tests.Control;

/// <summary>Controllers with the same past stand for a cluster and a copy of its disks.</summary>
public sealed class ClockEpochTests
{
    private static readonly DateTimeOffset Noon = new(2027, 3, 1, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Cluster_that_is_put_back_leads_in_later_epochs_also_in_partitions_that_it_adds(short brokers)
    {
        TestController abandoned = Start(brokers);
        RestartAll(abandoned, Noon);
        TestController putBack = Start(brokers);
        RestartAll(putBack, Noon.AddMinutes(1));
        putBack.Apply(putBack.Controller.CreatePartitions(new() { Topics = [new() { Name = "t", Count = 2, Assignments = null }] }));

        Assert.True(putBack.Image.Topics.Partition("t", 0)!.Leader > 0);
        Assert.Equal(EpochOf(abandoned) + 60, EpochOf(putBack));
        Assert.Equal(EpochOf(putBack), EpochOf(putBack, partition: 1));
    }

    [Fact]
    public void Restart_of_a_follower_leaves_the_epoch_of_a_running_leader()
    {
        TestController controller = Start(brokers: 3);
        controller.NowMs = Noon.ToUnixTimeMilliseconds();

        controller.Crash(2);

        Assert.Equal(0, EpochOf(controller));
    }

    [Fact]
    public void Epoch_jumps_with_the_election_and_not_while_the_partition_waits()
    {
        TestController controller = Start(brokers: 3);
        controller.NowMs = Noon.ToUnixTimeMilliseconds();
        controller.Fence(3);
        controller.Fence(2);

        controller.Crash(1);
        Assert.Equal(1, EpochOf(controller));

        controller.Heartbeat(1);
        controller.Heartbeat(2);
        controller.Heartbeat(3);
        Assert.True(controller.Image.Topics.Partition("t", 0)!.Leader > 0);
        Assert.InRange(EpochOf(controller), ClockEpochs.At(Noon.ToUnixTimeMilliseconds()), int.MaxValue);
    }

    [Fact]
    public void Epoch_jumps_if_a_restarted_broker_takes_over_directly_from_a_leader_that_never_returns()
    {
        TestController controller = Start(brokers: 2);
        controller.Apply(controller.Controller.AlterConfigs(new()
        {
            Resources = [new() { ResourceType = 2, ResourceName = "t", Configs = [new() { Name = "unclean.leader.election.enable", Value = "true" }] }],
        }));
        controller.NowMs = Noon.ToUnixTimeMilliseconds();
        controller.Apply(controller.Controller.Activate([], controller.Context));
        Assert.Equal(ErrorCode.None, controller.Register(2, Guid.NewGuid(), controller.Image.Cluster.Broker(2)!.Epoch).ErrorCode);
        controller.Heartbeat(2);

        controller.LetExpire(1);

        Assert.Equal(2, controller.Image.Topics.Partition("t", 0)!.Leader);
        Assert.Equal(ClockEpochs.At(Noon.ToUnixTimeMilliseconds()), EpochOf(controller));
    }

    [Theory]
    [InlineData(true, -50)]
    [InlineData(true, 70)]
    [InlineData(false, 0)]
    public void Epochs_only_count_without_a_store_or_with_an_impossible_clock(bool hasStore, int years)
    {
        TestController controller = Start(brokers: 3, hasStore);

        RestartAll(controller, Noon.AddYears(years));

        Assert.InRange(EpochOf(controller), 1, 4);
    }

    private static int EpochOf(TestController controller, int partition = 0) =>
        controller.Image.Topics.Partition("t", partition)!.LeaderEpoch;

    private static TestController Start(short brokers, bool hasStore = true)
    {
        var controller = new TestController(brokers, isCombined: brokers == 1);
        controller.Create(hasStore ? "__remote_log_metadata" : "other");
        controller.Assign("t", [.. Enumerable.Range(1, brokers)]);
        return controller;
    }

    private static void RestartAll(TestController controller, DateTimeOffset at)
    {
        controller.NowMs = at.ToUnixTimeMilliseconds();
        controller.Apply(controller.Controller.Activate([], controller.Context));
        foreach (var broker in controller.Image.Cluster.Brokers.Values)
        {
            Assert.Equal(ErrorCode.None, controller.Register(broker.Id, Guid.NewGuid(), broker.Epoch).ErrorCode);
            controller.Heartbeat(broker.Id);
        }
    }
}
