using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Tests.Groups.Shares;

public sealed class ShareOffsetsTests
{
    private readonly ShareBench _bench = new();

    [Fact]
    public void Altering_creates_the_group_and_its_first_member_starts_there()
    {
        var altered = _bench.Alter("foo", (0, 5), (1, 6), (2, 7), (-1, 8)).Responses.Single();

        Assert.Equal(
            [ErrorCode.None, ErrorCode.None, ErrorCode.UnknownTopicOrPartition, ErrorCode.UnknownTopicOrPartition],
            altered.Partitions.Select(static partition => partition.ErrorCode));
        Assert.Equal("foo-0 foo-1", _bench.PartitionsOf(_bench.Join("a", "foo")));
        Assert.Equal("foo-0@5 foo-1@6", _bench.States);
    }

    [Fact]
    public void Each_alteration_has_a_higher_state_epoch_which_fences_the_leader()
    {
        _bench.Alter("bar", (0, 5));
        int first = _bench.Host.States.Values.Single().Epoch;

        _bench.Alter("bar", (0, 5));

        Assert.Equal(first + 1, _bench.Host.States.Values.Single().Epoch);
    }

    [Fact]
    public void A_failed_alteration_keeps_the_old_state()
    {
        _bench.Alter("bar", (0, 5));
        _bench.Host.ErrorOf = static _ => ErrorCode.CoordinatorNotAvailable;

        Assert.Equal(ErrorCode.CoordinatorNotAvailable, _bench.Alter("bar", (0, 9)).Responses.Single().Partitions.Single().ErrorCode);

        _bench.Host.ErrorOf = static _ => ErrorCode.None;
        Assert.Equal(("bar-0", "bar-0@5"), (_bench.PartitionsOf(_bench.Join("a", "bar")), _bench.States));
    }

    [Fact]
    public void An_alteration_that_is_fenced_by_leftover_state_succeeds_when_it_is_repeated()
    {
        _bench.Host.States[new(ShareBench.Id, FakeTopicCatalog.IdOf("bar"), 0)] = (500, 7);

        Assert.Equal(ErrorCode.FencedStateEpoch, _bench.Alter("bar", (0, 9)).Responses.Single().Partitions.Single().ErrorCode);
        _bench.Alter("bar", (0, 9));

        Assert.Equal("bar-0@9", _bench.States);
    }

    [Theory]
    [InlineData(true, ErrorCode.NonEmptyGroup)]
    [InlineData(false, ErrorCode.CoordinatorLoadInProgress)]
    public void Nothing_is_changed_while_the_group_has_members_or_another_change_is_in_flight(bool stays, ErrorCode error)
    {
        _bench.Shard.HoldsBackground = true;
        _bench.Join("a", "bar");
        if (!stays)
        {
            _bench.Leave("a");
        }

        Assert.Equal([error, error, error], [_bench.Alter("bar", (0, 1)).ErrorCode, _bench.DeleteOffsets("bar").ErrorCode, _bench.Delete()]);
        Assert.Equal("bar-0@-1", _bench.States);
    }

    [Fact]
    public void Offsets_are_deleted_by_topic()
    {
        _bench.Visit("foo", "bar");

        Assert.Equal(
            [ErrorCode.None, ErrorCode.UnknownTopicOrPartition], _bench.DeleteOffsets("foo", "none").Responses.Select(static topic => topic.ErrorCode));

        Assert.Equal("bar-0@-1", _bench.States);
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, _bench.DeleteOffsets("foo").Responses.Single().ErrorCode);
    }

    [Fact]
    public void A_topic_whose_deletion_failed_halfway_is_initialized_again_before_it_is_assigned()
    {
        _bench.Alter("foo", (0, 5), (1, 6));
        _bench.Host.ErrorOf = static key => key.Partition == 1 ? ErrorCode.CoordinatorNotAvailable : ErrorCode.None;
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, _bench.DeleteOffsets("foo").Responses.Single().ErrorCode);
        _bench.Host.ErrorOf = static _ => ErrorCode.None;

        Assert.Equal("", _bench.PartitionsOf(_bench.Join("a", "foo")));

        Assert.Equal("foo-0@-1 foo-1@-1", _bench.States);
        Assert.Empty(_bench.Group.State.Deleting);
    }

    [Fact]
    public void A_group_is_deleted_only_after_its_state_also_by_a_later_coordinator()
    {
        _bench.Visit("foo", "bar");
        _bench.Host.ErrorOf = static key => key.Partition == 1 ? ErrorCode.CoordinatorNotAvailable : ErrorCode.None;
        Assert.Equal((ErrorCode.CoordinatorNotAvailable, "foo-1@-1"), (_bench.Delete(), _bench.States));
        _bench.Host.ErrorOf = static _ => ErrorCode.None;
        _bench.Shard.Restart();
        _bench.Written();

        var results = _bench.SendDelete("none", ShareBench.Id, "other").Response().Results;

        Assert.Equal([ErrorCode.GroupIdNotFound, ErrorCode.None, ErrorCode.GroupIdNotFound], results.Select(static result => result.ErrorCode));
        Assert.Equal(("", "15 15 -12 -15 -11"), (_bench.States, _bench.Written()));
        Assert.Empty(_bench.Shard.Replayed().Groups.All);
    }

    [Fact]
    public void A_coordinator_that_is_unloaded_withdraws_its_deletions()
    {
        _bench.Visit("bar");
        _bench.Shard.HoldsBackground = true;
        _bench.SendDelete(ShareBench.Id);
        Assert.True(_bench.Host.IsLastDeletionWanted!());

        _bench.Shard.Unload();

        Assert.False(_bench.Host.IsLastDeletionWanted());
    }

    [Fact]
    public void A_topic_whose_deletion_the_coordinator_missed_does_not_keep_the_group()
    {
        _bench.Visit("bar");
        _bench.Shard.ChangeTopicsUnnoticed(static topics => topics.Without("bar"));
        _bench.Host.ErrorOf = static _ => ErrorCode.UnknownTopicOrPartition;

        Assert.Equal(ErrorCode.None, _bench.Delete());
    }

    [Fact]
    public void A_member_that_joins_during_the_deletion_keeps_the_group_and_gets_new_state()
    {
        _bench.Alter("bar", (0, 5));
        _bench.Shard.HoldsBackground = true;
        var deletion = _bench.SendDelete(ShareBench.Id);
        Assert.Equal("", _bench.PartitionsOf(_bench.Join("a", "bar")));

        _bench.Shard.HoldsBackground = false;
        _bench.Shard.RunAwaited();

        Assert.Equal(ErrorCode.NonEmptyGroup, deletion.Response().Results.Single().ErrorCode);
        _bench.Beat("a");
        Assert.Equal(("bar-0", "bar-0@-1"), (_bench.PartitionsOf(_bench.Beat("a")), _bench.States));
    }
}
