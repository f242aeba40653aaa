using Barnabas.Protocol.Errors;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Tests.Consensus;

/// <summary>One node: a message in, and exactly the right effects out. Node 1 of the voters 1, 2 and 3 is tested.</summary>
public sealed class QuorumMachineTests
{
    private static readonly QuorumTimes Times = new();
    private long _electedAt;

    [Fact]
    public void A_single_voter_leads_at_once()
    {
        QuorumMachine machine = Create(log: new LogOutline(default, 0, [], null), voters: [1]);

        machine.Start(0, null);

        Assert.Equal(
            [typeof(FlushLog), typeof(SaveElection), typeof(ChangeLeader), typeof(FlushLog), typeof(SaveElection), typeof(ChangeLeader), typeof(SaveElection),
                typeof(AppendLeaderChange), typeof(FlushLog), typeof(ChangeLeader), typeof(Commit)],
            machine.TakeEffects().Select(effect => effect.GetType()));
        Assert.Equal(new LeaderAndEpoch(1, 1), machine.Leader);
        Assert.Equal(1, machine.Log.HighWatermark);
    }

    [Fact]
    public void A_vote_is_on_disk_before_it_is_given()
    {
        QuorumMachine machine = Started();

        machine.OnRequest(1, "vote", new VoteRequest(5, Key(2), Key(1), machine.Log.End, IsPreVote: false));

        Assert.Collection(
            machine.TakeEffects(),
            effect => Assert.Equal(-1, Assert.IsType<SaveElection>(effect).State.VotedId),
            effect => Assert.Equal(new LeaderAndEpoch(-1, 5), Assert.IsType<ChangeLeader>(effect).Leader),
            effect => Assert.Equal(2, Assert.IsType<SaveElection>(effect).State.VotedId),
            effect => Assert.Equal(new Answer("vote", new VoteResponse(ErrorCode.None, new LeaderAndEpoch(-1, 5), true)), effect));
    }

    [Theory]
    [InlineData(4, 2, 10, 3, ErrorCode.None, false)] // It has voted for another.
    [InlineData(4, 3, 10, 3, ErrorCode.None, true)] // It repeats its vote.
    [InlineData(5, 2, 10, 3, ErrorCode.None, true)]
    [InlineData(5, 2, 9, 3, ErrorCode.None, false)] // The candidate lacks a record.
    [InlineData(5, 2, 1, 4, ErrorCode.None, true)] // A later epoch counts more than a longer log.
    [InlineData(3, 2, 10, 2, ErrorCode.FencedLeaderEpoch, false)]
    [InlineData(5, 2, 10, 5, ErrorCode.InvalidRequest, false)]
    public void Vote(int epoch, int candidate, long endOffset, int lastEpoch, ErrorCode error, bool isGranted)
    {
        QuorumMachine machine = Create(TenRecords());
        machine.Start(0, new QuorumState(-1, 4, 3, Guid.Empty, [1, 2, 3]));
        machine.TakeEffects();

        machine.OnRequest(1, 0, new VoteRequest(epoch, Key(candidate), Key(1), new OffsetAndEpoch(endOffset, lastEpoch), IsPreVote: false));

        VoteResponse response = Assert.IsType<VoteResponse>(Answers(machine).Single());
        Assert.Equal((error, isGranted), (response.Error, response.IsGranted));
    }

    [Fact]
    public void A_vote_for_another_node_is_refused()
    {
        QuorumMachine machine = Started();

        machine.OnRequest(1, 0, new VoteRequest(5, Key(2), Key(3), machine.Log.End, IsPreVote: false));

        Assert.Equal(ErrorCode.InvalidVoterKey, Answers(machine).Single().Error);
    }

    [Fact]
    public void A_follower_that_hears_from_its_leader_does_not_help_to_replace_it()
    {
        QuorumMachine machine = Following();
        long fetch = Requests(machine).Single().RequestId;
        Assert.True(GrantsPreVote(machine));

        machine.OnResponse(2, 2, fetch, new FetchResponse(ErrorCode.None, machine.Leader, 10));

        Assert.False(GrantsPreVote(machine));
    }

