using Barnabas.Coordination.ShareState;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Tests.ShareState;

/// <summary>The cases that <see cref="ApacheTranscriptTests"/> does not have.</summary>
public sealed class ShareStateShardTests
{
    private static readonly SharePartitionKey Jobs = ShareStateBench.KeyOf();

    private readonly ShareStateBench _bench = new();

    [Theory]
    [InlineData("gone", 0, ErrorCode.UnknownTopicOrPartition)]
    [InlineData("jobs", 100, ErrorCode.UnknownTopicOrPartition)]
    [InlineData("jobs", -1, ErrorCode.InvalidRequest)]
    public void A_partition_that_does_not_exist_gets_no_state(string topic, int partition, ErrorCode error)
    {
        var key = ShareStateBench.KeyOf(topic, partition);
        Assert.Equal([error, error, error], [_bench.Initialize(key), _bench.Summarize(key).Error, _bench.Do(new ShareStateOperation.Delete(key)).Error]);
        Assert.Empty(_bench.Log);
    }

    [Fact]
    public void A_late_duplicate_of_the_first_initialization_keeps_the_leaders_start_offset()
    {
        _bench.Initialize(Jobs, startOffset: -1);
        _bench.Write(Jobs, 40);
        Assert.Equal(ErrorCode.None, _bench.Initialize(Jobs, startOffset: -1));
        Assert.Equal(40, _bench.Read(Jobs).StartOffset);
    }

    [Fact]
    public void Initializing_again_rewinds_and_fences_the_old_state_and_earlier_leaders()
    {
        _bench.Initialize(Jobs);
        _bench.Read(Jobs, leaderEpoch: 5);
        _bench.Write(Jobs, 40, leaderEpoch: 5);

        _bench.Initialize(Jobs, stateEpoch: 2, startOffset: 10);

        Assert.Equal(ErrorCode.FencedStateEpoch, _bench.Write(Jobs, 41, leaderEpoch: 5));
        Assert.Equal(ErrorCode.FencedLeaderEpoch, _bench.Read(Jobs, leaderEpoch: 4).Error);
        Assert.Equal((2, 10, 0), _bench.Read(Jobs, leaderEpoch: 5) is var read ? (read.StateEpoch, read.StartOffset, read.Batches.Count) : default);

        // The read is recorded, so the fence outlives the pruning of the older records.
        Assert.Equal(5, _bench.Summarize(Jobs).LeaderEpoch);
    }

    [Fact]
    public void A_read_waits_for_the_commit_of_what_it_returns()
    {
        _bench.Initialize(Jobs);
        _bench.HoldsCommits = true;
        var read = _bench.Send<ShareStateResult>(static (shard, decision, reply) => shard.Run(decision, new ShareStateOperation.Read(Jobs, 1), reply));
        Assert.False(read.IsAnswered);
        _bench.Commit();
        Assert.Equal(ErrorCode.None, read.Response().Error);
    }

    [Fact]
    public void A_write_that_cannot_be_appended_changes_nothing()
    {
        _bench.Initialize(Jobs);
        _bench.FailNextAppend(ErrorCode.CoordinatorNotAvailable);
        var write = _bench.Send<ShareStateResult>(
            static (shard, decision, reply) => shard.Run(decision, new ShareStateOperation.Write(Jobs, new(1, 0, 9, 0, [])), reply));
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, write.Error());
        Assert.Equal(0, _bench.Read(Jobs).StartOffset);
    }

    [Theory]
    [InlineData("a:b:ASNFZ4mrze8P7cuph2VDIQ:7", true)]
    [InlineData(" :ASNFZ4mrze8P7cuph2VDIQ:7", false)]
    [InlineData("ASNFZ4mrze8P7cuph2VDIQ:7", false)]
    [InlineData("a:topic:7", false)]
    [InlineData("a:ASNFZ4mrze8P7cuph2VDIQ:x", false)]
    [InlineData(":", false)]
    [InlineData("", false)]
    public void A_key_is_parsed_from_its_end(string text, bool isValid)
    {
        Assert.Equal(isValid, SharePartitionKey.TryParse(text, out var key));
        Assert.Equal(isValid ? new("a:b", new("01234567-89ab-cdef-0fed-cba987654321"), 7) : default, key);
        Assert.Equal(isValid, key.ToString() == text);
    }
}
