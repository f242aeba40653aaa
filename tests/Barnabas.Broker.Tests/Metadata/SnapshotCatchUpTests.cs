using Barnabas.Broker.Metadata;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.Tests.Cluster;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.Errors;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Metadata;

/// <summary>A running broker that has fallen so far behind that it gets a snapshot.</summary>
public sealed class SnapshotCatchUpTests : IMetadataPublisher
{
    private readonly InMemoryController _controller = new();
    private readonly MetadataFollower _follower = new(new() { Bootstrap = [] }, null!, static work => work(), TimeProvider.System, NullLogger.Instance);
    private readonly List<MetadataChange> _published = [];

    [Fact]
    public async Task Replica_that_was_moved_away_is_removed()
    {
        _controller.Start(2);
        await _controller.CreateTopicsAsync(new() { Topics = [new() { Name = "orders", NumPartitions = -1, ReplicationFactor = -1, Assignments = [new() { BrokerIds = [1, 2] }] }] });
        Begin();

        var moved = await _controller.AlterPartitionReassignmentsAsync(new() { Topics = [new() { Name = "orders", Partitions = [new() { Replicas = [2] }] }] });
        Assert.Equal(ErrorCode.None, moved.Responses[0].Partitions[0].ErrorCode);
        LoadSnapshot();

        Assert.Equal("orders", Assert.Single(_published.SelectMany(static change => change.Delta.Topics?.LocalChanges(1).Removed ?? [])).Topic);
    }

    [Fact]
    public async Task Setting_that_was_removed_counts_as_changed()
    {
        _controller.Create("orders", configs: ("retention.ms", "1"));
        Begin();

        await _controller.IncrementalAlterConfigsAsync(new()
        {
            Resources = [new() { ResourceType = (sbyte)ConfigResourceType.Topic, ResourceName = "orders", Configs = [new() { Name = "retention.ms", ConfigOperation = (sbyte)ConfigOperation.Delete }] }],
        });
        LoadSnapshot();

        Assert.Contains(ConfigResource.Topic("orders"), _published.SelectMany(static change => change.Delta.Configurations?.ChangedResources ?? []));
    }

    [Fact]
    public async Task Topic_that_was_created_again_is_removed_and_added()
    {
        Guid old = _controller.Create("orders").Id;
        Begin();

        await _controller.DeleteTopicsAsync(new() { Topics = [new() { Name = "orders" }] }, 6);
        Guid created = _controller.Create("orders").Id;
        LoadSnapshot();

        LocalReplicaChanges[] changes = [.. _published.Select(static change => change.Delta.Topics!.LocalChanges(1))];
        Assert.Equal(old, Assert.Single(changes.SelectMany(static change => change.Removed)).TopicId);
        Assert.Equal(created, Assert.Single(changes.SelectMany(static change => change.Leaders)).TopicId);
    }

    void IMetadataPublisher.OnMetadataChange(MetadataChange change) => _published.Add(change);

    private void Begin()
    {
        _follower.Subscribe(this);
        LoadSnapshot();
        _follower.StartPublishing();
        _published.Clear();
    }

    private void LoadSnapshot() => _follower.Load(new Snapshot(
        new(_controller.Image.Provenance.LastOffset + 1, 1), 0, VoterSetState.Static, [.. ImageWriter.Write(_controller.Image).Select(static record => (ReadOnlyMemory<byte>)MetadataRecordCodec.Encode(record))]));
}
