using System.Collections.Immutable;
using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Consensus;

/// <summary>The other nodes' replication progress, as their leader sees it. Owned by <see cref="Leadership"/>.</summary>
internal sealed class VoterProgress
{
    /// <summary>An observer that is silent for this long, in ms, is forgotten.</summary>
    private const long ObserverSession = 300_000;

    /// <summary>A node counts as caught up if it has ever caught up and has fetched within this time.</summary>
    private const long CaughtUpSession = 3600_000;

    private readonly ReplicaKey _leader;
    private readonly QuorumTimes _times;
    private readonly ImmutableSortedDictionary<ReplicaKey, Replica>.Builder _observers = ImmutableSortedDictionary.CreateBuilder<ReplicaKey, Replica>();
    private SortedDictionary<ReplicaKey, Replica> _followers = [];

    /// <summary>The leader counts unless it is about to leave.</summary>
    private bool _isLeaderVoter;

    /// <summary>No observer's session ends before this time.</summary>
    private long _forgetAt;

    public VoterProgress(ReplicaKey leader, VoterSet voters, QuorumTimes times, long now)
    {
        _leader = leader;
        _times = times;
        Change(now, voters);
    }

    /// <summary>The voters by log end offset, most complete first.</summary>
    public IReadOnlyList<ReplicaKey> Successors => [.. _followers.OrderByDescending(f => f.Value.EndOffset).Select(f => f.Key)];

    /// <summary>The time until which the leader may count on a majority.</summary>
    public long QuorumUntil => (MajoritySeenAt + _times.CheckQuorumTimeout) ?? long.MaxValue;

    /// <summary>The latest time since which a majority has fetched. Null if the leader is a majority by itself.</summary>
    public long? MajoritySeenAt
    {
        get
        {
            int needed = Majority - (_isLeaderVoter ? 1 : 0);
            return needed == 0 ? null : _followers.Values.Select(f => f.SeenAt).OrderDescending().ElementAt(needed - 1);
        }
    }

    /// <summary>The other voters.</summary>
    public IEnumerable<KeyValuePair<ReplicaKey, Replica>> Followers => _followers;

    /// <summary>The nodes that fetch and are not voters, as of now. Costs only what has changed since the last call.</summary>
    public ImmutableSortedDictionary<ReplicaKey, Replica> Observers => _observers.ToImmutable();

    private int Count => _followers.Count + (_isLeaderVoter ? 1 : 0);

    private int Majority => (Count / 2) + 1;

    /// <summary>When the leader has to resign, or to resend BeginQuorumEpoch to a silent voter.</summary>
    public long NextDeadline(long now) =>
        _followers.Count == 0 ? long.MaxValue : Math.Min(_followers.Values.Min(f => Math.Max(f.BeginAt, now + 1)), QuorumUntil);

    /// <summary>Switches to a new voter set, keeping each node's known progress.</summary>
    public void Change(long now, VoterSet voters)
    {
        SortedDictionary<ReplicaKey, Replica> before = _followers;
        _followers = [];
        foreach (Voter voter in voters.Voters.Where(voter => !voter.Key.Matches(_leader)))
        {
            ReplicaKey known = before.Keys.Concat(_observers.Keys).FirstOrDefault(voter.Key.Matches, voter.Key);
            _followers[voter.Key] = before.Remove(known, out Replica? follower) || _observers.Remove(known, out follower) ? follower : new Replica(0, now, now, -1, long.MaxValue);
        }

        foreach ((ReplicaKey key, Replica former) in before)
        {
            _observers[key] = former;
        }

        _forgetAt = now;
        _isLeaderVoter = voters.Contains(_leader);
    }

    /// <summary>A node fetches from an offset, so its log up to there is on its disk.</summary>
    public void OnFetch(long now, ReplicaKey node, long endOffset, long leaderEndOffset = long.MaxValue)
    {
        if (node.Id < 0)
        {
            return;
        }

        ReplicaKey voter = _followers.Keys.FirstOrDefault(node.Matches, new ReplicaKey(-1, default));
        IDictionary<ReplicaKey, Replica> group = voter.Id < 0 ? _observers : _followers;
        ReplicaKey key = voter.Id < 0 ? node : voter;
        Replica before = group.TryGetValue(key, out Replica? known) ? known : new Replica(0, now, now, -1, long.MaxValue);
        // Under constant appends no follower ever has the last record, but one that has everything the leader had at its previous fetch was caught up at that
        // time.
        long caughtUpAt = endOffset >= leaderEndOffset ? now : endOffset >= before.LeaderEndOffset ? before.SeenAt : before.CaughtUpAt;
        group[key] = new Replica(endOffset, now, now + (_times.FetchTimeout / 2), caughtUpAt, leaderEndOffset);
    }

    /// <summary>Records a fetch from a node whose log is not a prefix of the leader's yet.</summary>
    public void OnOtherLog(long now, ReplicaKey node) => OnFetch(now, node, 0);

    /// <summary>Whether a node that is not a voter yet could be one without holding the others up.</summary>
    public bool IsCaughtUp(long now, ReplicaKey observer) =>
        _observers.TryGetValue(observer, out Replica? replica) && replica.CaughtUpAt >= 0 && now - replica.SeenAt < CaughtUpSession;

    /// <summary>Whether a voter counts towards the leader's majority at present.</summary>
    public bool IsRunning(long now, ReplicaKey voter) =>
        voter == _leader || (_followers.TryGetValue(voter, out Replica? replica) && now - replica.SeenAt < _times.CheckQuorumTimeout);

    /// <summary>Forgets observers that have stopped fetching.</summary>
    public void Forget(long now)
    {
        if (now < _forgetAt)
        {
            return;
        }

        foreach (ReplicaKey gone in _observers.Where(o => now - o.Value.SeenAt >= ObserverSession).Select(o => o.Key).ToList())
        {
            _observers.Remove(gone);
        }

        _forgetAt = _observers.Values.Select(static observer => observer.SeenAt).DefaultIfEmpty(now).Min() + ObserverSession;
    }

    /// <summary>Returns the voters that have been silent for half a fetch timeout and are due another BeginQuorumEpoch.</summary>
    public IReadOnlyList<ReplicaKey> TakeSilent(long now)
    {
        ReplicaKey[] silent = [.. _followers.Where(f => f.Value.BeginAt <= now).Select(f => f.Key)];
        foreach (ReplicaKey voter in silent)
        {
            _followers[voter] = _followers[voter] with { BeginAt = now + (_times.FetchTimeout / 2) };
        }

        return silent;
    }

    /// <summary>The offset up to which a majority has the log on disk.</summary>
    /// <param name="ownEndOffset">This node's flushed end offset.</param>
    public long MajorityOffset(long ownEndOffset)
    {
        IEnumerable<long> offsets = _followers.Values.Select(f => f.EndOffset);
        return (_isLeaderVoter ? offsets.Append(ownEndOffset) : offsets).OrderDescending().ElementAt(Majority - 1);
    }

    /// <param name="EndOffset">The end of the node's log, all of it on its disk.</param>
    /// <param name="SeenAt">When it last fetched.</param>
    /// <param name="BeginAt">When it is due another BeginQuorumEpoch, if it is a voter.</param>
    /// <param name="CaughtUpAt">When it last had all of the leader's log; -1 if never.</param>
    /// <param name="LeaderEndOffset">Where the leader's log ended when it last fetched.</param>
    public sealed record Replica(long EndOffset, long SeenAt, long BeginAt, long CaughtUpAt, long LeaderEndOffset);
}
