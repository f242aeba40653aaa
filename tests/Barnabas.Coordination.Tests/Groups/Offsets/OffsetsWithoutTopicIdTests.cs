using Barnabas.Coordination.Groups.Offsets;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Tests.Groups.Offsets;

/// <summary>Offsets that were recorded without a topic id must not pass to a new topic of the same name either.</summary>
public sealed class OffsetsWithoutTopicIdTests
{
    private const long CheckMs = 600_000;

    private static readonly Guid Old = FakeTopicCatalog.IdOf("old");
    private static readonly Guid New = FakeTopicCatalog.IdOf("new");
    private static readonly OffsetKey Key = new("g", "t", 0);

    private readonly OffsetBench _bench = new();

    public OffsetsWithoutTopicIdTests()
    {
        _bench.ChangeTopics(topics => topics.With("t", 100, Old));
        WriteWithoutId(0);
    }

    [Fact]
    public void They_get_the_id_once_after_a_load_and_keep_everything_else()
    {
        var before = Stored();
        _bench.Advance(1000);
        Load();
        Load();

        Assert.Equal(before with { TopicId = Old, RecordOffset = 1 }, Stored());
        _bench.CheckReplay(OffsetBench.Describe);
    }

    [Fact]
    public void A_topic_that_is_created_again_while_the_coordinator_is_down_inherits_none()
    {
        for (int partition = 1; partition < 100; partition++)
        {
            WriteWithoutId(partition);
        }

        _bench.MaxBatchBytes = 1000;
        Load();
        _bench.ChangeTopicsUnnoticed(topics => topics.With("t", 100, New));
        Load();

        Assert.Empty(_bench.FetchAll("g"));
    }

    [Fact]
    public void A_failed_append_is_repeated_at_the_next_check()
    {
        _bench.FailNextAppend(ErrorCode.NotEnoughReplicas);
        Load();
        _bench.Advance(CheckMs);

        Assert.Equal(Old, Stored().TopicId);
    }

    [Fact]
    public void The_offset_of_an_open_transaction_still_wins()
    {
        _bench.CommitInTransaction(7, "g", "t", 0, 60);
        Load();
        _bench.EndTransaction(7, 0, committed: true);
        _bench.Advance(CheckMs);

        Assert.Equal((60, Old), (Stored().Offset, Stored().TopicId));
    }

    [Fact]
    public void An_offset_with_its_own_retention_is_not_rewritten()
    {
        CommitWithRetention(2);
        _bench.TakeRecords();
        Load();

        Assert.Empty(_bench.TakeRecords());
    }

    [Fact]
    public void Those_of_a_topic_that_stays_missing_are_removed()
    {
        _bench.ChangeTopicsUnnoticed(topics => topics.Without("t"));
        Load();
        _bench.Advance(CheckMs);

        Assert.False(_bench.HasOffset("g", "t", 0));
    }

    [Theory]
    [InlineData(59_000, 50)]
    [InlineData(60_000, -1)]
    public void A_topic_that_appears_late_is_a_new_one(long missingMs, long expected)
    {
        _bench.ChangeTopicsUnnoticed(topics => topics.Without("t"));
        Load();
        _bench.Advance(missingMs);
        _bench.ChangeTopics(topics => topics.With("t", 100, New));
        Assert.Equal(expected, _bench.Fetch("g", "t", 0).CommittedOffset);

        CommitWithRetention(2, partition: 1);
        _bench.Advance(2 * CheckMs);

        Assert.Equal(expected, _bench.Fetch("g", "t", 0).CommittedOffset);
        Assert.Equal(2, _bench.Fetch("g", "t", 1).CommittedOffset);
    }

    private void WriteWithoutId(int partition) => _bench.ReplayFromLog(
        OffsetBench.Record("g", "t", partition, new() { Offset = 50, LeaderEpoch = 3, Metadata = "note", CommitTimestamp = _bench.NowMs }, version: 3));

    private void CommitWithRetention(long offset, int partition = 0)
    {
        var request = OffsetBench.CommitOf("g", "t", (partition, offset));
        request.RetentionTimeMs = 10 * CheckMs;
        _bench.Commit(request, 4);
    }

    private void Load()
    {
        _bench.Restart();
        _bench.Advance(0);
    }

    private CommittedOffset Stored()
    {
        Assert.True(_bench.Shard.Offsets.TryGet(Key, out var offset));
        return offset;
    }
}