    [Fact]
    public void A_pre_vote_writes_nothing()
    {
        QuorumMachine machine = Started();

        machine.OnRequest(1, 0, new VoteRequest(machine.Leader.Epoch, Key(2), Key(1), machine.Log.End, IsPreVote: true));

        Assert.True(Assert.IsType<VoteResponse>(Assert.IsType<Answer>(Assert.Single(machine.TakeEffects())).Response).IsGranted);
    }

    [Fact]
    public void A_follower_syncs_what_it_fetched_before_it_fetches_on()
    {
        QuorumMachine machine = Following();
        var batch = new ReplicatedBatch(10, 2, 4, default);

        machine.OnResponse(2, 2, Requests(machine).Single().RequestId, new FetchResponse(ErrorCode.None, machine.Leader, 11) { Batches = [batch] });

        Assert.Collection(
            machine.TakeEffects(),
            effect => Assert.Equal([batch], Assert.IsType<AppendFetched>(effect).Batches),
            effect => Assert.IsType<FlushLog>(effect),
            effect => Assert.Equal(new Commit(11), effect),
            effect => Assert.IsType<SaveMembership>(effect),
            effect => Assert.Equal(new FetchRequest(4, Key(1), new OffsetAndEpoch(12, 4), 11, Times.FetchMaxWait), Assert.IsType<SendRequest>(effect).Request));
    }

    [Fact]
    public void A_follower_whose_snapshot_has_everything_learns_once_that_it_has_caught_up()
    {
        var snapshot = new OffsetAndEpoch(10, 4);
        QuorumMachine machine = Create(new LogOutline(snapshot, 10, [], snapshot));
        machine.Start(0, new QuorumState(2, 4, -1, Guid.Empty, [1, 2, 3]));
        var nothingNew = new FetchResponse(ErrorCode.None, machine.Leader, 10);
        machine.OnResponse(1, 2, Requests(machine).Single().RequestId, nothingNew with { Snapshot = snapshot });
        var header = new FetchSnapshotResponse(ErrorCode.None, machine.Leader, 1000, 0, new byte[100]) { Match = HistoryMatch.Same };
        machine.OnResponse(1, 2, Requests(machine).Single().RequestId, header);

        machine.OnResponse(2, 2, Requests(machine).Single().RequestId, nothingNew);
        IReadOnlyList<QuorumEffect> effects = machine.TakeEffects();
        machine.OnResponse(3, 2, effects.OfType<SendRequest>().Single().RequestId, nothingNew);

        Assert.Contains(new Commit(10), effects);
        Assert.Empty(machine.TakeEffects().OfType<Commit>());
    }

    [Fact]
    public void A_follower_drops_records_that_the_leader_does_not_have()
    {
        QuorumMachine machine = Following();

        machine.OnResponse(
            2, 2, Requests(machine).Single().RequestId, new FetchResponse(ErrorCode.None, machine.Leader, 3) { DivergingEnd = new OffsetAndEpoch(7, 3) });

        Assert.Equal(new TruncateLog(7), machine.TakeEffects()[0]);
        Assert.Equal(new OffsetAndEpoch(7, 3), machine.Log.End);
    }

    [Theory]
    [InlineData(5, true)]
    [InlineData(10_000_005, false)]
    public void An_empty_voter_does_not_stand_after_a_recovery(int epoch, bool stands)
    {
        var voters = VoterSet.Of([1, 2, 3]);
        var machine = new QuorumMachine(
            new QuorumNode(voters.Voters[0]), Times, new Random(1), new LogOutline(default, 0, [], null), new VoterHistory(voters));
        machine.Start(0, new QuorumState(-1, epoch, -1, Guid.Empty, voters.Ids));

        machine.Tick(2 * Times.ElectionTimeout);

        Assert.Equal(stands, machine.Role == QuorumRole.Prospective);
    }

    [Fact]
    public void Committed_records_are_never_dropped()
    {
        QuorumMachine machine = Following();
        machine.OnResponse(2, 2, Requests(machine).Single().RequestId, new FetchResponse(ErrorCode.None, machine.Leader, 8));

        var diverging = new FetchResponse(ErrorCode.None, machine.Leader, 8) { DivergingEnd = new OffsetAndEpoch(7, 3) };

        Assert.Throws<ConflictingLogException>(() =>
        {
            for (int response = 0; response < 3; response++)
            {
                machine.OnResponse(3, 2, Requests(machine).Single().RequestId, diverging);
            }
        });
        Assert.Equal(10, machine.Log.EndOffset);
    }

