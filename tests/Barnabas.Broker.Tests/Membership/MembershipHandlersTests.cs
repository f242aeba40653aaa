using Barnabas.Broker.LogDirs;
using Barnabas.Broker.Membership;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Tests.Cluster;
using Barnabas.Broker.Tests.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Membership;

/// <summary>What other nodes ask on the controller listener.</summary>
public sealed class MembershipHandlersTests
{
    private readonly InMemoryController _controller = new();

    [Fact]
    public async Task Broker_registers_is_unfenced_and_leaves_in_every_version()
    {
        var registration = new BrokerRegistrationHandler(InMemoryController.Identity, _controller);
        var heartbeat = new BrokerHeartbeatHandler(_controller);
        foreach (short version in heartbeat.Versions())
        {
            int id = 10 + version;
            var registered = await registration.AskAsync(4, InMemoryController.RegistrationOf(id));
            Assert.Equal((ErrorCode.None, _controller.Image.Cluster.Broker(id)!.Epoch), (registered.ErrorCode, registered.BrokerEpoch));

            var behind = await heartbeat.AskAsync(version, Beat(id, registered.BrokerEpoch, offset: registered.BrokerEpoch - 1));
            Assert.Equal((ErrorCode.None, false, true, false), (behind.ErrorCode, behind.IsCaughtUp, behind.IsFenced, behind.ShouldShutDown));
            var caughtUp = await heartbeat.AskAsync(version, Beat(id, registered.BrokerEpoch, offset: registered.BrokerEpoch));
            Assert.Equal((ErrorCode.None, true, false, false), (caughtUp.ErrorCode, caughtUp.IsCaughtUp, caughtUp.IsFenced, caughtUp.ShouldShutDown));
            Assert.True(_controller.Image.Cluster.IsActive(id));

            var leaving = await heartbeat.AskAsync(version, Beat(id, registered.BrokerEpoch, offset: registered.BrokerEpoch, wantShutDown: true));
            Assert.Equal((ErrorCode.None, true, true), (leaving.ErrorCode, leaving.IsFenced, leaving.ShouldShutDown));
        }
    }

    [Fact]
    public async Task Broker_without_directories_is_refused_and_older_versions_have_none()
    {
        var handler = new BrokerRegistrationHandler(InMemoryController.Identity, _controller);
        foreach (short version in handler.Versions())
        {
            var response = await handler.AskAsync(version, InMemoryController.RegistrationOf(20 + version));
            Assert.Equal(version < 2 ? ErrorCode.InvalidRegistration : ErrorCode.None, response.ErrorCode);
        }
    }

    [Fact]
    public async Task Second_process_of_a_live_broker_is_refused()
    {
        _controller.Start(2);
        foreach (int id in (int[])[InMemoryController.NodeId, 2])
        {
            var second = InMemoryController.RegistrationOf(id);
            second.IncarnationId = Guid.NewGuid();
            var response = await new BrokerRegistrationHandler(InMemoryController.Identity, _controller).AskAsync(4, second);
            Assert.Equal((ErrorCode.DuplicateBrokerRegistration, -1), (response.ErrorCode, response.BrokerEpoch));
        }
    }

    [Fact]
    public async Task Heartbeat_with_an_old_epoch_is_refused()
    {
        var response = await new BrokerHeartbeatHandler(_controller).AskAsync(1, Beat(InMemoryController.NodeId, epoch: 0, offset: 0));
        Assert.Equal((ErrorCode.StaleBrokerEpoch, true), (response.ErrorCode, response.IsFenced));
    }

    [Fact]
    public async Task Unregistered_broker_is_forgotten()
    {
        var handler = new UnregisterBrokerHandler(_controller);
        Assert.Equal(ErrorCode.None, (await handler.AskAsync(0, new() { BrokerId = InMemoryController.NodeId })).ErrorCode);
        Assert.Empty(_controller.Image.Cluster.Brokers);
        Assert.Equal(ErrorCode.BrokerIdNotRegistered, (await handler.AskAsync(0, new() { BrokerId = InMemoryController.NodeId })).ErrorCode);
    }

    [Fact]
    public async Task Controller_tells_where_it_listens()
    {
        var request = new ControllerRegistrationRequest { ControllerId = 3, IncarnationId = Guid.NewGuid(), Listeners = [new() { Name = "CONTROLLER", Host = "c3", Port = 9093 }] };
        Assert.Equal(ErrorCode.None, (await new ControllerRegistrationHandler(_controller).AskAsync(0, request)).ErrorCode);
        Assert.Equal("c3", Assert.Single(_controller.Image.Cluster.Controllers[3].Endpoints).Host);
    }

