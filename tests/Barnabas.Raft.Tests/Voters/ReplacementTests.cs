using Barnabas.Protocol.Errors;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Tests.Voters;

/// <summary>Controller 1 of a dynamic quorum, as a replacement or as the node that was replaced.</summary>
public sealed class ReplacementTests
{
    private const int RecoveredEpoch = 10_000_001;

    private static readonly QuorumTimes Times = new();
    private static readonly QuorumNode Node = new(new Voter(new ReplicaKey(1, Guid.NewGuid())));

    [Theory]
    [InlineData(0, false, true)]
    [InlineData(5, true, true)]
    [InlineData(5, false, false)]
    public void Only_a_new_disk_takes_the_vote_from_another_directory(int records, bool isReplacement, bool takesVote)
    {
        Replacement stage = isReplacement ? Replacement.Copying : Replacement.None;
        QuorumMachine machine = Create(Node with { IsConfiguredVoter = true, Replacement = stage }, records);
        var leader = new LeaderAndEpoch(2, RecoveredEpoch);
        machine.Start(0, new QuorumState(leader.LeaderId, leader.Epoch, -1, Guid.Empty, [2, 3]));
        VoterSet voters = VoterSet.Of([2, 3]).With(new Voter(new ReplicaKey(1, Guid.NewGuid())));

        Fetch(Times.FetchTimeout / 2);
        Fetch(Times.FetchTimeout);

        QuorumRequest next = machine.TakeEffects().OfType<SendRequest>().Single().Request;
        Assert.IsType(takesVote ? typeof(RemoveVoterRequest) : typeof(FetchRequest), next);

        void Fetch(long now)
        {
            SendRequest send = machine.TakeEffects().OfType<SendRequest>().Single();
            long end = machine.Log.EndOffset;
            var batch = new ReplicatedBatch(end, 1, leader.Epoch, default) { Voters = new VoterChange(1, voters) };
            machine.OnResponse(now, send.NodeId, send.RequestId, new FetchResponse(ErrorCode.None, leader, end + 1) { Batches = [batch] });
        }
    }

    /// <summary>A node that has lost only its metadata log keeps its directory id.</summary>
    [Theory]
    [InlineData(0, false)]
    [InlineData(5, false)]
    [InlineData(5, true)]
    public void Replacement_with_a_voters_directory_id_votes_only_after_it_has_copied_the_log(int records, bool hasCopied)
    {
        QuorumMachine machine = Create(Node with { Replacement = hasCopied ? Replacement.Joining : Replacement.Copying }, records);
        machine.Voters.Append(0, new VoterChange(1, VoterSet.Of([2, 3]).With(Node.Self)));
        machine.Start(0, new QuorumState(-1, RecoveredEpoch, -1, Guid.Empty, [2, 3]));
        var candidate = new ReplicaKey(2, Guid.NewGuid());
        var logEnd = new OffsetAndEpoch(5, RecoveredEpoch);

        machine.OnRequest(1, 0, new VoteRequest(RecoveredEpoch + 1, candidate, Node.Key, logEnd, IsPreVote: false));

        var response = Assert.IsType<VoteResponse>(machine.TakeEffects().OfType<Answer>().Single().Response);
        Assert.Equal((ErrorCode.None, hasCopied), (response.Error, response.IsGranted));
    }

    [Fact]
    public void Replacement_does_not_lead_alone_because_the_start_of_the_log_names_only_it()
    {
        QuorumMachine machine = Create(Node with { Replacement = Replacement.Copying }, records: 5);
        machine.Voters.Append(0, new VoterChange(1, new VoterSet([Node.Self])));

        machine.Start(0, null);
        machine.Tick(10 * Times.ElectionTimeout);

        Assert.Equal(QuorumRole.Unattached, machine.Role);
    }

    /// <summary>That fetch lets the leader add the node, and the quorum may need the node's vote from then on.</summary>
    [Fact]
    public void Replacement_saves_its_progress_after_the_log_and_before_the_next_fetch()
    {
        QuorumMachine machine = Create(Node with { Replacement = Replacement.Copying }, records: 0);
        var leader = new LeaderAndEpoch(2, RecoveredEpoch);
        machine.Start(0, new QuorumState(leader.LeaderId, leader.Epoch, -1, Guid.Empty, [2, 3]));
        for (int offset = 0; offset < 2; offset++)
        {
            IReadOnlyList<QuorumEffect> effects = machine.TakeEffects();
            Assert.Empty(effects.OfType<SaveReplacement>());
            SendRequest send = effects.OfType<SendRequest>().Single();
            var batch = new ReplicatedBatch(offset, 1, leader.Epoch, default);
            machine.OnResponse(1, send.NodeId, send.RequestId, new FetchResponse(ErrorCode.None, leader, 2) { Batches = [batch] });
        }

        Assert.True(machine.TakeEffects() is [AppendFetched, FlushLog, Commit, SaveReplacement(Replacement.Joining), SendRequest]);
    }

    [Theory]
    [InlineData(2, 5, true)]
    [InlineData(2, 0, false)] // The partner has lost its log too.
    [InlineData(3, 5, false)] // A former voter.
    public void One_of_two_voters_that_has_lost_its_log_elects_only_the_other(int candidate, int records, bool isGranted)
    {
        QuorumMachine machine = Create(Node with { Replacement = Replacement.Refilling, Membership = new Membership(2) }, records: 0);
        machine.Start(0, null);

        machine.OnRequest(1, 0, new VoteRequest(2, new ReplicaKey(candidate, Guid.NewGuid()), Node.Key, new(records, 1), IsPreVote: false));

        Assert.Equal(isGranted, Assert.IsType<VoteResponse>(machine.TakeEffects().OfType<Answer>().Single().Response).IsGranted);
    }

    [Fact]
    public void Partner_is_saved_only_once_committed_and_forgotten_before_a_third_voter_is_confirmed()
    {
        QuorumMachine machine = Create(Node, records: 0);
        var leader = new LeaderAndEpoch(2, 1);
        machine.Start(0, new QuorumState(leader.LeaderId, leader.Epoch, -1, Guid.Empty, []));
        IReadOnlyList<QuorumEffect> effects = machine.TakeEffects();

        Assert.Equal(new Membership(null), Fetch([2, 3], committed: 1));
        Assert.Null(Fetch([2], committed: 1));
        Assert.Equal(new Membership(2), Fetch(null, committed: 2));
        Assert.Equal(new Membership(null), Fetch([2, 3], committed: 3));

        Membership? Fetch(int[]? others, long committed)
        {
            SendRequest send = Assert.IsType<SendRequest>(effects[^1]);
            VoterChange? change = others is null ? null : new VoterChange(1, VoterSet.Of(others).With(Node.Self));
            var batch = new ReplicatedBatch(machine.Log.EndOffset, 1, leader.Epoch, default) { Voters = change };
            machine.OnResponse(1, send.NodeId, send.RequestId, new FetchResponse(ErrorCode.None, leader, committed) { Batches = [batch] });
            effects = machine.TakeEffects();
            return effects.TakeWhile(static effect => effect is not SendRequest).OfType<SaveMembership>().SingleOrDefault()?.Membership;
        }
    }

    private static QuorumMachine Create(QuorumNode node, int records)
    {
        var log = new LogOutline(default, records, records == 0 ? [] : [(RecoveredEpoch, 0)], null);
        return new QuorumMachine(node, Times, new Random(1), log, new VoterHistory(VoterSet.Of([2, 3])));
    }
}