    /// <summary>Voters that were restored from older copies can elect a second leader in an epoch.</summary>
    [Theory]
    [InlineData(false, 3)]
    [InlineData(true, 2)]
    public void A_second_leader_of_an_epoch_replaces_only_one_that_does_not_respond(bool hasResponded, int leaderId)
    {
        QuorumMachine machine = Following();
        if (hasResponded)
        {
            machine.OnResponse(2, 2, Requests(machine).Single().RequestId, new FetchResponse(ErrorCode.None, machine.Leader, 8));
        }

        machine.OnRequest(3, 0, new BeginEpochRequest(4, 3, Key(1)));

        Assert.Equal(new LeaderAndEpoch(leaderId, 4), machine.Leader);
    }

    [Fact]
    public void A_leader_without_a_majority_resigns()
    {
        QuorumMachine machine = Leading();

        machine.Tick(Times.CheckQuorumTimeout - 1 + _electedAt);
        Assert.Equal(QuorumRole.Leader, machine.Role);
        machine.Tick(Times.CheckQuorumTimeout + _electedAt);

        Assert.Equal(QuorumRole.Resigned, machine.Role);
        Assert.Equal([2, 3], Requests(machine).Where(send => send.Request is EndEpochRequest).Select(send => send.NodeId));
    }

    [Fact]
    public void A_leader_never_leads_the_same_epoch_again()
    {
        QuorumMachine machine = Create(TenRecords());

        machine.Start(0, new QuorumState(1, 4, 1, Guid.Empty, [1, 2, 3]));

        Assert.Equal(QuorumRole.Resigned, machine.Role);
        machine.Tick(2 * Times.ElectionTimeout);
        Assert.Equal(new LeaderAndEpoch(-1, 5), machine.Leader);
    }

    [Fact]
    public void Records_of_earlier_epochs_are_committed_with_one_of_this_epoch()
    {
        QuorumMachine machine = Leading();

        machine.OnRequest(_electedAt, "fetch", new FetchRequest(4, Key(2), new OffsetAndEpoch(10, 3), 0, 500));
        Assert.Equal(0, machine.Log.HighWatermark);
        Assert.Equal(10, Assert.IsType<AnswerWithBatches>(machine.TakeEffects().Last()).Offset);
        machine.OnRequest(_electedAt, "fetch", new FetchRequest(4, Key(2), new OffsetAndEpoch(11, 4), 0, 500));

        Assert.Equal(11, machine.Log.HighWatermark);
    }

    [Fact]
    public void A_new_leader_does_not_take_back_what_followers_know_to_be_committed()
    {
        QuorumMachine machine = Leading();

        machine.OnRequest(_electedAt, "fetch", new FetchRequest(4, Key(2), new OffsetAndEpoch(10, 3), 10, 500));
        Assert.Equal(-1, Assert.Single(machine.TakeEffects().OfType<AnswerWithBatches>()).Response.HighWatermark);
        machine.OnRequest(_electedAt, "fetch", new FetchRequest(4, Key(2), new OffsetAndEpoch(11, 4), 10, 500));

        Assert.Equal(11, Assert.Single(machine.TakeEffects().OfType<AnswerWithBatches>()).Response.HighWatermark);
    }

    [Fact]
    public void A_voter_without_pre_votes_is_asked_for_its_vote_at_once()
    {
        QuorumMachine machine = Started();
        machine.Tick(2 * Times.ElectionTimeout);
        SendRequest preVote = Requests(machine).First();

        machine.OnResponse(2 * Times.ElectionTimeout, preVote.NodeId, preVote.RequestId, QuorumResponse.Failed(ErrorCode.UnsupportedVersion));

        Assert.Equal(QuorumRole.Candidate, machine.Role);
        Assert.All(Requests(machine), request => Assert.False(Assert.IsType<VoteRequest>(request.Request).IsPreVote));
    }

