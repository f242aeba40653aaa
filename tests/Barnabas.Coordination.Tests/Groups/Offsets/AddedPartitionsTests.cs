using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Tests.Groups.Offsets;

/// <summary>The group has an offset in the first of two partitions. The second must never get one.</summary>
public sealed class AddedPartitionsTests
{
    private const string Group = "billing";
    private const string Topic = "orders";

    private static readonly (string, int, long)[] Started = [(Topic, 0, 5), (Topic, 2, 0), (Topic, 3, 0)];

    private readonly OffsetBench _bench = new();

    public AddedPartitionsTests()
    {
        _bench.ChangeTopics(static topics => topics.With(Topic, 2).With("other", 1));
        _bench.Commit(Group, Topic, (0, 5));
    }

    [Fact]
    public void Only_groups_with_offsets_in_the_topic_start_its_added_partitions_at_the_beginning()
    {
        _bench.Commit("unrelated", "other", (0, 1));
        _bench.Commit(MirrorProgress.Group, Topic, (0, 1));

        Grow(4);

        Assert.Equal(Started, _bench.FetchAll(Group));
        Assert.Equal(-1, _bench.Fetch(Group, Topic, 1).CommittedOffset);
        Assert.All(["unrelated", "new", MirrorProgress.Group], group => Assert.Equal(-1, _bench.Fetch(group, Topic, 2).CommittedOffset));
        _bench.CheckReplay(OffsetBench.Describe);
    }

    [Fact]
    public void New_coordinator_finds_an_addition_that_nobody_has_seen()
    {
        _bench.ChangeTopicsUnnoticed(static topics => topics.With(Topic, 4));

        _bench.Restart();

        Assert.Equal(0, _bench.Fetch(Group, Topic, 3).CommittedOffset);
        _bench.Advance(0);
        Assert.Equal(Started, _bench.FetchAll(Group));
    }

    [Fact]
    public void Member_that_is_ahead_of_the_coordinator_starts_at_the_beginning()
    {
        Assert.Equal(-1, _bench.Fetch(Group, Topic, 2).CommittedOffset);

        _bench.AddGroup(Group).Subscribed.Add(Topic);

        Assert.Equal(0, _bench.Fetch(Group, Topic, 2).CommittedOffset);
    }

    [Fact]
    public void Failed_append_is_repeated_and_commits_meanwhile_are_kept()
    {
        _bench.FailNextAppend(ErrorCode.CoordinatorNotAvailable);
        Grow(4);
        _bench.Commit(Group, Topic, (0, 6), (3, 9));

        _bench.Advance(1000);

        Assert.Equal([(Topic, 0, 6), (Topic, 2, 0), (Topic, 3, 9)], _bench.FetchAll(Group));
    }

    [Fact]
    public void Many_partitions_take_several_batches()
    {
        _bench.MaxBatchBytes = 1000;

        Grow(100);

        Assert.Equal(99, _bench.FetchAll(Group).Count);
    }

    [Fact]
    public void Deleted_offsets_stay_deleted()
    {
        Grow(4);

        _bench.Delete(Group, Topic, 2, 3);
        _bench.Restart();
        _bench.Advance(_bench.Configuration.Broker.OffsetsRetentionCheckIntervalMs);

        Assert.Equal([(Topic, 0, 5)], _bench.FetchAll(Group));
        Assert.Equal(-1, _bench.Fetch(Group, Topic, 3).CommittedOffset);
    }

    [Fact]
    public void Offsets_of_other_software_count_from_the_load()
    {
        _bench.ReplayFromLog(OffsetBench.Record("earlier", Topic, 0, new() { Offset = 5, CommitTimestamp = _bench.NowMs }));
        _bench.Restart();
        _bench.Advance(0);
        Assert.Equal([(Topic, 0, 5)], _bench.FetchAll("earlier"));

        Grow(4);

        Assert.Equal(Started, _bench.FetchAll("earlier"));
    }

    [Fact]
    public void Offset_of_an_open_transaction_is_not_overridden()
    {
        _bench.CommitInTransaction(producerId: 1, Group, Topic, 2, offset: 7);
        Grow(4);

        _bench.EndTransaction(1, 0, committed: true);
        _bench.Advance(_bench.Configuration.Broker.OffsetsRetentionCheckIntervalMs);

        Assert.Equal([(Topic, 0, 5), (Topic, 2, 7), (Topic, 3, 0)], _bench.FetchAll(Group));
    }

    [Fact]
    public void Larger_topic_of_the_same_name_gets_no_offsets()
    {
        _bench.ChangeTopics(static topics => topics.With(Topic, 4, FakeTopicCatalog.IdOf("again")));
        _bench.Advance(0);

        Assert.Empty(_bench.FetchAll(Group));
    }

    [Fact]
    public void Abandoned_group_expires_no_later()
    {
        var settings = _bench.Configuration.Broker;
        _bench.Advance(settings.OffsetsRetentionMs / 2);
        Grow(4);

        _bench.Advance((settings.OffsetsRetentionMs / 2) + settings.OffsetsRetentionCheckIntervalMs);

        Assert.Empty(_bench.FetchAll(Group));
    }

    private void Grow(int partitions)
    {
        _bench.ChangeTopics(topics => topics.With(Topic, partitions));
        _bench.Advance(0);
    }
}
