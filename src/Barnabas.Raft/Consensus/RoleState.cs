using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Consensus;

/// <summary>
/// A node's role in the current epoch, and the transitions between roles. Each change is on disk before any other node can see it. Owned by
/// <see cref="QuorumMachine"/>.
/// </summary>
internal sealed class RoleState
{
    private readonly QuorumNode _node;
    private readonly VoterHistory _voters;
    private readonly QuorumTimes _times;
    private readonly Random _random;
    private readonly LogOutline _log;
    private readonly PendingRequests _requests;
    private readonly ICollection<QuorumEffect> _effects;
    private Replacement _replacement;
    private Membership? _membership;

    public RoleState(
        QuorumNode node, VoterHistory voters, QuorumTimes times, Random random, LogOutline log, PendingRequests requests, ICollection<QuorumEffect> effects)
    {
        _node = node;
        _replacement = node.Replacement;
        _membership = node.Membership;
        _voters = voters;
        _times = times;
        _random = random;
        _log = log;
        _requests = requests;
        _effects = effects;
        Leader = new LeaderAndEpoch(-1, log.End.Epoch);
    }

    public QuorumRole Role { get; private set; } = QuorumRole.Unattached;

    /// <summary>The epoch, and its leader or -1.</summary>
    public LeaderAndEpoch Leader { get; private set; }

    /// <summary>The candidate that this node voted for in the epoch.</summary>
    public ReplicaKey? Voted { get; private set; }

    /// <summary>When the role times out, because an election or the leader's silence has lasted too long.</summary>
    public long Until { get; set; }

    /// <summary>The votes for this node; only as Prospective and Candidate.</summary>
    public VoteCount? Votes { get; private set; }

    /// <summary>Only as Leader.</summary>
    public Leadership? Leadership { get; private set; }

    /// <summary>Only as Follower.</summary>
    public Following? Following { get; private set; }

    /// <summary>Whether this node leads, or follows a leader that responds.</summary>
    public bool HasLiveLeader => Leadership is not null || Following is { HasFetched: true };

    /// <summary>The voters that have not been notified yet that this node resigned; only as Resigned.</summary>
    public SortedSet<int> Uninformed { get; private set; } = [];

    /// <summary>The preferred successors, best first; only as Resigned.</summary>
    public IReadOnlyList<ReplicaKey> Successors { get; private set; } = [];

    /// <summary>
    /// Whether this node may become leader. A removed voter still may until its removal is known to be committed, because it may be the only node with the
    /// records that the others need to continue without it.
    /// </summary>
    public bool MayLead => MayVote
        && !HasMissedRecovery
        && (Voters.Contains(_node.Key)
            || (_voters.LastChange >= _log.HighWatermark && _voters.At(_voters.LastChange).Voters.Contains(_node.Key)));

    /// <summary>False while the others could take this node for a lost one that had more records.</summary>
    public bool MayVote => _voters.Current.Admits(_replacement);

    public bool IsOnlyVoter => Voters.Ids.Count == 1 && Voters.Contains(_node.Key) && MayLead;

    /// <summary>An empty log is not outdated, so the node does not stop. But the voters that it knows are outdated.</summary>
    private bool HasMissedRecovery => _log.EndOffset == 0 && QuorumRecovery.Separates(0, Leader.Epoch);

    private VoterSet Voters => _voters.Current.Voters;

    /// <summary>Resumes the role that the node had when it stopped.</summary>
    public void Restore(long now, QuorumState state)
    {
        Leader = new LeaderAndEpoch(state.LeaderId, state.LeaderEpoch);
        if (state.LeaderId == _node.Id)
        {
            // Never lead this epoch again: its unsynced records are gone, and their offsets must not be reused.
            BecomeResigned(now, []);
            return;
        }

        Voted = state.VotedId < 0 ? null : new ReplicaKey(state.VotedId, state.VotedDirectoryId);
        if (state.LeaderId >= 0)
        {
            BecomeFollower(now);
        }
        else
        {
            BecomeUnattached(now, RandomElectionTimeout());
        }
    }

    /// <summary>Enters a newer epoch without a leader, or stops following the leader of the current one.</summary>
    public void Detach(long now, LeaderAndEpoch leader)
    {
        // An election in progress keeps its deadline, so that rivals with ever higher epochs cannot stop this node from running for election.
        bool isElecting = Role is QuorumRole.Unattached or QuorumRole.Prospective or QuorumRole.Candidate;
        long until = isElecting && Until > now ? Until : now + RandomElectionTimeout();
        Enter(leader);
        BecomeUnattached(now, until - now);
        Save();
        _effects.Add(new ChangeLeader(leader));
    }

    /// <summary>Follows the leader of this epoch or of a newer one.</summary>
    public void Follow(long now, LeaderAndEpoch leader)
    {
        Enter(leader);
        BecomeFollower(now);
        Save();
        _effects.Add(new ChangeLeader(leader));
    }

    /// <summary>This node led an epoch that it has forgotten, so its disk was lost. It must not vote in that epoch again.</summary>
    public void ResignFromForgotten(long now, LeaderAndEpoch self)
    {
        Leader = self;
        BecomeResigned(now, []);
        Save();
    }

    /// <summary>Records a replacement's progress.</summary>
    public void AdvanceReplacement(bool isCurrentVoter)
    {
        Replacement next = _replacement switch
        {
            _ when isCurrentVoter => Replacement.None,
            Replacement.Copying when Following is { HasCaughtUp: true } => Replacement.Joining,
            Replacement.Refilling when Following is { HasCaughtUp: true } => Replacement.None,
            _ => _replacement,
        };
        if (next != _replacement)
        {
            _replacement = next;
            _effects.Add(new SaveReplacement(next));
        }
    }

