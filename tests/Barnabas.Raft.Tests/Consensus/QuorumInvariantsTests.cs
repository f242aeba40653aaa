using Barnabas.Protocol.Errors;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Tests.Consensus;

/// <summary>Each test makes one mistake in node 1 of three voters, which has ten records and has voted for node 3 in epoch 4.</summary>
public sealed class QuorumInvariantsTests
{
    private static readonly QuorumTimes Times = new();

    private readonly QuorumMachine _machine = new(
        new QuorumNode(new Voter(Key(1))),
        Times,
        new Random(1),
        new LogOutline(default, 10, [(1, 0), (3, 5)], null),
        new VoterHistory(VoterSet.Of([1, 2, 3])));

    public QuorumInvariantsTests()
    {
        _machine.Start(0, new QuorumState(-1, 4, 3, Guid.Empty, [1, 2, 3]));
        _machine.Log.TryCommit(2);
        _machine.TakeEffects();
    }

    [Fact]
    public void A_role_with_the_state_of_another() =>
        AssertSettingBreaks("the state of another role", "_state.Role", QuorumRole.Follower);

    [Fact]
    public void A_node_that_takes_itself_for_the_leader() =>
        AssertSettingBreaks("but its leader is 1", "_state.Leader", new LeaderAndEpoch(1, 4));

    [Fact]
    public void An_epoch_that_falls() =>
        AssertSettingBreaks("went back from epoch 4 to 3", "_state.Leader", new LeaderAndEpoch(-1, 3));

    [Fact]
    public void A_second_vote() => AssertSettingBreaks("changed its vote", "_state.Voted", Key(2));

    [Fact]
    public void A_second_leader()
    {
        _machine.OnRequest(1, 0, new BeginEpochRequest(4, 3, Key(1)));
        _machine.OnResponse(2, 3, _machine.TakeEffects().OfType<SendRequest>().Single().RequestId, new FetchResponse(default, _machine.Leader, 2));
        _machine.TakeEffects();

        AssertSettingBreaks("changed the leader of epoch 4", "_state.Leader", new LeaderAndEpoch(2, 4));
    }

    [Fact]
    public void A_high_watermark_that_falls() => AssertSettingBreaks("fell from 2 to 1", "Log.HighWatermark", 1L);

    [Fact]
    public void A_truncation_of_committed_records()
    {
        _machine.Log.Truncate(1);

        AssertBroken("beyond its log's end");
    }

    [Fact]
    public void Records_of_a_later_epoch()
    {
        _machine.Log.Append(epoch: 5, count: 1);

        AssertBroken("has records of epoch 5");
    }

    [Fact]
    public void A_leader_that_truncates()
    {
        Lead();
        _machine.Log.Truncate(10);

        AssertBroken("truncated its log from 11 to 10");
    }

    [Fact]
    public void A_leader_that_commits_only_earlier_epochs()
    {
        Lead();
        _machine.Log.TryCommit(10);

        AssertBroken("without a record of its own epoch");
    }

    [Fact]
    public void A_candidate_that_requests_votes_before_it_saves_its_epoch()
    {
        _machine.Tick(2 * Times.ElectionTimeout);
        GrantVote();
        var effects = PrivateState.Get<List<QuorumEffect>>(_machine, "_effects");
        effects.Reverse();

        AssertBroken("before it has saved that epoch");
    }

    [Fact]
    public void A_vote_that_is_not_saved()
    {
        _machine.OnRequest(1, 0, new VoteRequest(5, Key(2), Key(1), _machine.Log.End, IsPreVote: false));
        var effects = PrivateState.Get<List<QuorumEffect>>(_machine, "_effects");
        effects.RemoveAll(static effect => effect is SaveElection { State.VotedId: 2 });

        AssertBroken("has not saved epoch 5");
    }

    private static ReplicaKey Key(int id) => new(id, Guid.Empty);

    private void Lead()
    {
        _machine.Tick(2 * Times.ElectionTimeout);
        GrantVote();
        GrantVote();
        _machine.TakeEffects();
    }

    private void GrantVote()
    {
        SendRequest vote = _machine.TakeEffects().OfType<SendRequest>().First();
        var granted = new VoteResponse(ErrorCode.None, new LeaderAndEpoch(-1, vote.Request.Epoch), IsGranted: true);
        _machine.OnResponse(2 * Times.ElectionTimeout, vote.NodeId, vote.RequestId, granted);
    }

    private void AssertSettingBreaks(string violation, string path, object value)
    {
        PrivateState.Set(_machine, path, value);
        AssertBroken(violation);
    }

    private void AssertBroken(string violation) => InvariantWatch.AssertBreaks(violation, () => _machine.TakeEffects());
}
