using Barnabas.Protocol.Diagnostics;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Consensus;

/// <summary>
/// The rules that one <see cref="QuorumMachine"/> keeps, whatever the other nodes do. It remembers the state after the
/// previous input. Exists only if <see cref="Invariants.AreChecked"/>.
/// </summary>
internal sealed class QuorumInvariants(int nodeId, RoleState state, LogOutline log)
{
    private LeaderAndEpoch _leader = state.Leader;
    private ReplicaKey? _voted;
    private Leadership? _leadership;
    private bool _hadLiveLeader;
    private long _highWatermark = log.HighWatermark;
    private long _endOffset = log.EndOffset;

    /// <summary>The election state that a restart would find.</summary>
    public QuorumState? Saved { get; set; }

    /// <summary>Checks the state after an input, and the effects of that input.</summary>
    public void Check(List<QuorumEffect> effects)
    {
        CheckRole();
        CheckElection();
        CheckLog();
        CheckSaved(effects);
        _leader = state.Leader;
        _voted = state.Voted;
        _leadership = state.Leadership;
        _hadLiveLeader = state.HasLiveLeader;
        _highWatermark = log.HighWatermark;
        _endOffset = log.EndOffset;
    }

    private void CheckRole()
    {
        QuorumRole role = state.Role;
        Invariants.Require(
            (state.Leadership is not null) == (role == QuorumRole.Leader)
            && (state.Following is not null) == (role == QuorumRole.Follower)
            && (state.Votes is not null) == (role is QuorumRole.Prospective or QuorumRole.Candidate),
            $"Node {nodeId} is {role}, but has the state of another role.");

        int leaderId = state.Leader.LeaderId;
        bool fits = role switch
        {
            QuorumRole.Leader or QuorumRole.Resigned => leaderId == nodeId,
            QuorumRole.Follower => leaderId >= 0 && leaderId != nodeId,
            QuorumRole.Candidate => leaderId < 0 && state.Voted?.Id == nodeId,
            _ => leaderId != nodeId,
        };
        Invariants.Require(fits, $"Node {nodeId} is {role}, but its leader is {leaderId} and its vote {state.Voted}.");
    }

    private void CheckElection()
    {
        LeaderAndEpoch leader = state.Leader;
        Invariants.Require(
            leader.Epoch >= _leader.Epoch,
            $"Node {nodeId} went back from epoch {_leader.Epoch} to {leader.Epoch}.");
        if (leader.Epoch == _leader.Epoch)
        {
            Invariants.Require(
                _voted is null || _voted == state.Voted,
                $"Node {nodeId} changed its vote in epoch {leader.Epoch} from {_voted} to {state.Voted}.");
            Invariants.Require(
                !_hadLiveLeader || leader.LeaderId < 0 || leader == _leader,
                $"Node {nodeId} changed the leader of epoch {leader.Epoch} to {leader.LeaderId}.");
        }
    }

    private void CheckLog()
    {
        long committed = log.HighWatermark;
        Invariants.Require(
            committed >= _highWatermark,
            $"The high watermark of node {nodeId} fell from {_highWatermark} to {committed}.");
        Invariants.Require(
            committed <= log.EndOffset,
            $"The high watermark {committed} of node {nodeId} is beyond its log's end {log.EndOffset}.");
        Invariants.Require(
            log.End.Epoch <= state.Leader.Epoch,
            $"Node {nodeId} is in epoch {state.Leader.Epoch}, but has records of epoch {log.End.Epoch}.");
        if (state.Leadership is { } leadership && leadership == _leadership)
        {
            Invariants.Require(
                log.EndOffset >= _endOffset,
                $"The leader {nodeId} truncated its log from {_endOffset} to {log.EndOffset}.");
            Invariants.Require(
                committed == _highWatermark || leadership.KnowsHighWatermark,
                $"The leader {nodeId} committed offset {committed} without a record of its own epoch.");
        }
    }

    private void CheckSaved(List<QuorumEffect> effects)
    {
        foreach (QuorumEffect effect in effects)
        {
            if (effect is SaveElection save)
            {
                Saved = save.State;
            }
            else if (effect is SendRequest send)
            {
                Invariants.Require(
                    send.Request.Epoch <= Saved?.LeaderEpoch,
                    $"Node {nodeId} sends a request of epoch {send.Request.Epoch} before it has saved that epoch.");
            }
        }

        Invariants.Require(
            Saved?.LeaderEpoch == state.Leader.Epoch && (state.Voted is not { } voted || voted.Id == Saved.VotedId),
            $"Node {nodeId} has not saved epoch {state.Leader.Epoch} with its vote {state.Voted}.");
    }
}
