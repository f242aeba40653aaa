using Barnabas.Coordination.Groups.Offsets;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;

namespace Barnabas.Coordination.Tests.Groups.Offsets;

/// <summary>What the coordinator does with partitions that the broker has found empty, at offset 7.</summary>
public sealed class RecordedStartsTests
{
    private const string Group = "billing";
    private const string Topic = "orders";

    private readonly OffsetBench _bench = new();
    private readonly FakeGroup _group;

    public RecordedStartsTests()
    {
        _bench.ChangeTopics(static topics => topics.With(Topic, 10_000).With("other", 1));
        _group = _bench.AddGroup(Group);
        _group.Subscribed.Add(Topic);
    }

    [Fact]
    public void A_start_replaces_neither_a_commit_nor_the_offset_of_an_open_transaction()
    {
        _bench.Commit(Group, Topic, (0, 5));
        _bench.CommitInTransaction(producerId: 1, Group, Topic, partition: 1, offset: 6);

        Record(Topic, 3);

        Assert.Equal([(Topic, 0, 5), (Topic, 2, 7)], _bench.FetchAll(Group));
        _bench.CheckReplay(OffsetBench.Describe);
    }

    [Fact]
    public void A_late_first_commit_replaces_a_start_but_no_commit()
    {
        Record(Topic, 3);
        _bench.Commit(Group, Topic, (0, 20));
        _bench.CommitInTransaction(producerId: 1, Group, Topic, partition: 1, offset: 21);
        var first = OffsetBench.CommitOf(Group, Topic, (0, 8), (1, 8), (2, 8), (3, 8));
        first.UnknownTaggedFields = [new RawTaggedField(ExtensionTags.RecordedStart, ReadOnlyMemory<byte>.Empty)];

        var response = _bench.Commit(first);

        Assert.All(response.Topics[0].Partitions, static partition => Assert.Equal(ErrorCode.None, partition.ErrorCode));
        Assert.Equal([(Topic, 0, 20), (Topic, 1, 7), (Topic, 2, 8), (Topic, 3, 8)], _bench.FetchAll(Group));
    }

    [Fact]
    public void The_invented_group_of_a_console_consumer_gets_no_starts()
    {
        _bench.AddGroup("console-consumer-4711").Subscribed.Add(Topic);

        Assert.Empty(_bench.Shard.Offsets.Starts.TopicsOf("console-consumer-4711"));
    }

    [Fact]
    public void Only_a_topic_that_members_subscribe_to_gets_starts()
    {
        Record("other", 1);
        Record(Topic, 1, topicId: Guid.AllBitsSet);
        _group.HasMembers = false;
        Record(Topic, 1);

        Assert.Empty(_bench.FetchAll(Group));
    }

    [Fact]
    public void Many_starts_are_recorded_and_withdrawn_in_a_few_batches()
    {
        Assert.InRange(Record(Topic, 10_000), 2, 5);
        _bench.Restart();
        Assert.Equal(10_000, _bench.Shard.Offsets.Count);

        Assert.False(TryWithdraw());
        Assert.True(TryWithdraw());
        Assert.Equal(0, _bench.Shard.Offsets.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void One_commit_keeps_all_starts(bool isTransactional)
    {
        Record(Topic, 2);
        if (isTransactional)
        {
            _bench.CommitInTransaction(producerId: 1, Group, Topic, partition: 1, offset: 7);
        }
        else
        {
            _bench.Commit(Group, Topic, (1, 7));
        }

        Assert.True(TryWithdraw());

        Assert.Equal([(Topic, 0, 7), (Topic, 1, 7)], _bench.FetchAll(Group));
    }

    /// <summary>Returns the number of batches.</summary>
    private int Record(string topic, int partitions, Guid? topicId = null)
    {
        int batches = 0;
        for (int done = 0; done < partitions; batches++)
        {
            _bench.Ask<object>((shard, decision, reply) =>
            {
                Guid id = topicId ?? decision.Topics.Find(topic)!.Id;
                PartitionStart[] starts = [.. Enumerable.Range(done, partitions - done).Select(index => new PartitionStart(topic, id, index, 7))];
                done += shard.Offsets.Starts.Record(decision, Group, starts);
                decision.Reply(reply, this);
            });
        }

        return batches;
    }

    private bool TryWithdraw() =>
        (bool)_bench.Ask<object>(static (shard, decision, reply) => decision.Reply(reply, shard.Offsets.Starts.TryWithdraw(decision, Group)));
}
