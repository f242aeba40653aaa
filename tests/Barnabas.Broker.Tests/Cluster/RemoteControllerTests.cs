using Barnabas.Broker.Controllers;
using Barnabas.Broker.DynamicConfigs;
using Barnabas.Broker.LogDirs;
using Barnabas.Broker.Loggers;
using Barnabas.Broker.Membership;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.Quorum;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Topics;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Threading;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Broker.Tests.Cluster;

/// <summary>A broker whose active controller is another node, which has committed what the broker has not read yet.</summary>
public sealed class RemoteControllerTests
{
    private const sbyte Topic = (sbyte)ConfigResourceType.Topic;

    private readonly InMemoryController _node;
    private readonly FakeTimeProvider _time = new();
    private readonly MetadataWaitList _metadata;
    private readonly Queue<MetadataChange> _unread = new();
    private readonly RemoteController _controller;

    public RemoteControllerTests()
        : this(new())
    {
    }

    private RemoteControllerTests(InMemoryController node)
    {
        _node = node;
        _metadata = new(Threads.System, _time);
        _metadata.OnMetadataChange(new(new(MetadataImage.Empty), node.Image));
        node.Published = _unread.Enqueue;
        var loggers = new LoggerConfigs(LoggerLevels.Of(NullLoggerFactory.Instance));
        var check = new AlterationCheck(InMemoryController.Identity, () => node.Image, () => node.Configuration, loggers)
        {
            ErrorOf = static _ => null,
        };
        var alterer = new ConfigAlterer(check, () => node.Configuration, loggers, _time);
        var channel = new HandlerChannel(
            new CreateTopicsHandler(node, _time),
            new DeleteTopicsHandler(node, _time),
            new CreatePartitionsHandler(node, _time),
            new AlterConfigsHandler(node, alterer),
            new IncrementalAlterConfigsHandler(node, alterer),
            new UpdateFeaturesHandler(node, _time),
            new AllocateProducerIdsHandler(node),
            new BrokerRegistrationHandler(InMemoryController.Identity, node),
            new BrokerHeartbeatHandler(node),
            new UnregisterBrokerHandler(node),
            new ControllerRegistrationHandler(node),
            new AssignReplicasToDirsHandler(node),
            new AlterPartitionHandler(node),
            new ElectLeadersHandler(node, _time),
            new AlterPartitionReassignmentsHandler(node, _time),
            new ListPartitionReassignmentsHandler(node, _time));
        _controller = new(channel, _metadata, _time);
    }

    [Fact]
    public async Task Topic_changes_complete_when_the_broker_has_applied_them()
    {
        var created = await ReadAsync(_controller.CreateTopicsAsync(Creation("orders")));
        Assert.Equal((ErrorCode.None, 1), (created.Topics[0].ErrorCode, created.Topics[0].NumPartitions));

        await ReadAsync(_controller.CreatePartitionsAsync(new() { Topics = [new() { Name = "orders", Count = 3, Assignments = null }], TimeoutMs = 1000 }));
        Assert.Equal(3, _metadata.Image.Topics.Find("orders")!.Partitions.Length);

        var deleted = await ReadAsync(_controller.DeleteTopicsAsync(new() { TopicNames = ["orders"], TimeoutMs = 1000 }, 1));
        Assert.Equal(("orders", ErrorCode.None), (deleted.Responses[0].Name, deleted.Responses[0].ErrorCode));
        Assert.Null(_metadata.Image.Topics.Find("orders"));
    }

    [Fact]
    public async Task Configuration_changes_complete_when_the_broker_has_applied_them()
    {
        await ReadAsync(_controller.CreateTopicsAsync(Creation("orders")));
        await ReadAsync(AlterAsync("retention.ms", ConfigOperation.Set, "1000"));
        await ReadAsync(AlterAsync("cleanup.policy", ConfigOperation.Append, "compact"));
        Assert.Equal("delete,compact", _metadata.Image.Configurations.OfTopic("orders")["cleanup.policy"]);
        await ReadAsync(AlterAsync("cleanup.policy", ConfigOperation.Subtract, "delete"));
        await ReadAsync(AlterAsync("retention.ms", ConfigOperation.Delete, null));
        Assert.Equal([KeyValuePair.Create("cleanup.policy", "compact")], _metadata.Image.Configurations.OfTopic("orders"));

        await ReadAsync(_controller.AlterConfigsAsync(new()
        {
            Resources = [new() { ResourceType = Topic, ResourceName = "orders", Configs = [new() { Name = "segment.ms", Value = "5000" }] }],
        }));
        Assert.Equal([KeyValuePair.Create("segment.ms", "5000")], _metadata.Image.Configurations.OfTopic("orders"));
    }

