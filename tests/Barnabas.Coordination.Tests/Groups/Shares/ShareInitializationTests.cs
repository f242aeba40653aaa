using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Tests.Groups.Shares;

public sealed class ShareInitializationTests
{
    private readonly ShareBench _bench = new();

    [Fact]
    public void State_is_requested_only_when_the_intention_is_committed()
    {
        ShareGroupHeartbeatRequest join = new() { GroupId = ShareBench.Id, MemberId = "a", SubscribedTopicNames = ["foo"] };
        _bench.Shard.FailNextAppend(ErrorCode.CoordinatorNotAvailable);
        Join();
        _bench.Shard.HoldsCommits = true;
        Join();
        Join();
        Assert.Equal(0, _bench.Host.Calls);

        _bench.Shard.Commit();

        Assert.Equal((2, "foo-0@-1 foo-1@-1"), (_bench.Host.Calls, _bench.States));

        void Join() =>
            _bench.Shard.Send<ShareGroupHeartbeatResponse>((shard, decision, reply) => shard.Shares.Heartbeat(decision, ShareBench.Origin, join, reply));
    }

    [Fact]
    public void A_topic_that_fails_is_retried_as_a_whole_with_growing_delays_and_does_not_hold_up_others()
    {
        _bench.Host.ErrorOf = static key => key.Partition == 1 ? ErrorCode.CoordinatorNotAvailable : ErrorCode.None;
        _bench.Join("a", "foo", "bar");
        var waiting = _bench.Beat("a");
        Assert.Equal(("bar-0", 200, 3), (_bench.PartitionsOf(waiting), waiting.HeartbeatIntervalMs, _bench.Host.Calls));

        _bench.Shard.Advance(200);
        _bench.Beat("a");
        Assert.Equal((400, 5), (_bench.Beat("a").HeartbeatIntervalMs, _bench.Host.Calls));

        _bench.Host.ErrorOf = static _ => ErrorCode.None;
        _bench.Shard.Advance(400);
        _bench.Beat("a");
        Assert.Equal("bar-0 foo-0 foo-1", _bench.PartitionsOf(_bench.Beat("a")));
        Assert.Equal("bar-0@-1 foo-0@-1 foo-1@-1", _bench.States);
    }

    [Fact]
    public void A_new_coordinator_repeats_an_unfinished_initialization_in_an_epoch_that_fences_the_old_one()
    {
        _bench.Shard.HoldsBackground = true;
        _bench.Join("a", "bar");
        int first = _bench.Host.States.Values.Single().Epoch;
        Assert.Null(_bench.Beat("a").Assignment);
        _bench.Shard.Restart();
        _bench.Shard.HoldsBackground = false;

        _bench.Beat("a");

        Assert.Equal((first + 1, -1), _bench.Host.States.Values.Single());
        Assert.Equal("bar-0", _bench.PartitionsOf(_bench.Beat("a")));
    }

    [Fact]
    public void State_that_an_earlier_group_left_behind_is_replaced_at_the_second_attempt()
    {
        _bench.Host.States[new(ShareBench.Id, FakeTopicCatalog.IdOf("bar"), 0)] = (500, 7);
        _bench.Join("a", "bar");
        _bench.Shard.Advance(200);

        _bench.Beat("a");

        Assert.Equal((501, -1), _bench.Host.States.Values.Single());
    }

    [Fact]
    public void Added_partitions_start_at_their_first_record()
    {
        _bench.Join("a", "bar");
        _bench.Beat("a");
        _bench.Beat("a");

        _bench.Shard.ChangeTopics(static topics => topics.With("bar", 2));

        Assert.Equal(100, _bench.Beat("a").HeartbeatIntervalMs);
        Assert.Equal("bar-0 bar-1", _bench.PartitionsOf(_bench.Beat("a")));
        Assert.Equal("bar-0@-1 bar-1@0", _bench.States);
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("", true)]
    [InlineData("retry", false)]
    [InlineData("retry", true)]
    [InlineData("leave", false)]
    [InlineData("leave", true)]
    public void A_topic_that_a_member_has_waited_for_starts_at_its_first_record(string mishap, bool failsOver)
    {
        _bench.Join("a", "new");
        _bench.Shard.ChangeTopics(static topics => topics.With("new", 1));
        switch (mishap)
        {
            case "retry":
                _bench.Host.ErrorOf = static _ => ErrorCode.CoordinatorNotAvailable;
                _bench.Beat("a");
                _bench.Host.ErrorOf = static _ => ErrorCode.None;
                break;
            case "leave":
                _bench.Leave("a");
                break;
        }

        if (failsOver)
        {
            _bench.Shard.Restart();
        }

        _bench.Join("b", "new", "bar");
        _bench.Shard.Advance(200);
        _bench.Beat("b");

        Assert.Equal("bar-0@-1 new-0@0", _bench.States);
    }

    [Fact]
    public void A_deleted_topic_is_forgotten_and_its_successor_gets_state_of_its_own()
    {
        _bench.Join("a", "bar");
        _bench.Beat("a");
        _bench.Beat("a");

        _bench.Shard.ChangeTopics(static topics => topics.Without("bar"));
        _bench.Shard.Advance(0);
        Assert.True(_bench.Group.State.IsEmpty);
        Assert.Equal("", _bench.PartitionsOf(_bench.Beat("a")));
        _bench.Beat("a");

        _bench.Shard.ChangeTopics(static topics => topics.With("bar", 1, FakeTopicCatalog.IdOf("second")));
        _bench.Beat("a");
        Assert.Equal("bar-0", _bench.PartitionsOf(_bench.Beat("a")));
        Assert.Equal("bar-0@0 deleted-0@-1", _bench.States);
    }

    [Fact]
    public void A_topic_that_is_deleted_during_its_initialization_is_not_recorded_again()
    {
        _bench.Shard.HoldsBackground = true;
        _bench.Join("a", "bar");
        _bench.Shard.ChangeTopics(static topics => topics.Without("bar"));
        _bench.Shard.Advance(0);

        _bench.Shard.RunAwaited();

        Assert.True(_bench.Group.State.IsEmpty);
    }

    [Fact]
    public void A_coordinator_whose_metadata_is_behind_does_not_initialize_a_topic_again()
    {
        _bench.Join("a", "bar");
        _bench.Beat("a");
        _bench.Shard.ChangeTopicsUnnoticed(static topics => topics.Without("bar"));
        _bench.Shard.Restart();
        _bench.Beat("a");

        _bench.Shard.ChangeTopics(static topics => topics.With("bar", 1));

        Assert.Equal(("bar-0", 1), (_bench.PartitionsOf(_bench.Beat("a")), _bench.Host.Calls));
    }
}
