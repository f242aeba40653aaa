using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Tests.Support;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Tests.Control;

public sealed class SingleNodeRestartTests
{
    private static readonly Guid Successor = new("99999999-2222-4333-8444-555555555555");

    [Fact]
    public void Clean_restart_writes_no_record_for_a_partition()
    {
        var controller = new TestController(isCombined: true);
        controller.Create("t", partitions: 100);
        int mark = controller.Log.Count;

        Restart(controller, isClean: true);

        Assert.Equal(
            [typeof(BrokerRegistrationChangeRecord), typeof(RegisterBrokerRecord), typeof(BrokerRegistrationChangeRecord)],
            controller.Log.Skip(mark).Select(static record => record.Message).Where(static record => record is not BrokerRegistrationChangeRecord { Fenced: 0 })
                .Select(static record => record.GetType()));
        Assert.Equal((1, 0), LeaderAndEpoch(controller));
    }

    [Theory]
    [InlineData("remote.storage.enable", "true", 2)]
    [InlineData("remote.log.delete.on.disable", "true", 2)]
    [InlineData("remote.storage.enable", "false", 0)]
    public void Partition_that_may_have_remote_segments_starts_a_new_leader_epoch(string key, string value, int epoch)
    {
        var controller = new TestController(isCombined: true);
        controller.Create("t", configs: (key, value));

        Restart(controller, isClean: true);

        Assert.Equal((1, epoch), LeaderAndEpoch(controller));
    }

    /// <summary>The controller has allowed the shutdown, but the logs were not closed, so consumers have to check their positions.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Stop_that_did_not_finish_starts_a_new_leader_epoch(bool hasEligibleReplicas)
    {
        var controller = new TestController(isCombined: true, version: hasEligibleReplicas ? null : MetadataVersion.FromName("3.9-IV0"));
        controller.Create("t");

        Restart(controller, isClean: false);

        Assert.Equal((1, 2), LeaderAndEpoch(controller));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Partition_in_a_directory_that_is_gone_loses_its_leader(bool hasEligibleReplicas)
    {
        var controller = new TestController(isCombined: true, version: hasEligibleReplicas ? null : MetadataVersion.FromName("3.9-IV0"));
        controller.Create("t");

        Restart(controller, isClean: true, [TestController.Directory]);

        Assert.Equal((PartitionRegistration.NoLeader, 1), LeaderAndEpoch(controller));
    }

    [Fact]
    public void Node_with_another_broker_gives_up_even_partitions_without_other_replicas()
    {
        var controller = new TestController(brokers: 2, isCombined: true);
        controller.Assign("t", [1]);

        controller.Heartbeat(1, wantShutDown: true);

        Assert.Equal((PartitionRegistration.NoLeader, 1), LeaderAndEpoch(controller));
    }

    private static (int, int) LeaderAndEpoch(TestController controller)
    {
        PartitionRegistration partition = controller.Image.Topics.Partition("t", 0)!;
        return (partition.Leader, partition.LeaderEpoch);
    }

    private static void Restart(TestController controller, bool isClean, Guid[]? directories = null)
    {
        Assert.True(controller.Heartbeat(1, wantShutDown: true).ShouldShutDown);
        controller.Register(1, Successor, previousEpoch: isClean ? controller.Image.Cluster.Broker(1)!.Epoch : -1, directories: directories);
        Assert.False(controller.Heartbeat(1).IsFenced);
    }
}
