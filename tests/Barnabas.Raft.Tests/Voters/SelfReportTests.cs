using Barnabas.Raft.Consensus;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Tests.Voters;

/// <summary>What node 2 says about itself to node 1, its leader, if it has a new disk and is to join by itself.</summary>
public sealed class SelfReportTests
{
    private static readonly QuorumTimes Times = new();
    private static readonly LeaderAndEpoch Leader = new(1, 5);
    private static readonly Voter Self = NodeOf(2, disk: 2);
    private readonly VoterHistory _voters = new(VoterSet.Empty);
    private readonly List<QuorumEffect> _effects = [];
    private long _now;

    [Fact]
    public void New_disk_replaces_the_lost_one_and_then_there_is_nothing_to_say()
    {
        Voter lost = NodeOf(2, disk: 1);
        Assert.Equal([new RemoveVoterRequest(lost.Key)], Reports(1, NodeOf(1, disk: 1), lost));
        Assert.Equal([new AddVoterRequest(Self, AwaitsCommit: false)], Reports(1, NodeOf(1, disk: 1)));
        Assert.Empty(Reports(1, NodeOf(1, disk: 1), Self));
    }

    [Fact]
    public void Nobody_joins_voters_that_are_configured() => Assert.Empty(Reports(0, NodeOf(1, disk: 1)));

    [Fact]
    public void Node_that_is_not_to_join_stays_an_observer() => Assert.Empty(Reports(1, joinsByItself: false, NodeOf(1, disk: 1)));

    private static Voter NodeOf(int id, byte disk) => new(new ReplicaKey(id, new Guid(id, 0, 0, 0, 0, 0, 0, 0, 0, 0, disk))) { MaxKRaftVersion = 1 };

    private IEnumerable<QuorumRequest> Reports(short kraftVersion, params Voter[] voters) => Reports(kraftVersion, joinsByItself: true, voters);

    /// <summary>Returns what the node sends with these voters in its log, once it has had the time to read it.</summary>
    private IEnumerable<QuorumRequest> Reports(short kraftVersion, bool joinsByItself, params Voter[] voters)
    {
        _voters.RestartAfter(default, new VoterState(kraftVersion, new VoterSet(voters)));
        _effects.Clear();
        var report = new SelfReport(new QuorumNode(Self) { AutoJoins = joinsByItself }, _voters, Times);
        var requests = new PendingRequests(Times, _effects);
        Assert.False(report.TrySend(_now, Leader, requests));
        report.TrySend(_now += Times.FetchTimeout, Leader, requests);
        return _effects.Cast<SendRequest>().Select(static send => send.Request);
    }
}
