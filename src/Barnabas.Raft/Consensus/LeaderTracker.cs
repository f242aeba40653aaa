using Barnabas.Protocol.Errors;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Consensus;

/// <summary>Tracks the leader and epoch that other nodes report in their requests and responses. Owned by <see cref="QuorumMachine"/>.</summary>
internal sealed class LeaderTracker(ReplicaKey self, QuorumTimes times, LogOutline log, RoleState state)
{
    /// <summary>Adopts a newer epoch, or the leader of the current one.</summary>
    /// <exception cref="OutdatedLogException">The quorum was recovered without this node.</exception>
    public void Learn(long now, LeaderAndEpoch reported)
    {
        LeaderAndEpoch known = state.Leader;
        if (log.EndOffset > 0 && QuorumRecovery.Separates(known.Epoch, reported.Epoch))
        {
            throw new OutdatedLogException(known.Epoch, reported.Epoch);
        }

        if (reported.Epoch < known.Epoch || (reported.Epoch == known.Epoch && reported.LeaderId == self.Id))
        {
            return;
        }

        if (reported.LeaderId == self.Id)
        {
            state.ResignFromForgotten(now, reported);
            return;
        }

        // Voters from older copies can repeat an epoch. A leader that serves this node stays; otherwise the comparison of the logs decides.
        if (reported.Epoch == known.Epoch && state.HasLiveLeader)
        {
            return;
        }

        if (reported.Epoch > known.Epoch && reported.LeaderId < 0)
        {
            state.Detach(now, reported);
        }
        else if (reported.LeaderId >= 0 && reported != known)
        {
            state.Follow(now, reported);
        }
    }

    /// <summary>Handles a new leader's BeginQuorumEpoch.</summary>
    public ErrorCode Begin(long now, BeginEpochRequest begin)
    {
        if (begin.Epoch < state.Leader.Epoch)
        {
            return ErrorCode.FencedLeaderEpoch;
        }

        Learn(now, new LeaderAndEpoch(begin.LeaderId, begin.Epoch));
        if (!begin.Voter.Matches(self))
        {
            return ErrorCode.InvalidVoterKey;
        }

        if (state.Leader.LeaderId != begin.LeaderId)
        {
            return ErrorCode.FencedLeaderEpoch;
        }

        if (state.Role == QuorumRole.Prospective)
        {
            state.BecomeFollower(now);
        }

        state.Until = now + times.FetchTimeout;
        return ErrorCode.None;
    }

    /// <summary>Handles a resigning leader's EndQuorumEpoch.</summary>
    public ErrorCode End(long now, EndEpochRequest end)
    {
        if (end.Epoch < state.Leader.Epoch)
        {
            return ErrorCode.FencedLeaderEpoch;
        }

        Learn(now, new LeaderAndEpoch(end.LeaderId, end.Epoch));
        if (state.Following is { } following && state.Leader.LeaderId == end.LeaderId)
        {
            // The first successor tries at once, and each one after it waits twice as long as the one before.
            int place = end.Successors.ToList().FindIndex(self.Matches);
            int last = end.Successors.Count - 1;
            int delay = place < 0 ? times.ElectionBackoffMax : place == 0 ? 0 : times.ElectionBackoffMax >> (last - place);
            state.Until = now + delay;
            following.Release();
        }

        return ErrorCode.None;
    }
}