    [Fact]
    public void A_follower_whose_requests_keep_failing_does_not_wait_for_the_fetch_timeout()
    {
        QuorumMachine machine = Following();
        long now = 1;
        while (machine.Role == QuorumRole.Follower)
        {
            machine.OnFailure(now, 2, Requests(machine).Single().RequestId);
            machine.Tick(now += Times.RetryBackoff);
        }

        Assert.Equal(QuorumRole.Prospective, machine.Role);
        Assert.InRange(now, 100, 250);
    }

    [Fact]
    public void A_follower_stays_with_a_leader_that_answers_between_failures()
    {
        QuorumMachine machine = Following();
        for (long now = 1; now < 3000; now += 1000)
        {
            machine.OnFailure(now, 2, Requests(machine).Single().RequestId);
            machine.Tick(now + Times.RetryBackoff);
            machine.OnResponse(now + 500, 2, Requests(machine).Single().RequestId, new FetchResponse(ErrorCode.None, machine.Leader, 0));
            Assert.Equal(QuorumRole.Follower, machine.Role);
        }
    }

    [Theory]
    [InlineData(9, true)]
    [InlineData(10, true)]
    [InlineData(11, false)]
    public void Of_two_nodes_that_want_to_lead_only_one_goes_on(long endOfRival, bool goesFirst)
    {
        QuorumMachine machine = Following();
        machine.TakeEffects();
        long now = 1 + Times.FetchTimeout;
        machine.Tick(now);
        machine.OnResponse(now, 3, Requests(machine).Single(sent => sent.NodeId == 3).RequestId, new VoteResponse(ErrorCode.None, machine.Leader, false));

        machine.OnRequest(now, 0, new VoteRequest(4, Key(3), Key(1), new OffsetAndEpoch(endOfRival, 3), IsPreVote: true));

        IReadOnlyList<QuorumEffect> effects = machine.TakeEffects();
        Assert.Equal(!goesFirst, Assert.IsType<VoteResponse>(effects.OfType<Answer>().Single().Response).IsGranted);
        Assert.Equal(goesFirst, effects.OfType<SendRequest>().Any(sent => sent is { NodeId: 3, Request: VoteRequest }));
    }

    [Fact]
    public void The_only_voter_keeps_leading_without_any_fetch()
    {
        QuorumMachine machine = Create(TenRecords(), 1);
        machine.Start(0, null);

        machine.Tick(10 * Times.CheckQuorumTimeout);

        Assert.Equal((QuorumRole.Leader, new LeaderAndEpoch(1, 4)), (machine.Role, machine.Leader));
    }

    [Fact]
    public void A_follower_that_fetches_a_snapshot_counts_for_the_majority()
    {
        QuorumMachine machine = Leading();

        machine.OnRequest(_electedAt + Times.CheckQuorumTimeout - 1, 0, new FetchSnapshotRequest(4, Key(2), new OffsetAndEpoch(5, 1), 0));
        machine.Tick(_electedAt + Times.CheckQuorumTimeout);

        Assert.Equal(QuorumRole.Leader, machine.Role);
    }

    [Fact]
    public void A_leader_that_resigns_fails_the_waiting_fetches()
    {
        QuorumMachine machine = Leading();
        machine.OnRequest(_electedAt, "fetch", new FetchRequest(4, Key(2), machine.Log.End, 11, 500));
        Assert.Empty(Answers(machine));

        machine.Resign(_electedAt);

        Assert.Equal(ErrorCode.NotLeaderOrFollower, Assert.Single(Answers(machine)).Error);
    }

    [Fact]
    public void A_follower_that_lost_its_log_fetches_from_the_start()
    {
        QuorumMachine machine = Leading();
        machine.OnRequest(_electedAt, "fetch", new FetchRequest(4, Key(2), machine.Log.End, 0, 0));
        machine.TakeEffects();

        machine.OnRequest(_electedAt, "fetch", new FetchRequest(4, Key(2), default, 0, 0));

        AnswerWithBatches answer = Assert.Single(machine.TakeEffects().OfType<AnswerWithBatches>());
        Assert.Equal((0L, 11L), (answer.Offset, answer.Response.HighWatermark));
    }