    [Fact]
    public async Task Membership_changes_complete_when_the_broker_has_applied_them()
    {
        var registered = await ReadAsync(_controller.RegisterBrokerAsync(InMemoryController.RegistrationOf(2)));
        BrokerHeartbeatRequest heartbeat = new() { BrokerId = 2, BrokerEpoch = registered.BrokerEpoch, CurrentMetadataOffset = registered.BrokerEpoch, CordonedLogDirs = [] };
        await ReadAsync(_controller.HeartbeatAsync(heartbeat));
        Assert.True(_metadata.Image.Cluster.IsActive(2));

        var ids = await ReadAsync(_controller.AllocateProducerIdsAsync(new() { BrokerId = 2, BrokerEpoch = registered.BrokerEpoch }));
        Assert.Equal(1000, ids.ProducerIdLen);
        await ReadAsync(_controller.RegisterControllerAsync(new() { ControllerId = 3, IncarnationId = Guid.NewGuid() }));
        await ReadAsync(_controller.UnregisterBrokerAsync(new() { BrokerId = 2 }));
        Assert.Null(_metadata.Image.Cluster.Broker(2));
    }

    [Fact]
    public async Task Reported_directory_is_known_when_the_call_completes()
    {
        await ReadAsync(_controller.CreateTopicsAsync(Creation("orders")));
        var topic = _metadata.Image.Topics.Find("orders")!;
        var directory = Guid.NewGuid();
        await ReadAsync(_controller.AssignReplicasToDirsAsync(new()
        {
            BrokerId = InMemoryController.NodeId,
            BrokerEpoch = _metadata.Image.Cluster.Broker(InMemoryController.NodeId)!.Epoch,
            Directories = [new() { Id = directory, Topics = [new() { TopicId = topic.Id, Partitions = [new() { PartitionIndex = 0 }] }] }],
        }));
        Assert.Equal(directory, _metadata.Image.Topics.Partition("orders", 0)!.DirectoryOf(InMemoryController.NodeId));
    }

    [Fact]
    public async Task Isr_is_known_when_the_call_completes()
    {
        _node.Start(2);
        await ReadAsync(_controller.CreateTopicsAsync(new() { Topics = [new() { Name = "orders", NumPartitions = 1, ReplicationFactor = 2 }], TimeoutMs = 1000 }));
        var topic = _metadata.Image.Topics.Find("orders")!;
        int leader = topic.Partitions[0].Leader;
        await ReadAsync(_controller.AlterPartitionAsync(new()
        {
            BrokerId = leader,
            BrokerEpoch = _metadata.Image.Cluster.Broker(leader)!.Epoch,
            Topics = [new() { TopicId = topic.Id, Partitions = [new() { NewIsrWithEpochs = [new() { BrokerId = leader }] }] }],
        }));
        Assert.Equal([leader], _metadata.Image.Topics.Partition("orders", 0)!.Isr);
    }

