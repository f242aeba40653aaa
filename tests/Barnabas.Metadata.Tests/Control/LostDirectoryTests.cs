using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Tests.Support;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Tests.Control;

/// <summary>Heartbeats of a broker one of whose log directories has failed.</summary>
public sealed class LostDirectoryTests
{
    private const int Broker = 9;

    private static readonly Guid Lost = new("22222222-2222-4333-8444-555555555555");
    private static readonly Guid Kept = new("33333333-2222-4333-8444-555555555555");

    [Fact]
    public void Replicas_in_the_directory_leave_the_isr_and_their_leaders_move()
    {
        var (controller, topic) = Start();
        var before = controller.Image.Topics.Find(topic)!.Partitions;

        Beat(controller, Lost);

        Assert.Equal([Kept], controller.Image.Cluster.Broker(Broker)!.Directories);
        var after = controller.Image.Topics.Find(topic)!.Partitions;
        Assert.Equal((1, "1"), (after[0].Leader, string.Join(',', after[0].Isr)));
        Assert.Equal((1, "1"), (after[1].Leader, string.Join(',', after[1].Isr)));
        Assert.Equal(before[2], after[2]);
    }

    [Fact]
    public void Known_and_foreign_directories_change_nothing()
    {
        var (controller, _) = Start();
        Beat(controller, Lost);
        int records = controller.Log.Count;

        Beat(controller, Lost);
        Beat(controller, Guid.NewGuid());

        Assert.Equal(records, controller.Log.Count);
    }

    [Fact]
    public void Replica_in_the_directory_may_not_return_to_the_isr()
    {
        var (controller, topic) = Start();
        Beat(controller, Lost);

        Assert.Equal(ErrorCode.IneligibleReplica, controller.ReportIsrOf(topic, 1, [1, Broker]));
    }

    /// <summary>It will start over with an empty log, so its election would lose every record.</summary>
    [Fact]
    public void Replica_is_not_eligible_after_a_clean_restart_without_its_directory()
    {
        var (controller, topic) = Start();
        controller.RequireInSync(ConfigResource.Topic("t"), 2);
        Beat(controller, Lost);
        Assert.Equal([Broker], controller.Image.Topics.Partition(topic, 0)!.EligibleLeaderReplicas);

        controller.Register(Broker, Guid.NewGuid(), controller.Image.Cluster.Broker(Broker)!.Epoch, directories: [Kept]);

        Assert.Equal([false, false, true], controller.Image.Topics.Find(topic)!.Partitions.Select(static partition => partition.EligibleLeaderReplicas.Contains(Broker)));
    }

    /// <summary>The broker leads the first and the last of three partitions, and only the last one is in the directory that stays.</summary>
    private static (TestController Controller, Guid Topic) Start()
    {
        TestController controller = new();
        BrokerRegistrationRequest registration = new()
        {
            BrokerId = Broker,
            ClusterId = "cluster",
            IncarnationId = Guid.NewGuid(),
            LogDirs = [Lost, Kept],
            Listeners = [new() { Name = "PLAINTEXT", Host = "localhost", Port = 9099 }],
            Features = [.. SupportedFeatures.All.Select(static feature => new BrokerRegistrationRequest.Feature { Name = feature.Key, MinSupportedVersion = feature.Value.Min, MaxSupportedVersion = feature.Value.Max })],
        };
        Assert.Equal(ErrorCode.None, controller.Apply(controller.Controller.RegisterBroker(registration, controller.Context)).ErrorCode);
        controller.Heartbeat(Broker);
        var created = controller.Apply(controller.Controller.CreateTopics(new()
        {
            Topics =
            [
                new()
                {
                    Name = "t",
                    NumPartitions = -1,
                    ReplicationFactor = -1,
                    Assignments = [new() { PartitionIndex = 0, BrokerIds = [Broker, 1] }, new() { PartitionIndex = 1, BrokerIds = [1, Broker] }, new() { PartitionIndex = 2, BrokerIds = [Broker, 1] }],
                },
            ],
        })).Topics[0];
        Assert.Equal(ErrorCode.None, created.ErrorCode);
        controller.Apply(controller.Controller.AssignReplicasToDirectories(new()
        {
            BrokerId = Broker,
            BrokerEpoch = controller.Image.Cluster.Broker(Broker)!.Epoch,
            Directories =
            [
                new() { Id = Lost, Topics = [new() { TopicId = created.TopicId, Partitions = [new() { PartitionIndex = 0 }, new() { PartitionIndex = 1 }] }] },
                new() { Id = Kept, Topics = [new() { TopicId = created.TopicId, Partitions = [new() { PartitionIndex = 2 }] }] },
            ],
        }));
        return (controller, created.TopicId);
    }

    private static void Beat(TestController controller, Guid lost) => Assert.Equal(ErrorCode.None, controller.Apply(controller.Controller.Heartbeat(
        new()
        {
            BrokerId = Broker,
            BrokerEpoch = controller.Image.Cluster.Broker(Broker)!.Epoch,
            CurrentMetadataOffset = controller.Log.Count,
            OfflineLogDirs = [lost],
            CordonedLogDirs = [],
        },
        controller.Context)).ErrorCode);
}