    /// <summary>Records a change of the <see cref="Membership"/>.</summary>
    public void UpdateMembership(bool isCurrentVoter)
    {
        // A log that is still being copied may end with earlier voters.
        if (MayVote && _log.KnownCommit > 0
            && Membership.Next(_membership, _voters.Current, _node.Key, isCurrentVoter) is { } next && next != _membership)
        {
            _membership = next;
            _effects.Add(new SaveMembership(next));
        }
    }

    /// <summary>Of two voters, each has every committed record. So even a node that has lost its log may elect the other.</summary>
    public bool IsFromPartner(VoteRequest vote)
    {
        // Only a candidate with configured voters does not name this node's directory.
        bool isConfigured = vote.Voter.DirectoryId == Guid.Empty && !_voters.Current.IsDynamic;
        int? partner = isConfigured ? _voters.Current.PartnerOf(_node.Key) : _membership?.Partner;
        return vote.Candidate.Id == partner && vote.LogEnd.Offset > 0;
    }

    /// <summary>Gives the vote of this epoch to a candidate.</summary>
    public void VoteFor(long now, ReplicaKey candidate)
    {
        Voted = candidate;
        BecomeUnattached(now, RandomElectionTimeout());
        Save();
    }

    public void BecomeUnattached(long now) => BecomeUnattached(now, RandomElectionTimeout());

    public void BecomeProspective(long now)
    {
        Enter(QuorumRole.Prospective, now + RandomElectionTimeout());
        Votes = new VoteCount(_node.Key, Voters);
        CountVotes(now);
    }

    public void BecomeCandidate(long now)
    {
        // Voters compare their logs with this one's end, and remember their vote even if this node crashes: all of it has to survive that.
        _effects.Add(new FlushLog());
        Enter(QuorumRole.Candidate, now + RandomElectionTimeout());
        Leader = new LeaderAndEpoch(-1, Leader.Epoch + 1);
        Voted = _node.Key;
        Votes = new VoteCount(_node.Key, Voters);
        Save();
        _effects.Add(new ChangeLeader(Leader));
        CountVotes(now);
    }

    public void BecomeFollower(long now)
    {
        Enter(QuorumRole.Follower, now + _times.FetchTimeout);
        Following = new Following(Leader, _log, _voters, _effects);
    }

    public void BecomeResigned(long now, IReadOnlyList<ReplicaKey> successors)
    {
        Enter(QuorumRole.Resigned, now + RandomElectionTimeout());
        Successors = successors;
        Uninformed = [.. Voters.Ids.Where(id => id != _node.Id)];
    }

    /// <summary>Takes the next step if a majority supports this node.</summary>
    public void CountVotes(long now)
    {
        if (Votes!.IsWon && Role == QuorumRole.Prospective)
        {
            BecomeCandidate(now);
        }
        else if (Votes.IsWon)
        {
            BecomeLeader(now);
        }
    }

    private void BecomeLeader(long now)
    {
        IReadOnlyList<int> granting = Votes!.Granting;
        Enter(QuorumRole.Leader, long.MaxValue);
        Leader = Leader with { LeaderId = _node.Id };
        Save();
        Leadership = new Leadership(Leader, _node, _log, _voters, _times, now, _effects);
        var change = new AppendLeaderChange(_log.EndOffset, Leader.Epoch, granting, CorrectVoters());
        _effects.Add(change);
        _effects.Add(new FlushLog());
        _log.Append(Leader.Epoch, change.Count);
        if (change.Voters is { } voters)
        {
            _voters.Append(change.Offset, voters);
        }

        _effects.Add(new ChangeLeader(Leader));
        Leadership.OnFlushed();
    }

    private void BecomeUnattached(long now, long timeout) => Enter(QuorumRole.Unattached, MayLead ? now + timeout : long.MaxValue);

    private void Enter(LeaderAndEpoch leader)
    {
        Voted = leader.Epoch > Leader.Epoch ? null : Voted;
        Leader = leader;
    }

    private void Enter(QuorumRole role, long until)
    {
        Leadership?.End(Leader);
        Leadership = null;
        Votes = null;
        Following = null;
        Uninformed = [];
        _requests.Clear();
        Role = role;
        Until = until;
    }

    /// <summary>
    /// Returns the voter change that the log still needs, if any. The first leader takes the voters from its bootstrap snapshot, which other nodes never
    /// receive, and a leader's address may have changed.
    /// </summary>
    private VoterChange? CorrectVoters()
    {
        // A node that runs without a controller listener for now keeps the address that the log has.
        Voter self = _node.Self.Endpoints.Count == 0 && Voters.Find(_node.Id) is { } known ? _node.Self with { Endpoints = known.Endpoints } : _node.Self;
        bool isCorrect = _voters.LastChange >= 0 && Voters.Find(_node.Id)?.IsDescribedBy(self) == true;
        return _voters.Current.IsDynamic && Voters.Contains(_node.Key) && !isCorrect ? new VoterChange(_voters.Current.KRaftVersion, Voters.With(self)) : null;
    }

    private void Save() => _effects.Add(new SaveElection(
        new QuorumState(Leader.LeaderId, Leader.Epoch, Voted?.Id ?? -1, Voted?.DirectoryId ?? Guid.Empty, Voters.Ids), _voters.Current.IsDynamic));

    /// <summary>The only voter has nobody to wait for.</summary>
    private long RandomElectionTimeout() => Voters.Ids is [var only] && only == _node.Id ? 0 : _times.ElectionTimeout + _random.Next(_times.ElectionTimeout);
}
