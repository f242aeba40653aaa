using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Consensus;

/// <summary>
/// One node of a metadata quorum, with Kafka's rules (KRaft, KIP-853 for the voters, and KIP-996 for the pre-vote). A pure state machine: its inputs are
/// messages, completed writes and the time, and <see cref="TakeEffects"/> returns the actions to take. Owned by one loop.
/// </summary>
internal sealed class QuorumMachine
{
    private readonly QuorumNode _node;
    private readonly QuorumTimes _times;
    private readonly Random _random;
    private readonly List<QuorumEffect> _effects = [];
    private readonly PendingRequests _requests;
    private readonly RoleState _state;
    private readonly LeaderTracker _leaderTracker;
    private readonly Elections _elections;
    private readonly SelfReport _report;
    private readonly QuorumInvariants? _invariants;

    /// <param name="node">This node. It is an observer if it is not among the voters.</param>
    /// <param name="times">The quorum's timeouts.</param>
    /// <param name="random">Randomizes election timeouts. Each node needs its own seed.</param>
    /// <param name="log">The log as it is on disk.</param>
    /// <param name="voters">The voters that this log names, or the configured ones.</param>
    public QuorumMachine(QuorumNode node, QuorumTimes times, Random random, LogOutline log, VoterHistory voters)
    {
        _node = node;
        _times = times;
        _random = random;
        Log = log;
        Voters = voters;
        _requests = new PendingRequests(times, _effects);
        _state = new RoleState(node, voters, times, random, log, _requests, _effects);
        _leaderTracker = new LeaderTracker(node.Key, times, log, _state);
        _elections = new Elections(node.Key, times, random, log, _state, _leaderTracker, _requests);
        _report = new SelfReport(node, voters, times, startedEmpty: log.EndOffset == 0);
        _invariants = Invariants.AreChecked ? new QuorumInvariants(node.Id, _state, log) : null;
    }

    public QuorumRole Role => _state.Role;

    /// <summary>The epoch, and its leader or -1.</summary>
    public LeaderAndEpoch Leader => _state.Leader;

    public LogOutline Log { get; }

    public VoterHistory Voters { get; }

    /// <summary>The other nodes' progress and voter changes; null unless this node is the leader.</summary>
    public Leadership? Leadership => _state.Leadership;

    /// <summary>The number of voters; 0 while a change is uncommitted, or if this node's log may be outdated.</summary>
    public int CommittedVoters =>
        (Leadership?.KnowsHighWatermark ?? _state.Following?.HasCaughtUp) == true && Voters.LastChange < Log.HighWatermark
            ? Voters.Current.Voters.Voters.Count
            : 0;

    public bool IsCurrentVoter => CommittedVoters > 0 && Voters.Current.Voters.Contains(_node.Key);

    /// <summary>Whether responses need <see cref="QuorumResponse.Match"/>.</summary>
    public bool IsProbing => _state.Following is { IsProbing: true };

    /// <summary>Returns what has to be done now, in order.</summary>
    public IReadOnlyList<QuorumEffect> TakeEffects()
    {
        _invariants?.Check(_effects);
        QuorumEffect[] effects = [.. _effects];
        _effects.Clear();
        return effects;
    }

    /// <summary>Resumes the role that the node had when it stopped.</summary>
    /// <param name="now">The time in ms, as everywhere in this class; it never decreases.</param>
    /// <param name="state">What <see cref="SaveElection"/> wrote last, or null on the first start.</param>
    public void Start(long now, QuorumState? state)
    {
        _invariants?.Saved = state;

        // A killed process may have left unsynced records, and this node is about to tell others that it has them.
        _effects.Add(new FlushLog());
        if (state is null || state.LeaderEpoch < Log.End.Epoch)
        {
            _state.Detach(now, new LeaderAndEpoch(-1, Log.End.Epoch));
        }
        else
        {
            _state.Restore(now, state);
        }

        if (_state.IsOnlyVoter)
        {
            // No timer is involved, so a cluster of one also starts while a test's clock is frozen.
            _state.BecomeCandidate(now);
        }

        Tick(now);
    }

    /// <summary>Returns when <see cref="Tick"/> is due, if nothing else happens first.</summary>
    public long NextTick(long now) => Math.Min(
        Math.Min(_state.Until, _requests.NextDeadline(now)),
        _state.Leadership?.NextDeadline(now) ?? long.MaxValue);