    [Fact]
    public async Task Broker_reports_the_directory_of_a_partition()
    {
        var topic = _controller.Create("orders");
        var directory = Guid.NewGuid();
        AssignReplicasToDirsRequest request = new()
        {
            BrokerId = InMemoryController.NodeId,
            BrokerEpoch = _controller.Image.Cluster.Broker(InMemoryController.NodeId)!.Epoch,
            Directories = [new() { Id = directory, Topics = [new() { TopicId = topic.Id, Partitions = [new() { PartitionIndex = 0 }, new() { PartitionIndex = 5 }] }] }],
        };
        var response = await new AssignReplicasToDirsHandler(_controller).AskAsync(0, request);
        Assert.Equal([ErrorCode.None, ErrorCode.UnknownTopicOrPartition], response.Directories[0].Topics[0].Partitions.Select(static partition => partition.ErrorCode));
        Assert.Equal(directory, _controller.Image.Topics.Partition("orders", 0)!.DirectoryOf(InMemoryController.NodeId));
    }

    [Fact]
    public async Task Leader_reports_its_isr_in_every_version()
    {
        _controller.Start(2);
        var topic = _controller.Create("orders", replicas: 2);
        int leader = topic.Partitions[0].Leader;
        var handler = new AlterPartitionHandler(_controller);
        Assert.Equal([2, 3], handler.Versions());
        foreach (short version in handler.Versions())
        {
            int[] isr = version == 2 ? [leader] : [1, 2];
            var response = await handler.AskAsync(version, new()
            {
                BrokerId = leader,
                BrokerEpoch = _controller.Image.Cluster.Broker(leader)!.Epoch,
                Topics =
                [
                    new()
                    {
                        TopicId = topic.Id,
                        Partitions =
                        [
                            new()
                            {
                                PartitionEpoch = version - 2,
                                NewIsr = version == 2 ? [.. isr] : [],
                                NewIsrWithEpochs = version == 2 ? [] : [.. isr.Select(id => new AlterPartitionRequest.BrokerState { BrokerId = id, BrokerEpoch = _controller.Image.Cluster.Broker(id)!.Epoch })],
                            },
                        ],
                    },
                ],
            });
            Assert.Equal((ErrorCode.None, version - 1), (response.Topics[0].Partitions[0].ErrorCode, response.Topics[0].Partitions[0].PartitionEpoch));
            Assert.Equal(isr, _controller.Image.Topics.Partition("orders", 0)!.Isr);
        }
    }

    [Fact]
    public async Task Brokers_get_different_producer_ids()
    {
        var handler = new AllocateProducerIdsHandler(_controller);
        AllocateProducerIdsRequest request = new() { BrokerId = InMemoryController.NodeId, BrokerEpoch = _controller.Image.Cluster.Broker(InMemoryController.NodeId)!.Epoch };
        var first = await handler.AskAsync(0, request);
        var second = await handler.AskAsync(0, request);
        Assert.Equal((ErrorCode.None, 0, 1000), (first.ErrorCode, first.ProducerIdStart, first.ProducerIdLen));
        Assert.Equal((ErrorCode.None, 1000, 1000), (second.ErrorCode, second.ProducerIdStart, second.ProducerIdLen));
    }

    [Fact]
    public async Task Node_that_is_not_the_active_controller_says_so()
    {
        _controller.IsUnavailable = true;
        ErrorCode[] errors =
        [
            (await new BrokerRegistrationHandler(InMemoryController.Identity, _controller).AskAsync(4, new())).ErrorCode,
            (await new BrokerHeartbeatHandler(_controller).AskAsync(2, new())).ErrorCode,
            (await new UnregisterBrokerHandler(_controller).AskAsync(0, new())).ErrorCode,
            (await new ControllerRegistrationHandler(_controller).AskAsync(0, new())).ErrorCode,
            (await new AssignReplicasToDirsHandler(_controller).AskAsync(0, new())).ErrorCode,
            (await new AllocateProducerIdsHandler(_controller).AskAsync(0, new())).ErrorCode,
            (await new AlterPartitionHandler(_controller).AskAsync(3, new())).ErrorCode,
        ];
        Assert.All(errors, static error => Assert.Equal(ErrorCode.NotController, error));
    }

    private static BrokerHeartbeatRequest Beat(int id, long epoch, long offset, bool wantShutDown = false) => new()
    {
        BrokerId = id,
        BrokerEpoch = epoch,
        CurrentMetadataOffset = offset,
        WantShutDown = wantShutDown,
    };
}
