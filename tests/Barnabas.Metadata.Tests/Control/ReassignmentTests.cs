using Barnabas.Metadata.Images;
using Barnabas.Metadata.Tests.Support;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Tests.Control;

public sealed class ReassignmentTests
{
    private readonly TestController _controller = new(brokers: 4);
    private readonly Guid _topic;

    public ReassignmentTests() => _topic = _controller.Assign("t", [1, 2]);

    private PartitionRegistration Partition => _controller.Image.Topics.Partition(_topic, 0)!;

    [Fact]
    public void Partition_has_both_sets_of_replicas_until_the_new_ones_are_in_sync()
    {
        Assert.Equal(ErrorCode.None, Move([3, 4]));
        Assert.Equal([3, 4, 1, 2], Partition.Replicas);
        Assert.Equal([TestController.DirectoryOf(3), TestController.DirectoryOf(4), TestController.DirectoryOf(1), TestController.DirectoryOf(2)], Partition.Directories);
        Assert.Equal((1, 0), (Partition.Leader, Partition.LeaderEpoch));
        var listed = Assert.Single(Assert.Single(List().Topics).Partitions);
        Assert.Equal("3,4,1,2 +3,4 -1,2", $"{string.Join(',', listed.Replicas)} +{string.Join(',', listed.AddingReplicas)} -{string.Join(',', listed.RemovingReplicas)}");

        Assert.Equal(ErrorCode.None, _controller.ReportIsr(_topic, 1, 2, 3));
        Assert.NotEmpty(Partition.AddingReplicas);
        Assert.Equal(ErrorCode.NewLeaderElected, _controller.ReportIsr(_topic, 1, 2, 3, 4));
        Assert.Equal([3, 4], Partition.Replicas);
        Assert.Equal([3, 4], Partition.Isr);
        Assert.Equal((3, 1), (Partition.Leader, Partition.LeaderEpoch));
        Assert.Empty(List().Topics);
    }

    [Fact]
    public void Other_order_and_fewer_replicas_are_done_at_once()
    {
        Assert.Equal(ErrorCode.None, Move([2, 1]));
        Assert.Equal([2, 1], Partition.Replicas);
        Assert.Equal(1, Partition.Leader);
        Assert.Equal(ErrorCode.None, Move([2]));
        Assert.Equal([2], Partition.Replicas);
        Assert.Equal(2, Partition.Leader);
        Assert.Empty(List().Topics);
    }

    [Fact]
    public void Cancelled_move_leaves_the_replicas_as_they_were()
    {
        Assert.Equal(ErrorCode.NoReassignmentInProgress, Move(null));
        Move([3, 4]);
        _controller.ReportIsr(_topic, 1, 3);
        Assert.Equal(ErrorCode.None, Move(null));
        Assert.Equal([1, 2], Partition.Replicas.Order());
        Assert.Equal([1], Partition.Isr);
        Assert.Empty(Partition.AddingReplicas);
        Assert.Empty(Partition.RemovingReplicas);
    }