    /// <summary>Does any work that is due. Every other input does this too.</summary>
    public void Tick(long now)
    {
        if (IsCurrentVoter)
        {
            _report.OnVoter();
        }

        _state.AdvanceReplacement(IsCurrentVoter);
        _state.UpdateMembership(IsCurrentVoter);
        if (now >= _state.Until)
        {
            EndRole(now);
        }

        switch (Role)
        {
            case QuorumRole.Prospective or QuorumRole.Candidate:
                _elections.Ask(now);
                AskBootstrapServer(now);
                break;
            case QuorumRole.Leader when !_state.Leadership!.HasMajority(now) || _state.Leadership.Changes.IsRemoved:
                Resign(now);
                break;
            case QuorumRole.Leader:
                _state.Leadership!.Tick(now, _requests);
                break;
            case QuorumRole.Resigned:
                foreach (int voter in _state.Uninformed)
                {
                    _requests.TrySend(now, voter, new EndEpochRequest(Leader.Epoch, _node.Id, _state.Successors));
                }

                break;
            case QuorumRole.Follower when !_report.TrySend(now, Leader, _requests):
                _requests.TrySend(now, Leader.LeaderId, _state.Following!.NextFetch(_node.Key, _times.FetchMaxWait));
                break;
            case QuorumRole.Unattached when !_state.MayLead:
                AskForLeader(now);
                break;
        }
    }

    /// <summary>Gives up the leadership, as before a clean stop. Does nothing on other nodes.</summary>
    public void Resign(long now)
    {
        if (_state.Leadership is { } leadership)
        {
            _state.BecomeResigned(now, leadership.Successors);
        }

        Tick(now);
    }

    /// <summary>This node, the leader, has appended records to its log.</summary>
    public void OnAppended(long now, int count)
    {
        Log.Append(Leader.Epoch, count);
        Tick(now);
    }

    /// <summary>This node has just synced what it appended as leader.</summary>
    public void OnFlushed(long now)
    {
        _state.Leadership?.OnFlushed();
        Tick(now);
    }

    /// <summary>A request arrived. <paramref name="token"/> comes back with the response.</summary>
    public void OnRequest(long now, object token, QuorumRequest request)
    {
        switch (request)
        {
            case VoteRequest vote:
                (ErrorCode error, bool isGranted) = _elections.Vote(now, vote);
                _effects.Add(new Answer(token, new VoteResponse(error, Leader, isGranted)));
                break;
            case BeginEpochRequest begin:
                _effects.Add(new Answer(token, new QuorumResponse(_leaderTracker.Begin(now, begin), Leader)));
                break;
            case EndEpochRequest end:
                _effects.Add(new Answer(token, new QuorumResponse(_leaderTracker.End(now, end), Leader)));
                break;
            case FetchRequest fetch when RefuseAsLeader(fetch.Epoch) is { } refusal:
                _effects.Add(new Answer(token, new FetchResponse(refusal, Leader, -1)));
                break;
            case FetchRequest fetch:
                _state.Leadership!.OnFetch(now, token, fetch);
                break;
            case FetchSnapshotRequest fetch when RefuseAsLeader(fetch.Epoch) is { } refusal:
                _effects.Add(new Answer(token, new FetchSnapshotResponse(refusal, Leader, 0, 0, default)));
                break;
            case FetchSnapshotRequest fetch:
                _state.Leadership!.OnFetchSnapshot(now, token, fetch);
                break;
            case VoterRequest or UpdateVoterRequest when RefuseAsLeader(request is VoterRequest ? Leader.Epoch : request.Epoch) is { } refusal:
                _effects.Add(new Answer(token, new VoterResponse(refusal, Leader, null)));
                break;
            case VoterRequest or UpdateVoterRequest:
                _state.Leadership!.Changes.Handle(now, token, request, _requests);
                break;
            case AskVersionsRequest:
                _effects.Add(new Answer(token, new VersionsResponse(ErrorCode.None, _node.Self.MinKRaftVersion, _node.Self.MaxKRaftVersion)));
                break;
        }

        Tick(now);
    }

    /// <summary>The response to a <see cref="SendRequest"/> arrived.</summary>
    public void OnResponse(long now, int from, long requestId, QuorumResponse response)
    {
        if (_requests.TryComplete(from, requestId))
        {
            (QuorumRole role, LeaderAndEpoch leader) = (Role, Leader);
            _leaderTracker.Learn(now, response.Leader);
            // Ignore a response to a request that this node sent in an earlier role.
            if (role == Role && leader == Leader)
            {
                Accept(now, from, response);
            }
        }

        Tick(now);
    }

    /// <summary>The request could not be delivered, or its connection broke.</summary>
    public void OnFailure(long now, int node, long requestId)
    {
        if (_requests.TryComplete(node, requestId))
        {
            _requests.BackOff(now, node);
            _state.Leadership?.Changes.OnVersions(now, node, new VersionsResponse(ErrorCode.NetworkException, 0, 0));
            if (node == Leader.LeaderId && _state.Following?.OnFailure(now) >= _times.FailingLeaderTimeout * PlaceInLine())
            {
                _state.Until = now;
            }
        }

        Tick(now);
    }

