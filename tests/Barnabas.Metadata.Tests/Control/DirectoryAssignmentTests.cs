using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Tests.Support;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Tests.Control;

public sealed class DirectoryAssignmentTests
{
    private static readonly Guid Elsewhere = new("22222222-2222-4333-8444-555555555555");

    [Fact]
    public void Directory_of_a_replica_is_taken_down_and_nothing_else_changes()
    {
        var controller = new TestController(brokers: 1);
        controller.Start(2, TestController.DirectoryOf(2), Elsewhere);
        Guid topic = controller.Create("t", 1, 2).TopicId;
        var before = controller.Image.Topics.Partition(topic, 0)!;

        Assert.Equal(ErrorCode.None, Assign(controller, 2, topic, 0));

        var after = controller.Image.Topics.Partition(topic, 0)!;
        Assert.Equal((before.DirectoryOf(1), Elsewhere), (after.DirectoryOf(1), after.DirectoryOf(2)));
        Assert.Equal((before.Leader, before.LeaderEpoch, before.PartitionEpoch + 1), (after.Leader, after.LeaderEpoch, after.PartitionEpoch));
    }

    /// <summary>A broker of Apache Kafka with a failed disk creates no log for a replica that is "migrating".</summary>
    [Fact]
    public void New_replica_on_a_broker_with_several_directories_is_unassigned()
    {
        var controller = new TestController(brokers: 1);
        controller.Start(2, TestController.DirectoryOf(2), Elsewhere);

        controller.Create("t", 1, 2);

        var partition = controller.Image.Topics.Partition("t", 0)!;
        Assert.Equal((TestController.DirectoryOf(1), KafkaUuid.UnassignedDirectory), (partition.DirectoryOf(1), partition.DirectoryOf(2)));
    }

    [Fact]
    public void Directory_that_is_known_makes_no_record()
    {
        var controller = new TestController();
        Guid topic = controller.Create("t").TopicId;
        Assign(controller, 1, topic, 0);
        int records = controller.Log.Count;

        Assert.Equal(ErrorCode.None, Assign(controller, 1, topic, 0));

        Assert.Equal(records, controller.Log.Count);
    }

    [Fact]
    public void Failed_directory_takes_its_replicas_out_of_the_isr_and_comes_back_with_the_next_registration()
    {
        var controller = new TestController(brokers: 1);
        controller.Start(2, TestController.DirectoryOf(2), Elsewhere);
        Guid failing = controller.Assign("failing", [2, 1]);
        Guid other = controller.Assign("other", [2, 1]);
        Assert.Equal(ErrorCode.None, Assign(controller, 2, failing, 0));
        Assert.Equal(ErrorCode.None, Assign(controller, 2, other, 0, TestController.DirectoryOf(2)));

        controller.Heartbeat(2, offline: Elsewhere);
        int records = controller.Log.Count;
        controller.Heartbeat(2, offline: Elsewhere);

        Assert.Equal(records, controller.Log.Count);
        Assert.Equal([TestController.DirectoryOf(2)], controller.Image.Cluster.Broker(2)!.Directories);
        Assert.Equal((1, 2), (controller.Image.Topics.Partition(failing, 0)!.Leader, controller.Image.Topics.Partition(other, 0)!.Leader));
        Assert.Equal([1], controller.Image.Topics.Partition(failing, 0)!.Isr);

        controller.Fence(1);
        Assert.Equal(PartitionRegistration.NoLeader, controller.Image.Topics.Partition(failing, 0)!.Leader);
    }

    [Fact]
    public void Replica_reported_in_a_directory_that_is_not_registered_leaves_the_isr()
    {
        var controller = new TestController(brokers: 2);
        Guid topic = controller.Assign("t", [2, 1]);
        Assert.Equal(ErrorCode.None, Assign(controller, 2, topic, 0));
        Assert.Equal(Elsewhere, controller.Image.Topics.Partition(topic, 0)!.DirectoryOf(2));
        Assert.Equal(1, controller.Image.Topics.Partition(topic, 0)!.Leader);
        Assert.Equal([1], controller.Image.Topics.Partition(topic, 0)!.Isr);
    }

    [Fact]
    public void Replicas_that_are_not_the_brokers_are_refused_each_for_itself()
    {
        var controller = new TestController(brokers: 2);
        Guid topic = controller.Create("t").TopicId;
        int other = controller.Image.Topics.Partition(topic, 0)!.Leader == 1 ? 2 : 1;

        Assert.Equal(ErrorCode.UnknownTopicId, Assign(controller, 1, Elsewhere, 0));
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, Assign(controller, 1, topic, 7));
        Assert.Equal(ErrorCode.NotLeaderOrFollower, Assign(controller, other, topic, 0));
    }

    [Fact]
    public void Requests_of_an_earlier_registration_and_of_older_clusters_are_refused()
    {
        var controller = new TestController();
        Assert.Equal(ErrorCode.StaleBrokerEpoch, Ask(controller, 1, epoch: -5).ErrorCode);
        Assert.Equal(ErrorCode.StaleBrokerEpoch, Ask(controller, 9, epoch: 1).ErrorCode);
        var older = new TestController(version: MetadataVersion.Minimum);
        Assert.Equal(ErrorCode.UnsupportedVersion, Ask(older, 1, older.Image.Cluster.Broker(1)!.Epoch).ErrorCode);
    }

    private static ErrorCode Assign(TestController controller, int broker, Guid topic, int partition, Guid? directory = null)
    {
        var response = Ask(
            controller, broker, controller.Image.Cluster.Broker(broker)!.Epoch, directory, new AssignReplicasToDirsRequest.TopicData { TopicId = topic, Partitions = [new() { PartitionIndex = partition }] });
        Assert.Equal(ErrorCode.None, response.ErrorCode);
        return response.Directories[0].Topics[0].Partitions[0].ErrorCode;
    }

    private static AssignReplicasToDirsResponse Ask(TestController controller, int broker, long epoch, Guid? directory = null, params List<AssignReplicasToDirsRequest.TopicData> topics) =>
        controller.Apply(controller.Controller.AssignReplicasToDirectories(new()
        {
            BrokerId = broker,
            BrokerEpoch = epoch,
            Directories = [new() { Id = directory ?? Elsewhere, Topics = topics }],
        }));
}
