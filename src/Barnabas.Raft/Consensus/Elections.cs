using Barnabas.Protocol.Errors;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Consensus;

/// <summary>Grants this node's votes and requests votes from the other voters. Owned by <see cref="QuorumMachine"/>.</summary>
internal sealed class Elections(ReplicaKey self, QuorumTimes times, Random random, LogOutline log, RoleState state, LeaderTracker leaderTracker, PendingRequests requests)
{
    /// <summary>Decides whether to grant a candidate's vote request.</summary>
    public (ErrorCode Error, bool IsGranted) Vote(long now, VoteRequest vote)
    {
        if (vote.LogEnd.Epoch > vote.Epoch || (vote.LogEnd.Epoch == vote.Epoch && !vote.IsPreVote))
        {
            return (ErrorCode.InvalidRequest, false);
        }

        if (vote.Epoch < state.Leader.Epoch)
        {
            return (ErrorCode.FencedLeaderEpoch, false);
        }

        leaderTracker.Learn(now, new LeaderAndEpoch(-1, vote.Epoch));
        if (!vote.Voter.Matches(self))
        {
            return (ErrorCode.InvalidVoterKey, false);
        }

        if (!state.MayVote && !state.IsFromPartner(vote))
        {
            // The candidate takes this node for the lost one, which may have had records that the candidate lacks.
            return (ErrorCode.None, false);
        }

        bool isComplete = vote.LogEnd.CompareTo(log.End) >= 0;
        if (vote.IsPreVote && state.Role == QuorumRole.Prospective && IsAheadOf(vote))
        {
            // Followers lose their leader at the same moment. If each supported the other, both would become candidates and split the votes.
            state.Votes!.ForgetRefusal(vote.Candidate.Id);
            return (ErrorCode.None, false);
        }

        if (vote.IsPreVote)
        {
            // A follower that can still fetch from the leader does not help to replace it.
            return (ErrorCode.None, isComplete && state.Role != QuorumRole.Leader && state.Following is not { HasFetched: true });
        }

        if (state.Voted is null && state.Leader.LeaderId < 0 && isComplete)
        {
            state.VoteFor(now, vote.Candidate);
        }

        return (ErrorCode.None, state.Voted?.Matches(vote.Candidate) == true);
    }

    /// <summary>Requests votes from the voters that have not responded yet.</summary>
    public void Ask(long now)
    {
        bool isPreVote = state.Role == QuorumRole.Prospective;
        foreach (ReplicaKey voter in state.Votes!.Missing)
        {
            requests.TrySend(now, voter.Id, new VoteRequest(state.Leader.Epoch, self, voter, log.End, isPreVote));
        }
    }

    /// <summary>Counts a voter's response.</summary>
    public void OnVote(long now, int from, bool isGranted)
    {
        VoteCount votes = state.Votes!;
        votes.Record(from, isGranted);
        if (votes.IsLost)
        {
            // The election is lost, so there is no point in waiting it out. Back off randomly, because an immediate retry may collide with the same rival.
            state.Until = Math.Min(state.Until, now + random.Next(times.ElectionBackoffMax));
        }

        state.CountVotes(now);
    }

    /// <summary>Between two candidates, the one with the longer log goes first. The lower id breaks a tie.</summary>
    private bool IsAheadOf(VoteRequest rival) => log.End.CompareTo(rival.LogEnd) is var order && (order > 0 || (order == 0 && self.Id < rival.Candidate.Id));
}
