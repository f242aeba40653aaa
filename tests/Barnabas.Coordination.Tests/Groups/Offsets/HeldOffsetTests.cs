using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Groups.Offsets;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol.GroupRecords;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Tests.Groups.Offsets;

/// <summary>A rollback of the metadata has lost a topic, and a client has created another of that name.</summary>
public sealed class HeldOffsetTests
{
    private const long CheckMs = 600_000;

    private static readonly Guid Old = FakeTopicCatalog.IdOf("old");
    private static readonly Guid New = FakeTopicCatalog.IdOf("new");

    private readonly OffsetBench _bench = new();

    public HeldOffsetTests()
    {
        _bench.ChangeTopics(topics => topics.With("t", 2, Old));
        _bench.Commit("g", "t", (0, 40));
        OffsetCommitValue withoutId = new() { Offset = 50, CommitTimestamp = _bench.NowMs };
        _bench.ReplayFromLog(OffsetBench.Record("g", "t", 1, withoutId, version: 3));
        _bench.ChangeTopics(topics => topics.Holding("t"));
        _bench.ChangeTopics(topics => topics.With("t", 2, New));
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(9 * CheckMs)]
    public void Each_topic_has_its_own_offsets(long retentionMs)
    {
        Assert.Empty(_bench.FetchAll("g"));
        for (int offset = 1; offset <= 3; offset++)
        {
            var request = OffsetBench.CommitOf("g", "t", (0, offset));
            request.RetentionTimeMs = retentionMs;
            _bench.Commit(request, 4);
            _bench.Restart();
            _bench.Advance(CheckMs);
        }

        Assert.Equal([("t", 0, 3L)], _bench.FetchAll("g"));
        AssertOldOffsetsReturn();
    }

    [Theory]
    [InlineData(true, 3)]
    [InlineData(false, -1)]
    public void A_transaction_keeps_the_old_offsets(bool commits, long offset)
    {
        TxnOffsetCommitRequest request = new()
        {
            GroupId = "g",
            ProducerId = 7,
            Topics = [new() { Name = "t", Partitions = [new() { CommittedOffset = 3 }] }],
        };
        _bench.Ask<TxnOffsetCommitResponse>((shard, decision, reply) =>
            new TransactionalOffsets(shard.Groups, shard.Offsets.Deleted, shard.Offsets.Held, _bench.Configuration)
                .Commit(decision, new ClientOrigin(5, "client", "host"), request, reply));
        _bench.EndTransaction(7, 0, commits);

        Assert.Equal(offset, _bench.Fetch("g", "t", 0).CommittedOffset);
        AssertOldOffsetsReturn();
    }

    [Fact]
    public void Deleting_the_new_topic_keeps_the_old_offsets_hidden()
    {
        _bench.Commit("g", "t", (0, 3), (1, 4));
        _bench.Advance(CheckMs);
        _bench.ChangeTopics(topics => topics.Without("t"));

        Assert.Empty(_bench.FetchAll("g"));
        _bench.Advance(2 * CheckMs);
        AssertOldOffsetsReturn();
    }

    [Fact]
    public void Deleting_the_new_offsets_keeps_the_old_ones()
    {
        _bench.Commit("g", "t", (0, 3));
        _bench.Delete("g", "t", 0, 1);

        Assert.Empty(_bench.FetchAll("g"));
        Assert.Null(_bench.Shard.Offsets.OffsetOf(new OffsetKey("g", "t", 0), New));
        AssertOldOffsetsReturn();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void An_offset_without_an_id_is_kept_if_the_name_was_taken_before_the_load(short version)
    {
        long expiry = version == 1 ? _bench.NowMs + (9 * CheckMs) : CommittedOffset.NeverExpires;
        OffsetCommitValue withoutId = new() { Offset = 50, CommitTimestamp = _bench.NowMs, ExpireTimestamp = expiry };
        _bench.ReplayFromLog(OffsetBench.Record("g", "t", 1, withoutId, version));
        _bench.Restart();
        _bench.Advance(CheckMs);
        _bench.Commit("g", "t", (1, 3));

        AssertOldOffsetsReturn();
    }

    [Fact]
    public void A_second_rollback_keeps_the_old_offsets()
    {
        _bench.Commit("g", "t", (0, 3));
        _bench.ChangeTopics(topics => topics.Holding("t").With("t", 2, FakeTopicCatalog.IdOf("third")));
        _bench.Commit("g", "t", (0, 5));

        AssertOldOffsetsReturn();
    }

    [Fact]
    public void Nothing_is_kept_once_the_operator_has_confirmed_the_deletion()
    {
        _bench.Commit("g", "t", (0, 3), (1, 4));
        _bench.ChangeTopicsUnnoticed(topics => topics.Released());

        _bench.Commit("g", "t", (0, 5));
        Assert.Null(Stored().Displaced);
        _bench.ChangeTopics(topics => topics.Without("t"));
        Assert.Equal(0, _bench.Shard.Offsets.Count);
    }

    private CommittedOffset Stored()
    {
        Assert.True(_bench.Shard.Offsets.TryGet(new OffsetKey("g", "t", 0), out var stored));
        return stored;
    }

    private void AssertOldOffsetsReturn()
    {
        (string, int, long)[] expected = [("t", 0, 40), ("t", 1, 50)];
        _bench.ChangeTopicsUnnoticed(topics => topics.Released().With("t", 2, Old));
        _bench.Restart();
        Assert.Equal(expected, _bench.FetchAll("g"));

        // Other software reads only a record's own offset.
        _bench.Advance(1);
        Assert.Equal((40, Old), (Stored().Offset, Stored().TopicId));

        _bench.Advance(2 * CheckMs);
        _bench.Restart();
        Assert.Equal(expected, _bench.FetchAll("g"));
    }
}