    [Fact]
    public void Move_that_left_only_new_replicas_in_sync_is_not_cancelled_unless_it_may_lose_records()
    {
        Move([3, 4]);
        _controller.ReportIsr(_topic, 1, 3);
        _controller.Fence(1);
        Assert.Equal(3, Partition.Leader);
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, Move(null));
    }

    [Fact]
    public void Move_that_is_cancelled_uncleanly_remembers_the_replica_that_had_every_record()
    {
        Guid topic = _controller.Assign("risky", [1], ("unclean.leader.election.enable", "true"));
        MoveRisky([3, 4]);
        _controller.ReportIsr(topic, 1, 3);
        _controller.Fence(1);
        _controller.Heartbeat(1);

        MoveRisky(null);

        PartitionRegistration reverted = _controller.Image.Topics.Partition(topic, 0)!;
        Assert.Equal((1, reverted.LeaderEpoch), (reverted.Leader, reverted.Unclean.Epoch));
        Assert.Equal([3, 4], reverted.Unclean.PassedOver);

        void MoveRisky(List<int>? replicas) => _controller.Apply(_controller.Controller.AlterPartitionReassignments(
            new AlterPartitionReassignmentsRequest { Topics = [new() { Name = "risky", Partitions = [new() { Replicas = replicas }] }] }));
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 4)]
    [InlineData(3, 1)]
    [InlineData(1, 2, 3, 4)]
    public void Move_that_gets_another_target_ends_there(params int[] target)
    {
        Move([3, 4]);
        _controller.ReportIsr(_topic, 1, 2, 3);

        Assert.Equal(ErrorCode.None, Move([.. target]));
        _controller.ReportIsr(_topic, [.. Partition.Replicas]);

        Assert.Equal(target, Partition.Replicas);
        Assert.Empty(List().Topics);
    }

    [Fact]
    public void Move_that_gets_another_target_keeps_the_only_replica_in_sync_until_it_is_copied()
    {
        Move([3, 4]);
        _controller.ReportIsr(_topic, 1, 3);
        _controller.Fence(1);

        Move([1, 2]);

        Assert.Equal([1, 2, 3], Partition.Replicas);
        Assert.Equal(3, Partition.Leader);
    }

    [Theory]
    [InlineData(null, 1, 2)]
    [InlineData(new[] { 3, 2 }, 3, 2)]
    public void Move_that_is_cancelled_or_changed_keeps_the_minimum_of_copies_until_others_have_caught_up(int[]? target, params int[] atTheEnd)
    {
        _controller.RequireInSync(ConfigResource.Topic("t"), 2);
        Move([3, 4]);
        _controller.ReportIsr(_topic, 1, 3);

        Assert.Equal(ErrorCode.None, Move(target?.ToList()));
        Assert.Equal([1, 3], Partition.Isr);

        _controller.ReportIsr(_topic, 1, 3, 2);
        Assert.Equal(atTheEnd, Partition.Replicas);
        Assert.Empty(List().Topics);
    }

    [Fact]
    public void New_replica_of_a_leader_that_commits_alone_is_not_eligible_after_it_has_left()
    {
        Move([1]);
        _controller.RequireInSync(ConfigResource.Topic("t"), 2);
        Move([1, 2, 3]);
        _controller.ReportIsr(_topic, 1, 2);

        _controller.ReportIsr(_topic, 1);

        Assert.Empty(Partition.EligibleLeaderReplicas);
    }

    [Fact]
    public void Move_to_fewer_replicas_keeps_the_minimum_until_it_ends()
    {
        _controller.RequireInSync(ConfigResource.Topic("t"), 2);
        Move([3]);

        _controller.ReportIsr(_topic, 1);

        Assert.Equal([2], Partition.EligibleLeaderReplicas);
    }

    [Fact]
    public void Move_to_more_replicas_ends_only_when_the_higher_minimum_is_met()
    {
        _controller.RequireInSync(ConfigResource.Topic("t"), 3);
        _controller.ReportIsr(_topic, 1);
        Move([1, 2, 3]);

        _controller.ReportIsr(_topic, 1, 3);
        Assert.Equal([3], Partition.AddingReplicas);

        _controller.ReportIsr(_topic, 1, 3, 2);
        Assert.Empty(Partition.AddingReplicas);
    }

    [Fact]
    public void Replica_that_stays_and_is_out_of_sync_does_not_hold_up_a_move()
    {
        _controller.Fence(2);
        Move([3, 2]);
        _controller.ReportIsr(_topic, 1, 3);
        Assert.Equal([3, 2], Partition.Replicas);
    }

    [Fact]
    public void Move_to_fewer_replicas_waits_until_all_that_stay_are_in_sync()
    {
        Move([1, 2, 3, 4]);
        _controller.ReportIsr(_topic, 1, 2, 3, 4);
        _controller.ReportIsr(_topic, 1, 2, 3);

        Move([3, 4]);
        Assert.Equal([1, 2], Partition.RemovingReplicas);

        _controller.ReportIsr(_topic, 1, 2, 3, 4);
        Assert.Equal([3, 4], Partition.Replicas);
    }

    [Fact]
    public void Preferred_replica_is_elected_during_a_move()
    {
        Move([2, 3]);
        _controller.NowMs += _controller.Controller.Options.LeaderImbalanceCheckIntervalMs;
        _controller.Apply(_controller.Controller.ElectLeadersWhenDue(_controller.Context));
        Assert.Equal((2, 3), (Partition.Leader, Assert.Single(Partition.AddingReplicas)));
    }

    [Fact]
    public void Impossible_moves_are_refused()
    {
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, Move([]));
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, Move([1, 9]));
        Assert.Equal(ErrorCode.InvalidReplicaAssignment, Move([3, 3]));
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, Move([1], partition: 1));
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, Move([1], topic: "none"));
        Assert.Equal(ErrorCode.InvalidReplicationFactor, Move([3], allowsChange: false));
        Move([3, 4]);
        Assert.Equal(ErrorCode.None, Move([2, 4], allowsChange: false));
    }

    [Fact]
    public void Partition_that_is_added_during_a_move_gets_as_many_replicas_as_the_target()
    {
        Move([3, 4]);
        _controller.Apply(_controller.Controller.CreatePartitions(new() { Topics = [new() { Name = "t", Count = 2, Assignments = null }] }));
        Assert.Equal(2, _controller.Image.Topics.Partition(_topic, 1)!.Replicas.Length);
    }

    private ErrorCode Move(List<int>? replicas, string topic = "t", int partition = 0, bool allowsChange = true)
    {
        var response = _controller.Apply(_controller.Controller.AlterPartitionReassignments(new()
        {
            AllowReplicationFactorChange = allowsChange,
            Topics = [new() { Name = topic, Partitions = [new() { PartitionIndex = partition, Replicas = replicas }] }],
        }));
        return Assert.Single(Assert.Single(response.Responses).Partitions).ErrorCode;
    }

    private ListPartitionReassignmentsResponse List() => _controller.Apply(_controller.Controller.ListPartitionReassignments(new() { Topics = null }));
}
