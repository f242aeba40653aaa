using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Consensus;

/// <summary>Counts the votes of one election. Owned by <see cref="QuorumMachine"/>.</summary>
internal sealed class VoteCount
{
    private readonly SortedSet<int> _granted = [];
    private readonly SortedSet<int> _rejected = [];
    private readonly VoterSet _voters;

    /// <summary>The candidate votes for itself, if it still is a voter.</summary>
    public VoteCount(ReplicaKey candidate, VoterSet voters)
    {
        _voters = voters;
        if (voters.Contains(candidate))
        {
            _granted.Add(candidate.Id);
        }
    }

    public IReadOnlyList<int> Granting => [.. _granted];

    public IEnumerable<ReplicaKey> Missing => _voters.Voters.Select(v => v.Key).Where(v => !_granted.Contains(v.Id) && !_rejected.Contains(v.Id));

    public bool IsWon => _granted.Count > _voters.Ids.Count / 2;

    /// <summary>Whether too few votes remain to win.</summary>
    public bool IsLost => _voters.Ids.Count - _rejected.Count <= _voters.Ids.Count / 2;

    /// <summary>Allows another request to a voter that rejected the vote.</summary>
    public void ForgetRefusal(int voter) => _rejected.Remove(voter);

    public void Record(int voter, bool isGranted)
    {
        if (!_granted.Contains(voter) && !_rejected.Contains(voter))
        {
            (isGranted ? _granted : _rejected).Add(voter);
        }
    }
}
