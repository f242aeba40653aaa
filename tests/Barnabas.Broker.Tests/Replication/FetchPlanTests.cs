using Barnabas.Broker.Replication;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Replication;

public sealed class FetchPlanTests
{
    private static readonly Guid Topic = new("01020304-0506-0708-090a-0b0c0d0e0f10");

    private readonly FetchPlan _plan = new(new() { BrokerId = 2, BrokerEpoch = static () => 20, BackoffMs = 1000, FirstBackoffMs = 10 });

    [Fact]
    public void First_request_names_everything_and_later_ones_only_what_has_changed()
    {
        FollowedPartition zero = Add(0, offset: 5);
        Add(1, offset: 7);

        FetchRequest first = _plan.Next(0)!;
        Assert.Equal((0, 0), (first.SessionId, first.SessionEpoch));
        Assert.Equal((2, 20L), (first.ReplicaState.ReplicaId, first.ReplicaState.ReplicaEpoch));
        Assert.Equal([(0, 5L), (1, 7L)], Named(first));

        Assert.True(_plan.OnAnswer(new() { SessionId = 77 }));
        _plan.Move(zero, 9, lastEpoch: 3, logStart: 0);
        FetchRequest second = _plan.Next(0)!;
        Assert.Equal((77, 1), (second.SessionId, second.SessionEpoch));
        Assert.Equal([(0, 9L)], Named(second));
        Assert.Equal(3, second.Topics[0].Partitions[0].LastFetchedEpoch);

        _plan.OnAnswer(new() { SessionId = 77 });
        FetchRequest third = _plan.Next(0)!;
        Assert.Equal((77, 2), (third.SessionId, third.SessionEpoch));
        Assert.Empty(third.Topics);
    }

    [Fact]
    public void Answer_does_not_count_for_a_partition_that_was_replaced_after_the_request()
    {
        Add(0, offset: 5);
        _plan.Next(0);
        FollowedPartition replacement = Add(0, offset: 80);
        _plan.OnAnswer(new() { SessionId = 0 });
        Assert.Null(_plan.FindAsked(Topic, 0));

        _plan.Next(0);
        _plan.OnAnswer(new() { SessionId = 0 });
        Assert.Same(replacement, _plan.FindAsked(Topic, 0));
    }

    [Fact]
    public void Removed_partition_leaves_the_session()
    {
        Add(0, offset: 5);
        Add(1, offset: 7);
        _plan.Next(0);
        _plan.OnAnswer(new() { SessionId = 77 });

        _plan.Remove(Topic, 1);

        FetchRequest next = _plan.Next(0)!;
        Assert.Empty(next.Topics);
        Assert.Equal([1], next.ForgottenTopicsData.Single().Partitions);
    }

    [Fact]
    public void Partition_with_an_error_pauses_for_longer_each_time_while_the_others_go_on()
    {
        FollowedPartition zero = Add(0, offset: 5);
        Add(1, offset: 7);
        _plan.Next(0);
        _plan.OnAnswer(new() { SessionId = 77 });

        _plan.BackOff(zero, 0);
        Assert.Equal([0], _plan.Next(0)!.ForgottenTopicsData.Single().Partitions);
        Assert.Equal(10, _plan.NextDueMs);
        _plan.OnAnswer(new() { SessionId = 77 });
        Assert.Equal([(0, 5L)], Named(_plan.Next(10)!));

        _plan.BackOff(zero, 10);
        Assert.Equal(30, _plan.NextDueMs);
    }

    [Fact]
    public void Lost_session_is_followed_by_another_with_everything()
    {
        Add(0, offset: 5);
        Add(1, offset: 7);
        _plan.Next(0);
        _plan.OnAnswer(new() { SessionId = 77 });
        _plan.Next(0);

        Assert.False(_plan.OnAnswer(new() { ErrorCode = ErrorCode.FetchSessionIdNotFound }));

        FetchRequest next = _plan.Next(0)!;
        Assert.Equal((0, 0), (next.SessionId, next.SessionEpoch));
        Assert.Equal([(0, 5L), (1, 7L)], Named(next));
    }

    [Fact]
    public void Leader_without_room_for_sessions_is_told_everything_each_time()
    {
        Add(0, offset: 5);
        _plan.Next(0);
        _plan.OnAnswer(new() { SessionId = 0 });

        FetchRequest next = _plan.Next(0)!;
        Assert.Equal((0, 0), (next.SessionId, next.SessionEpoch));
        Assert.Equal([(0, 5L)], Named(next));
    }

    [Fact]
    public void Without_a_session_whoever_got_records_last_comes_last_so_that_full_answers_starve_nobody()
    {
        var other = new FollowedPartition(new("11020304-0506-0708-090a-0b0c0d0e0f10"), 0, leaderEpoch: 1);
        FollowedPartition zero = Add(0, offset: 0);
        Add(1, offset: 0);
        _plan.Add(other);
        _plan.Next(0);
        _plan.OnAnswer(new() { SessionId = 0 });

        _plan.Move(zero, 9, lastEpoch: 1, logStart: 0);

        FetchRequest next = _plan.Next(0)!;
        Assert.Equal([(Topic, 1), (other.TopicId, 0), (Topic, 0)], next.Topics.Select(static topic => (topic.TopicId, Assert.Single(topic.Partitions).Partition)));
    }

    [Fact]
    public void Nothing_is_asked_for_without_partitions()
    {
        Assert.Null(_plan.Next(0));
        Add(0, offset: 5);
        _plan.Next(0);
        _plan.OnAnswer(new() { SessionId = 77 });

        _plan.Remove(Topic, 0);

        Assert.Null(_plan.Next(0));
    }

    [Fact]
    public void Plan_is_active_while_any_partition_is_not_suspended()
    {
        FollowedPartition throttled = Add(0, offset: 5);
        Assert.True(_plan.IsActive);

        _plan.Suspend(throttled, nowMs: 0, delayMs: 100);
        _plan.Next(100, static _ => 100);
        Assert.False(_plan.IsActive);

        _plan.Next(200, static _ => 0);
        Assert.True(_plan.IsActive);

        _plan.Suspend(throttled, nowMs: 200, delayMs: 100);
        Add(0, offset: 5);
        Assert.True(_plan.IsActive);
    }

    private static (int, long)[] Named(FetchRequest request) =>
        [.. request.Topics.SelectMany(static topic => topic.Partitions).Select(static partition => (partition.Partition, partition.FetchOffset)).Order()];

    private FollowedPartition Add(int index, long offset)
    {
        var partition = new FollowedPartition(Topic, index, leaderEpoch: 1) { Offset = offset };
        _plan.Add(partition);
        return partition;
    }
}
