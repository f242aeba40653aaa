using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Tests.Groups.Offsets;

/// <summary>Offsets belong to a topic's id, so a topic that is created again starts without them.</summary>
public sealed class RecreatedTopicTests
{
    private const long CheckMs = 600_000;

    private static readonly Guid Old = FakeTopicCatalog.IdOf("old");
    private static readonly Guid New = FakeTopicCatalog.IdOf("new");

    private readonly OffsetBench _bench = new();

    public RecreatedTopicTests()
    {
        _bench.ChangeTopics(topics => topics.With("t", 2, Old).With("u", 1));
        _bench.Commit("g", "t", (0, 100));
        _bench.Commit("g", "u", (0, 7));
    }

    [Fact]
    public void Offsets_are_hidden_at_once_and_removed_later_if_the_coordinator_was_down()
    {
        RecreateWhileDown();

        Assert.Equal(-1, _bench.Fetch("g", "t", 0).CommittedOffset);
        Assert.Equal(["u"], _bench.Fetch(new() { GroupId = "g", Topics = null }).Topics.Select(topic => topic.Name));
        _bench.Commit("g", "t", (1, 3));
        _bench.Advance(CheckMs);

        Assert.False(_bench.HasOffset("g", "t", 0));
        Assert.Equal([("t", 1, 3L), ("u", 0, 7L)], _bench.FetchAll("g").Order());
        _bench.CheckReplay(OffsetBench.Describe);
    }

    [Fact]
    public void Offsets_of_a_topic_that_was_only_deleted_are_removed_too()
    {
        _bench.ChangeTopicsUnnoticed(topics => topics.Without("t"));
        _bench.Restart();
        _bench.Advance(CheckMs);

        Assert.False(_bench.HasOffset("g", "t", 0));
    }

    [Fact]
    public void Lag_is_not_measured_from_offsets_of_the_old_topic()
    {
        RecreateWhileDown();

        var offsets = _bench.Shard.Offsets;
        var current = offsets.Committed.Of("g").Where(topic => offsets.IsCurrent(topic.Key, _bench.Topics.Find(topic.Key)!.Id, topic.Value[0]));
        Assert.Equal(["u"], current.Select(static topic => topic.Key));
    }

    [Fact]
    public void A_transaction_that_commits_late_gives_the_new_topic_no_offset()
    {
        _bench.ReplayFromLog(OffsetBench.Record("g", "t", 1, new() { Offset = 50, CommitTimestamp = _bench.NowMs, TopicId = Old }), producerId: 7, 0);
        RecreateWhileDown();
        _bench.EndTransaction(7, 0, committed: true);

        Assert.Equal(-1, _bench.Fetch("g", "t", 1, requireStable: true).CommittedOffset);
    }

    [Fact]
    public void Removal_spares_an_open_transaction_of_the_new_topic()
    {
        RecreateWhileDown();
        _bench.ReplayFromLog(OffsetBench.Record("g", "t", 0, new() { Offset = 5, CommitTimestamp = _bench.NowMs, TopicId = New }), producerId: 7, 0);
        _bench.Advance(CheckMs);
        _bench.EndTransaction(7, 0, committed: true);
        _bench.Advance(CheckMs);

        Assert.Equal(5, _bench.Fetch("g", "t", 0).CommittedOffset);
    }

    [Fact]
    public void A_catalog_that_is_behind_costs_no_offset()
    {
        _bench.Configuration.Broker = new() { OffsetsRetentionCheckIntervalMs = 1000 };
        _bench.ChangeTopicsUnnoticed(topics => topics.Without("t"));
        _bench.Restart();
        _bench.Advance(30_000);
        Assert.Equal(100, _bench.Fetch("g", "t", 0).CommittedOffset);

        _bench.ChangeTopics(topics => topics.With("t", 2, Old));
        _bench.Advance(CheckMs);
        Assert.Equal(100, _bench.Fetch("g", "t", 0).CommittedOffset);
    }

    [Fact]
    public void Offsets_without_an_id_stay_readable()
    {
        _bench.ReplayFromLog(OffsetBench.Record("g", "t", 1, new() { Offset = 50, CommitTimestamp = _bench.NowMs }, version: 3));
        RecreateWhileDown();
        _bench.Advance(2 * CheckMs);

        Assert.Equal(50, _bench.Fetch("g", "t", 1).CommittedOffset);
    }

    [Fact]
    public void While_removal_fails_only_offsets_from_before_the_deletion_are_hidden()
    {
        _bench.ReplayFromLog(OffsetBench.Record("g", "t", 1, new() { Offset = 50, CommitTimestamp = _bench.NowMs }, version: 3));
        _bench.FailNextAppend(ErrorCode.NotEnoughReplicas);
        _bench.ChangeTopics(topics => topics.With("t", 2, New));
        Assert.Equal([("u", 0, 7L)], _bench.FetchAll("g"));

        // The record version with a retention time has no topic id.
        var request = OffsetBench.CommitOf("g", "t", (0, 2));
        request.RetentionTimeMs = 2 * CheckMs;
        _bench.Commit(request, 4);
        _bench.Advance(CheckMs);

        Assert.Equal([("t", 0, 2L), ("u", 0, 7L)], _bench.FetchAll("g").Order());
        Assert.False(_bench.HasOffset("g", "t", 1));
    }

    [Theory]
    [InlineData(9, ErrorCode.UnknownTopicOrPartition)]
    [InlineData(10, ErrorCode.UnknownTopicId)]
    public void A_commit_that_the_deletion_has_overtaken_is_refused(short version, ErrorCode expected)
    {
        var request = OffsetBench.CommitOf("g", "t", (0, 101));
        request.Topics[0].TopicId = Old;
        _bench.ChangeTopics(topics => topics.Without("t"));

        Assert.Equal(expected, _bench.Commit(request, version).Topics.Single().Partitions.Single().ErrorCode);
        Assert.False(_bench.HasOffset("g", "t", 0));
    }

    private void RecreateWhileDown()
    {
        _bench.ChangeTopicsUnnoticed(topics => topics.With("t", 2, New));
        _bench.Restart();
    }
}
