using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Metadata.Tests.Support;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Tests.Control;

/// <summary>Which topics grow with the cluster. Each test begins with a topic of a single broker, after two others have joined.</summary>
public sealed class DefaultFactorTests
{
    private readonly TestController _cluster = new();
    private readonly Guid _orders;

    public DefaultFactorTests()
    {
        _orders = _cluster.Create("orders", partitions: 2, replicas: -1).TopicId;
        _cluster.Create("chosen", replicas: 1);
        _cluster.Assign("assigned", [1]);
        _cluster.Start(2);
        _cluster.Start(3);
    }

    private IEnumerable<string> Lagging => DefaultFactor.LaggingIn(_cluster.Image).Select(static topic => topic.Name);

    [Fact]
    public void Only_a_low_default_is_marked_and_a_snapshot_keeps_the_mark()
    {
        _cluster.Create("late", replicas: -1);

        VersionedRecord[] snapshot = [.. ImageWriter.Write(_cluster.Image).Select(static one => MetadataRecordCodec.Decode(MetadataRecordCodec.Encode(one)))];

        Assert.Equal("orders", Assert.Single(MetadataImage.Empty.After(snapshot).Topics.ById.Values, static topic => topic.HasDefaultFactor).Name);
        Assert.Empty(_cluster.Image.Configurations.Resources);
    }

    [Fact]
    public void Topic_lags_until_the_copies_of_all_partitions_are_in_sync()
    {
        foreach (int index in (int[])[0, 1])
        {
            Assert.Equal(ErrorCode.None, Reassign(index, [1, 2, 3], isOfBalancer: true));
            Assert.Equal(["orders"], Lagging);
            _cluster.ReportIsrOf(_orders, index, [1, 2, 3]);
        }

        Assert.Empty(Lagging);
    }

    [Fact]
    public void Drains_and_cancellations_keep_the_mark()
    {
        Reassign(0, [2], isOfBalancer: true);
        _cluster.ReportIsr(_orders, 1, 2);
        Reassign(1, [1, 2], isOfBalancer: true);
        Assert.Equal(ErrorCode.None, Reassign(1, null));
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, Reassign(1, [9]));

        Assert.Equal([2], _cluster.Image.Topics.Partition(_orders, 0)!.Replicas.ToArray());
        Assert.Equal(["orders"], Lagging);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(false, 2)]
    [InlineData(false, 1, 2)]
    [InlineData(true, 1)]
    public void Assignment_by_hand_ends_the_growth(bool isGrowing, params int[] replicas)
    {
        if (isGrowing)
        {
            Reassign(0, [1, 2, 3], isOfBalancer: true);
        }

        Assert.Equal(ErrorCode.None, Reassign(0, [.. replicas]));

        Assert.Empty(Lagging);
        Assert.Equal(ErrorCode.InvalidReplicationFactor, Reassign(1, [1, 2, 3], isOfBalancer: true));
    }

    [Fact]
    public void Assignment_that_another_controller_has_recorded_ends_it_too()
    {
        var change = new PartitionChangeRecord { TopicId = _orders, PartitionId = 0, Replicas = [1, 2], AddingReplicas = [2] };

        Assert.Empty(DefaultFactor.LaggingIn(_cluster.Image.After([new VersionedRecord(change, 0)])));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Further_partitions_end_the_growth_only_if_they_are_assigned(bool isAssigned)
    {
        var topic = new CreatePartitionsRequest.CreatePartitionsTopic
        {
            Name = "orders",
            Count = 3,
            Assignments = isAssigned ? [new() { BrokerIds = [3] }] : null,
        };

        _cluster.Apply(_cluster.Controller.CreatePartitions(new CreatePartitionsRequest { Topics = [topic] }));

        Assert.Equal(!isAssigned, Lagging.Any());
    }

    [Fact]
    public void Brokers_that_are_down_get_no_replicas()
    {
        _cluster.Fence(2);
        Assert.Equal(2, DefaultFactor.AttainableIn(_cluster.Image.Cluster));

        _cluster.Fence(3);
        Assert.Empty(Lagging);
    }

    [Fact]
    public void Growth_waits_for_a_voter_of_other_software()
    {
        _cluster.Apply(_cluster.Controller.RegisterController(new ControllerRegistrationRequest { ControllerId = 7 }));

        Assert.False(DefaultFactor.IsKnownTo(_cluster.Image.Cluster, [1, 7]));
        Assert.True(DefaultFactor.IsKnownTo(_cluster.Image.Cluster, [1]));
    }

    private ErrorCode Reassign(int index, List<int>? replicas, bool isOfBalancer = false)
    {
        var partition = new AlterPartitionReassignmentsRequest.ReassignablePartition
        {
            PartitionIndex = index,
            Replicas = replicas,
            UnknownTaggedFields = isOfBalancer ? [new RawTaggedField(ExtensionTags.BalancerMove, ReadOnlyMemory<byte>.Empty)] : null,
        };
        var request = new AlterPartitionReassignmentsRequest { Topics = [new() { Name = "orders", Partitions = [partition] }] };
        return _cluster.Apply(_cluster.Controller.AlterPartitionReassignments(request)).Responses[0].Partitions[0].ErrorCode;
    }
}
