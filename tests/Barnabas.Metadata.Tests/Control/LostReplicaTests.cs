using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Tests.Support;
using Barnabas.Protocol.Errors;

namespace Barnabas.Metadata.Tests.Control;

/// <summary>Partitions of a broker that comes back with a new disk.</summary>
public sealed class LostReplicaTests
{
    private static readonly Guid NewDisk = TestController.Directory;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_replica_starts_over_when_an_operator_asks_and_not_before(bool hasEligibleReplicas)
    {
        TestController controller = new(brokers: 2, version: hasEligibleReplicas ? null : MetadataVersion.FromLevel(21));
        Guid topic = controller.Assign("single", [2], ("unclean.leader.election.enable", "true"));
        ReplaceDisk(controller);
        controller.NowMs += controller.Controller.Options.UncleanElectionIntervalMs + controller.Controller.Options.LeaderImbalanceCheckIntervalMs;
        controller.Apply(controller.Controller.ElectLeadersWhenDue(controller.Context));
        controller.Apply(controller.Controller.ElectLeadersWhenDue(controller.Context));
        Assert.Equal(ErrorCode.PreferredLeaderNotAvailable, Elect(controller, unclean: false));
        Assert.Equal(PartitionRegistration.NoLeader, controller.Image.Topics.Partition(topic, 0)!.Leader);

        Assert.Equal(ErrorCode.None, Elect(controller, unclean: true));

        PartitionRegistration partition = controller.Image.Topics.Partition(topic, 0)!;
        Assert.Equal((2, NewDisk, PartitionRegistration.Recovering), (partition.Leader, partition.DirectoryOf(2), partition.LeaderRecoveryState));
        Assert.Equal([2], partition.Isr);
    }

    [Fact]
    public void Empty_replica_is_not_elected_while_a_broker_with_the_records_may_return()
    {
        TestController controller = new(brokers: 2);
        controller.Assign("single", [2, 1]);
        controller.Fence(1);
        ReplaceDisk(controller);

        Assert.Equal(ErrorCode.EligibleLeadersNotAvailable, Elect(controller, unclean: true));

        controller.Apply(controller.Controller.UnregisterBroker(new() { BrokerId = 1 }));
        Assert.Equal(ErrorCode.None, Elect(controller, unclean: true));
    }

    [Fact]
    public void Election_for_all_partitions_gives_up_no_disk()
    {
        TestController controller = new(brokers: 2);
        Guid topic = controller.Assign("single", [2]);
        ReplaceDisk(controller);

        var response = controller.Apply(controller.Controller.ElectLeaders(new() { ElectionType = 1, TopicPartitions = null }));

        Assert.Equal(ErrorCode.EligibleLeadersNotAvailable, response.ReplicaElectionResults[0].PartitionResult[0].ErrorCode);
        Assert.Equal(TestController.DirectoryOf(2), controller.Image.Topics.Partition(topic, 0)!.DirectoryOf(2));
    }

    private static void ReplaceDisk(TestController controller)
    {
        controller.LetExpire(2);
        Assert.Equal(ErrorCode.None, controller.Register(2, Guid.NewGuid(), directories: [NewDisk]).ErrorCode);
        Assert.False(controller.Heartbeat(2).IsFenced);
    }

    private static ErrorCode Elect(TestController controller, bool unclean) => controller.Apply(controller.Controller.ElectLeaders(new()
    {
        ElectionType = (sbyte)(unclean ? 1 : 0),
        TopicPartitions = [new() { Topic = "single", Partitions = [0] }],
    })).ReplicaElectionResults[0].PartitionResult[0].ErrorCode;
}
