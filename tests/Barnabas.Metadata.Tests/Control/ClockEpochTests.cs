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
