using Barnabas.Protocol.Errors;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Tests.Voters;

/// <summary>The configured voter 1 downloads a large snapshot from leader 2, and reports its address meanwhile.</summary>
public sealed class SelfReportTests
{
    private const int Parts = 20;

    private static readonly QuorumTimes Times = new();
    private static readonly LeaderAndEpoch Leader = new(2, 1);

    [Fact]
    public void Leader_that_does_not_know_the_request_is_asked_once() =>
        Assert.Equal(1, ReportsDuringDownload(QuorumResponse.Failed(ErrorCode.UnsupportedVersion)));

    [Fact]
    public void Refused_report_is_repeated_and_does_not_restart_the_download() =>
        Assert.InRange(ReportsDuringDownload(new VoterResponse(ErrorCode.RequestTimedOut, Leader, null)), 2, Parts);

    /// <summary>The servers of a ZooKeeper ensemble have no message for the report.</summary>
    [Fact]
    public void Voter_that_knows_only_configured_voters_does_not_report() =>
        Assert.Equal(0, ReportsDuringDownload(QuorumResponse.Failed(ErrorCode.NetworkException), maxKRaftVersion: 0));

    /// <summary>With the high watermark at 2, the node only replays that it once was a voter.</summary>
    [Theory]
    [InlineData(false, 1, true)]
    [InlineData(true, 1, false)]
    [InlineData(true, 2, true)]
    public void Removed_voter_joins_again_unless_it_joins_once_and_has_done_so(bool joinsOnce, long highWatermark, bool joins)
    {
        var node = new QuorumNode(new Voter(new ReplicaKey(1, Guid.NewGuid()))) { AutoJoins = true, JoinsOnce = joinsOnce };
        var others = VoterSet.Of([2, 3]);
        var machine = new QuorumMachine(node, Times, new Random(1), new LogOutline(default, 0, [], null), new VoterHistory(others));
        machine.Start(0, new QuorumState(Leader.LeaderId, Leader.Epoch, -1, Guid.Empty, [2, 3]));

        Fetch(Times.FetchTimeout / 2, highWatermark, new VoterChange(1, others.With(node.Self)));
        Assert.Equal(highWatermark == 1, machine.IsCurrentVoter);
        Fetch(Times.FetchTimeout, machine.Log.EndOffset + 1, new VoterChange(null, others));

        Assert.False(machine.IsCurrentVoter);
        Assert.Equal(joins, machine.TakeEffects().OfType<SendRequest>().Single().Request is AddVoterRequest);

        void Fetch(long now, long committed, VoterChange change)
        {
            SendRequest send = machine.TakeEffects().OfType<SendRequest>().Single();
            var batch = new ReplicatedBatch(machine.Log.EndOffset, 1, Leader.Epoch, default) { Voters = change };
            machine.OnResponse(now, send.NodeId, send.RequestId, new FetchResponse(ErrorCode.None, Leader, committed) { Batches = [batch] });
        }
    }

    private static int ReportsDuringDownload(QuorumResponse toReport, short maxKRaftVersion = 1)
    {
        var node = new QuorumNode(new Voter(new ReplicaKey(1, Guid.NewGuid()))
        {
            Endpoints = [new("CONTROLLER", new NodeAddress("localhost", 1))],
            MaxKRaftVersion = maxKRaftVersion,
        });
        var machine = new QuorumMachine(node, Times, new Random(1), new LogOutline(default, 0, [], null), new VoterHistory(VoterSet.Of([1, 2, 3])));
        machine.Start(0, new QuorumState(Leader.LeaderId, Leader.Epoch, -1, Guid.Empty, [1, 2, 3]));
        int reports = 0;
        for (long now = 0; now < Parts * Times.FetchTimeout; now += Times.FetchTimeout / 5)
        {
            machine.Tick(now);
            IReadOnlyList<QuorumEffect> effects = machine.TakeEffects();
            if (effects.OfType<InstallSnapshot>().Any())
            {
                return reports;
            }

            SendRequest send = Assert.Single(effects.OfType<SendRequest>());
            reports += send.Request is UpdateVoterRequest ? 1 : 0;
            machine.OnResponse(now, send.NodeId, send.RequestId, send.Request switch
            {
                UpdateVoterRequest => toReport,
                FetchSnapshotRequest part => new FetchSnapshotResponse(ErrorCode.None, Leader, Parts, part.Position, new byte[1]),
                _ => new FetchResponse(ErrorCode.None, Leader, 100) { Snapshot = new OffsetAndEpoch(100, 1) },
            });
        }

        throw new TimeoutException("The snapshot never arrived.");
    }
}
