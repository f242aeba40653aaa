using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Tests.Support;
using Barnabas.Protocol.Errors;

namespace Barnabas.Metadata.Tests.Control;

public sealed class CordonedBrokerTests
{
    [Fact]
    public void Cordoned_broker_may_keep_a_replica_but_not_get_one()
    {
        TestController controller = new(brokers: 3);
        controller.Assign("here", [1, 2]);
        controller.Assign("elsewhere", [1]);
        controller.Apply(controller.Controller.Heartbeat(
            new() { BrokerId = 2, BrokerEpoch = controller.Image.Cluster.Broker(2)!.Epoch, CordonedLogDirs = [TestController.DirectoryOf(2)] },
                controller.Context));

        Assert.Equal(ErrorCode.None, Move("here"));
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, Move("elsewhere"));

        ErrorCode Move(string topic) => controller.Apply(controller.Controller.AlterPartitionReassignments(new()
        {
            Topics = [new() { Name = topic, Partitions = [new() { Replicas = [3, 2] }] }],
        })).Responses[0].Partitions[0].ErrorCode;
    }

    [Fact]
    public void Cordon_is_refused_if_the_metadata_cannot_record_it()
    {
        TestController controller = new(version: MetadataVersion.FromLevel(21));

        var response = controller.Apply(controller.Controller.IncrementalAlterConfigs(new()
        {
            Resources =
                [new() { ResourceType = (sbyte)ConfigResourceType.Broker, ResourceName = "1", Configs = [new() { Name = "cordoned.log.dirs", Value = "*" }] }],
        }));

        Assert.Equal(ErrorCode.InvalidConfig, response.Responses[0].ErrorCode);
    }
}
