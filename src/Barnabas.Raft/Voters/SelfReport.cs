using Barnabas.Raft.Consensus;
using Barnabas.Raft.Quorum;

namespace Barnabas.Raft.Voters;

/// <summary>
/// Sends a follower's own requests to the leader: a voter reports its endpoints, and a controller that is due a vote asks for it. Owned by
/// <see cref="QuorumMachine"/>.
/// </summary>
internal sealed class SelfReport(QuorumNode node, VoterHistory voters, QuorumTimes times, bool startedEmpty)
{
    private LeaderAndEpoch _leader;
    private bool _isReported;
    private long _nextAt;
    private bool _hasBeenVoter;

    private bool IsReplacement => node.Replacement is Replacement.Copying or Replacement.Joining;

    /// <summary>Sends a request if one is due, instead of the next fetch.</summary>
    public bool TrySend(long now, LeaderAndEpoch leader, PendingRequests requests)
    {
        if (leader != _leader)
        {
            // Fetch first, because the records may make the report unnecessary.
            (_leader, _isReported, _nextAt) = (leader, false, now + times.FetchTimeout);
        }

        if (now < _nextAt || Next(leader.Epoch) is not { } request || !requests.TrySend(now, leader.LeaderId, request))
        {
            return false;
        }

        _nextAt = now + times.FetchTimeout;
        return true;
    }

    /// <summary>The leader needs no further report.</summary>
    public void OnReported() => _isReported = true;

    public void OnVoter() => _hasBeenVoter = true;

    /// <summary>Only auto-join brings back a voter that was removed while it ran.</summary>
    private bool Joins(int epoch) => _hasBeenVoter
        ? node.AutoJoins && !node.JoinsOnce
        : node.AutoJoins || IsReplacement || (node.IsConfiguredVoter && QuorumRecovery.Separates(0, epoch));

    private QuorumRequest? Next(int epoch)
    {
        VoterState current = voters.Current;
        Voter? known = current.Voters.Find(node.Id);
        if (known?.Key.Matches(node.Key) == true)
        {
            // Below kraft.version 1 only the leader remembers the report, so each new leader needs it again. It serves the upgrade.
            bool isDue = current.IsDynamic ? !known.IsDescribedBy(node.Self) : !_isReported && node.Self.MaxKRaftVersion > 0;
            return isDue ? new UpdateVoterRequest(epoch, node.Self) : null;
        }

        if (!Joins(epoch) || !current.IsDynamic)
        {
            return null;
        }

        if (known is null)
        {
            return new AddVoterRequest(node.Self, AwaitsCommit: false);
        }

        // An old disk that comes back must not take the vote from the node that has replaced it.
        return node.AutoJoins || IsReplacement || startedEmpty ? new RemoveVoterRequest(known.Key, IsTakeover: true) : null;
    }
}