    [Fact]
    public async Task Moves_and_elections_are_known_when_the_call_completes()
    {
        _node.Start(2);
        await ReadAsync(_controller.CreateTopicsAsync(new() { Topics = [new() { Name = "orders", NumPartitions = 1, ReplicationFactor = 2 }], TimeoutMs = 1000 }));
        int[] replicas = [.. _metadata.Image.Topics.Partition("orders", 0)!.Replicas];
        await ReadAsync(_controller.AlterPartitionReassignmentsAsync(new() { Topics = [new() { Name = "orders", Partitions = [new() { Replicas = [replicas[1], replicas[0]] }] }] }));
        Assert.Equal((replicas[1], replicas[0]), (_metadata.Image.Topics.Partition("orders", 0)!.Replicas[0], _metadata.Image.Topics.Partition("orders", 0)!.Leader));
        Assert.Empty((await Completed(_controller.ListPartitionReassignmentsAsync(new()))).Topics);

        await ReadAsync(_controller.ElectLeadersAsync(new() { TopicPartitions = [new() { Topic = "orders", Partitions = [0] }] }));
        Assert.Equal(replicas[1], _metadata.Image.Topics.Partition("orders", 0)!.Leader);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Feature_levels_change_for_clients_of_every_version(short version)
    {
        var request = new UpdateFeaturesRequest { FeatureUpdates = [new() { Feature = FeatureName.EligibleLeaderReplicasVersion, MaxVersionLevel = 0, UpgradeType = version == 0 ? (sbyte)1 : (sbyte)2, AllowDowngrade = version == 0 }] };
        var response = await ReadAsync(_controller.UpdateFeaturesAsync(request, version));
        Assert.Equal((ErrorCode.None, version < 2 ? 1 : 0), (response.ErrorCode, response.Results.Count));
        Assert.Equal(0, _metadata.Image.Features.LevelOf(FeatureName.EligibleLeaderReplicasVersion));
    }

    [Fact]
    public async Task Refusal_and_dry_run_change_nothing_and_complete_at_once()
    {
        var dry = Creation("dry");
        dry.ValidateOnly = true;
        Assert.True(_controller.CreateTopicsAsync(dry).IsCompletedSuccessfully);
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, (await Completed(_controller.DeleteTopicsAsync(new() { TopicNames = ["none"], TimeoutMs = 1000 }, 6))).Responses[0].ErrorCode);
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, (await Completed(AlterAsync("retention.ms", ConfigOperation.Set, "1"))).Responses[0].ErrorCode);
    }

    [Theory]
    [InlineData(2, ErrorCode.InvalidRequest)]
    [InlineData(3, ErrorCode.TopicDeletionDisabled)]
    public async Task Old_clients_get_the_error_that_they_know_if_deletion_is_disabled(short version, ErrorCode expected)
    {
        var broker = new RemoteControllerTests(new InMemoryController(("delete.topic.enable", "false")));
        var response = await broker._controller.DeleteTopicsAsync(new() { TopicNames = ["orders"], TimeoutMs = 1000 }, version);
        Assert.Equal(expected, response.Responses[0].ErrorCode);
    }

    [Fact]
    public async Task Broker_that_is_far_behind_answers_without_the_change()
    {
        var call = _controller.CreateTopicsAsync(Creation("orders"));
        Assert.False(call.IsCompleted);
        _time.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(ErrorCode.None, (await call).Topics[0].ErrorCode);
        Assert.Null(_metadata.Image.Topics.Find("orders"));
    }

    [Fact]
    public async Task Request_goes_to_the_next_controller_if_the_last_one_has_lost_its_office()
    {
        var channel = new ScriptedChannel();
        var call = new RemoteController(channel, _metadata, new ImmediateTime()).AllocateProducerIdsAsync(new());
        await channel.AnswerAsync<AllocateProducerIdsRequest>(new AllocateProducerIdsResponse { ErrorCode = ErrorCode.NotController });
        await channel.AnswerAsync<AllocateProducerIdsRequest>(new AllocateProducerIdsResponse { ErrorCode = ErrorCode.StaleBrokerEpoch });
        Assert.Equal(ErrorCode.StaleBrokerEpoch, (await call).ErrorCode);
    }

    [Fact]
    public async Task Request_fails_if_there_is_no_active_controller_for_longer_than_an_election_takes()
    {
        _node.IsUnavailable = true;
        var call = _controller.AllocateProducerIdsAsync(new());
        await Wait.UntilAsync(() => Task.FromResult(call.IsCompleted), PassRetryPause);
        await Assert.ThrowsAsync<ControllerUnavailableException>(() => call);
    }

    [Fact]
    public async Task Configurations_are_answered_in_the_order_of_the_request()
    {
        var channel = new ScriptedChannel();
        var call = new RemoteController(channel, _metadata, _time).IncrementalAlterConfigsAsync(new()
        {
            Resources = [new() { ResourceType = Topic, ResourceName = "a" }, new() { ResourceType = Topic, ResourceName = "b" }],
        });
        await channel.AnswerAsync<IncrementalAlterConfigsRequest>(new IncrementalAlterConfigsResponse
        {
            Responses = [new() { ResourceType = Topic, ResourceName = "b" }, new() { ResourceType = Topic, ResourceName = "a", ErrorCode = ErrorCode.InvalidConfig }],
        });
        Assert.Equal([("a", ErrorCode.InvalidConfig), ("b", ErrorCode.None)], (await call).Responses.Select(static answer => (answer.ResourceName, answer.ErrorCode)));
    }

    private static CreateTopicsRequest Creation(string name) => new() { Topics = [new() { Name = name, NumPartitions = 1, ReplicationFactor = 1 }], TimeoutMs = 1000 };

    private static Task<T> Completed<T>(Task<T> call)
    {
        Assert.True(call.IsCompleted);
        return call;
    }

    private void PassRetryPause() => _time.Advance(TimeSpan.FromMilliseconds(50));

    private Task<IncrementalAlterConfigsResponse> AlterAsync(string key, ConfigOperation operation, string? value) => _controller.IncrementalAlterConfigsAsync(new()
    {
        Resources = [new() { ResourceType = Topic, ResourceName = "orders", Configs = [new() { Name = key, ConfigOperation = (sbyte)operation, Value = value }] }],
    });

    /// <summary>The call must wait until the broker reads what the controller has committed.</summary>
    private async Task<T> ReadAsync<T>(Task<T> call)
    {
        Assert.False(call.IsCompleted);
        while (_unread.TryDequeue(out var change))
        {
            _metadata.OnMetadataChange(change);
        }

        return await call;
    }
}
