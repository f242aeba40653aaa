using Barnabas.Protocol.Errors;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Tests.Consensus;

/// <summary>A follower with ten committed records of epoch 1 meets the leader of epoch 3.</summary>
public sealed class HistoryProbeTests
{
    private static readonly LeaderAndEpoch Leader = new(1, 3);
    private static readonly FetchResponse Fetched = new(ErrorCode.None, Leader, 50);

    private readonly Following _following = new(
        Leader, new LogOutline(default, 10, [(1, 0)], null) { EarlierCommit = 10 }, new VoterHistory(VoterSet.Of([1])), []);

    private OffsetAndEpoch Position => Assert.IsType<FetchRequest>(_following.NextFetch(new ReplicaKey(2, Guid.Empty), 0)).LogEnd;

    [Fact]
    public void A_batch_that_is_damaged_on_the_leader_is_not_asked_for_again()
    {
        Assert.Equal(new OffsetAndEpoch(9, 1), Position);

        _following.OnRefused(ErrorCode.CorruptMessage);

        Assert.Equal(new OffsetAndEpoch(8, 1), Position);
    }

    [Theory]
    [InlineData(ErrorCode.SnapshotNotFound)]
    [InlineData(ErrorCode.CorruptMessage)]
    public void A_leader_that_cannot_serve_its_snapshot_does_not_count_as_alive(ErrorCode error)
    {
        FetchResponse offer = Fetched with { Snapshot = new OffsetAndEpoch(10, 1) };
        _following.OnFetched(offer);
        Assert.True(_following.HasFetched);

        _following.OnRefused(error);
        _following.OnFetched(offer);

        Assert.False(_following.HasFetched);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(11)]
    [InlineData(4_321)]
    [InlineData(9_999)]
    public void The_last_common_record_is_found_without_a_request_for_each_replaced_record(long replacedFrom)
    {
        const int MaxRequests = 120;
        var probe = new HistoryProbe(Leader, new LogOutline(default, 10_000, [(1, 0)], null) { EarlierCommit = 10 });
        for (int requests = 0; requests < MaxRequests; requests++)
        {
            long offset = Assert.IsType<FetchRequest>(probe.NextFetch()).LogEnd.Offset;
            bool isCommon = offset < replacedFrom;
            var batch = new ReplicatedBatch(offset, Count: 1, Epoch: isCommon ? 1 : 2, Bytes: default);
            if (probe.OnFetched(Fetched with { Batches = [batch], Match = isCommon ? HistoryMatch.Same : HistoryMatch.Unknown }))
            {
                Assert.Equal(replacedFrom - 1, offset);
                return;
            }
        }

        Assert.Fail($"The leader has not passed after {MaxRequests} requests.");
    }

    [Fact]
    public void A_broken_connection_starts_another_probe_but_a_damaged_log_does_not()
    {
        _following.OnFetched(Fetched with { Match = HistoryMatch.Same });

        _following.OnRefused(ErrorCode.UnknownServerError);
        Assert.False(_following.IsProbing);

        _following.OnFailure(0);
        Assert.True(_following.IsProbing);
    }

    [Fact]
    public void After_an_inconclusive_snapshot_the_last_record_is_asked_for_once_in_that_snapshots_epoch()
    {
        OfferSnapshot();
        Assert.Equal(new OffsetAndEpoch(9, 2), Position);

        OfferSnapshot();
        Assert.False(_following.IsProbing);

        void OfferSnapshot()
        {
            _following.OnFetched(Fetched with { Snapshot = new OffsetAndEpoch(40, 2) });
            _following.OnFetched(new FetchSnapshotResponse(ErrorCode.None, Leader, 1, 0, new byte[1]) { Match = HistoryMatch.Inconclusive });
        }
    }
}