    [Fact]
    public void An_empty_follower_gets_the_snapshot_although_the_log_is_complete()
    {
        QuorumMachine machine = Leading();
        machine.Log.AddSnapshot(new OffsetAndEpoch(5, 1), default);

        machine.OnRequest(_electedAt, "fetch", new FetchRequest(4, Key(2), default, 0, 0));

        Assert.Equal(new OffsetAndEpoch(5, 1), Assert.IsType<FetchResponse>(Assert.Single(Answers(machine))).Snapshot);
    }

    [Fact]
    public void An_observer_whose_fetch_timed_out_returns_to_the_same_leader()
    {
        QuorumMachine machine = Create(TenRecords(), 2, 3);
        machine.Start(0, new QuorumState(2, 4, -1, Guid.Empty, [2, 3]));
        machine.TakeEffects();
        machine.Tick(Times.FetchTimeout);
        Assert.Equal(QuorumRole.Unattached, machine.Role);
        SendRequest search = Assert.Single(Requests(machine));

        machine.OnResponse(Times.FetchTimeout, search.NodeId, search.RequestId, new FetchResponse(ErrorCode.NotLeaderOrFollower, new LeaderAndEpoch(2, 4), -1));

        Assert.Equal((QuorumRole.Follower, 2), (machine.Role, Assert.Single(Requests(machine)).NodeId));
    }

    [Fact]
    public void An_observer_that_has_voted_does_not_run_for_election()
    {
        QuorumMachine machine = Create(TenRecords(), 2, 3);
        machine.Start(0, null);
        machine.OnRequest(1, 0, new VoteRequest(5, Key(2), Key(1), machine.Log.End, IsPreVote: false));
        Assert.True(Assert.IsType<VoteResponse>(Assert.Single(Answers(machine))).IsGranted);

        machine.Tick(10 * Times.ElectionTimeout);

        Assert.Equal((QuorumRole.Unattached, 5), (machine.Role, machine.Leader.Epoch));
    }

    private static QuorumMachine Create(LogOutline log, params int[] voters) => new(
        new QuorumNode(new Voter(Key(1))), Times, new Random(1), log, new VoterHistory(VoterSet.Of(voters.Length == 0 ? [1, 2, 3] : voters)));

    private static ReplicaKey Key(int id) => new(id, Guid.Empty);

    private static LogOutline TenRecords() => new(default, 10, [(1, 0), (3, 5)], null);

    private static QuorumMachine Started()
    {
        QuorumMachine machine = Create(TenRecords());
        machine.Start(0, null);
        machine.TakeEffects();
        return machine;
    }

    /// <summary>Follows node 2 in epoch 4; its first fetch is among the effects.</summary>
    private static QuorumMachine Following()
    {
        QuorumMachine machine = Started();
        machine.OnRequest(1, 0, new BeginEpochRequest(4, 2, Key(1)));
        return machine;
    }

    /// <summary>Leads epoch 4, elected by node 2.</summary>
    private QuorumMachine Leading()
    {
        QuorumMachine machine = Started();
        _electedAt = 2 * Times.ElectionTimeout;
        machine.Tick(_electedAt);
        for (int round = 0; round < 2; round++)
        {
            SendRequest vote = Requests(machine).First();
            machine.OnResponse(_electedAt, vote.NodeId, vote.RequestId, new VoteResponse(ErrorCode.None, new LeaderAndEpoch(-1, vote.Request.Epoch), true));
        }

        Assert.Equal(new LeaderAndEpoch(1, 4), machine.Leader);
        machine.TakeEffects();
        return machine;
    }

    private static bool GrantsPreVote(QuorumMachine machine)
    {
        machine.OnRequest(2, 0, new VoteRequest(4, Key(3), Key(1), machine.Log.End, IsPreVote: true));
        return Assert.IsType<VoteResponse>(Answers(machine).Single()).IsGranted;
    }

    private static IEnumerable<QuorumResponse> Answers(QuorumMachine machine) => machine.TakeEffects().OfType<Answer>().Select(answer => answer.Response);

    private static IReadOnlyList<SendRequest> Requests(QuorumMachine machine) => [.. machine.TakeEffects().OfType<SendRequest>()];
}