    private void Accept(long now, int from, QuorumResponse response)
    {
        switch (response)
        {
            case { Error: ErrorCode.UnsupportedVersion } when Role == QuorumRole.Prospective:
                // This voter is too old for pre-votes, and would never help to win one.
                _state.BecomeCandidate(now);
                break;
            case VersionsResponse versions:
                _state.Leadership?.Changes.OnVersions(now, from, versions);
                break;
            case VoterResponse { Error: ErrorCode.None }:
                _report.OnReported();
                break;
            case { Error: ErrorCode.UnsupportedVersion } when Role == QuorumRole.Follower:
                // A leader that is too old for the report would refuse it again. If it does not know the API at all, this is not a VoterResponse.
                _report.OnReported();
                _requests.BackOff(now, from);
                break;
            case VoterResponse:
                // The request is repeated, and the download of a snapshot goes on meanwhile.
                _requests.BackOff(now, from);
                break;
            case { Error: not ErrorCode.None }:
                _state.Following?.OnRefused(response.Error);
                _requests.BackOff(now, from);
                break;
            case VoteResponse vote when _state.Votes is not null:
                _elections.OnVote(now, from, vote.IsGranted);
                break;
            case FetchResponse fetched when _state.Following is { } following:
                following.OnFetched(fetched);
                _state.Until = following.HasFetched ? now + _times.FetchTimeout : _state.Until;
                break;
            case FetchSnapshotResponse part when _state.Following is { } following:
                following.OnFetched(part);
                _state.Until = following.HasFetched ? now + _times.FetchTimeout : _state.Until;
                break;
            case FetchResponse or FetchSnapshotResponse:
                _requests.BackOff(now, from);
                break;
            default:
                _state.Uninformed.Remove(from);
                break;
        }
    }

    /// <summary>1 for the first voter in line to succeed the leader. Observers come last, when the voters can point them to the successor.</summary>
    private int PlaceInLine() => 1 + Voters.Current.Voters.Ids.Count(id => !_state.MayLead || (id < _node.Id && id != Leader.LeaderId));

    /// <summary>
    /// Looks for the leader by fetching from any node that may know it: a node that is not the leader rejects the fetch and names the leader.
    /// </summary>
    private void AskForLeader(long now)
    {
        int[] known = [.. _node.Contacts, .. Voters.Current.Voters.Ids.Where(id => id != _node.Id)];
        if (known.Length > 0)
        {
            _requests.TrySend(now, known[_random.Next(known.Length)], new FetchRequest(Leader.Epoch, _node.Key, Log.End, Log.HighWatermark, 0));
        }
    }

    /// <summary>
    /// All the voters that this node knows may have been replaced while it was down. Then nobody responds to its pre-votes, and the leader does not contact it.
    /// </summary>
    private void AskBootstrapServer(long now)
    {
        if (Role == QuorumRole.Prospective && Voters.Current.IsDynamic && _node.Contacts.Except(Voters.Current.Voters.Ids).ToArray() is [_, ..] contacts)
        {
            _requests.TrySend(now, contacts[_random.Next(contacts.Length)], new FetchRequest(Leader.Epoch, _node.Key, Log.End, Log.HighWatermark, 0));
        }
    }

    /// <summary>Handles a role that timed out before the event it was waiting for.</summary>
    private void EndRole(long now)
    {
        switch (Role)
        {
            case QuorumRole.Prospective when Leader.LeaderId >= 0:
                _state.BecomeFollower(now);
                break;
            case QuorumRole.Prospective:
                _state.BecomeUnattached(now);
                break;
            case QuorumRole.Resigned:
                _state.Detach(now, new LeaderAndEpoch(-1, Leader.Epoch + 1));
                break;
            case QuorumRole.Follower when !_state.MayLead:
                _state.Detach(now, Leader with { LeaderId = -1 });
                break;
            case QuorumRole.Unattached when _node.Replacement != Replacement.None && !_state.MayLead:
                _state.BecomeUnattached(now);
                break;
            default:
                _state.BecomeProspective(now);
                break;
        }
    }

    /// <summary>Returns the error for a fetch if this node is not the leader of that epoch, otherwise null.</summary>
    private ErrorCode? RefuseAsLeader(int epoch) =>
        epoch < Leader.Epoch ? ErrorCode.FencedLeaderEpoch
        : epoch > Leader.Epoch ? ErrorCode.UnknownLeaderEpoch
        : _state.Leadership is null ? ErrorCode.NotLeaderOrFollower
        : null;
}
