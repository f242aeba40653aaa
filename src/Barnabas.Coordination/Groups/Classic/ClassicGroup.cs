using System.Collections.Immutable;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.GroupRecords;

namespace Barnabas.Coordination.Groups.Classic;

/// <summary>
/// A group whose members speak the classic protocol, or one without members that only holds offsets. A completed generation is recorded with its
/// assignments; whatever happens between two generations exists only here. Owned by the shard's loop; <see cref="ClassicMembership"/> moves it from
/// state to state.
/// </summary>
internal sealed class ClassicGroup : Group
{
    // Most groups only hold offsets. They share these tables, to which nothing is ever added.
    private static readonly ClassicMembers NoMembers = new();
    private static readonly HashSet<string> NoIds = [];

    private ClassicMembers _members = NoMembers;
    private HashSet<string> _pendingMembers = NoIds;
    private HashSet<string> _pendingSyncs = NoIds;
    private string? _protocolType;
    private ImmutableHashSet<string>? _topics;

    /// <summary>Creates a group that nobody has joined yet.</summary>
    /// <param name="id">The group's id.</param>
    /// <param name="stateTimestampMs">When it entered its state, in milliseconds since the epoch, or null if unknown.</param>
    public ClassicGroup(string id, long? stateTimestampMs = null)
        : base(id)
    {
        StateTimestampMs = stateTimestampMs;
    }

    /// <summary>
    /// Creates a group in its <paramref name="generation"/>, which is stable if it has members. The members must have a protocol in common.
    /// </summary>
    public ClassicGroup(string id, int generation, string? protocolType, IEnumerable<ClassicMember> members, string? leaderId, long? stateTimestampMs)
        : base(id)
    {
        Generation = generation;
        _protocolType = string.IsNullOrEmpty(protocolType) ? null : protocolType;
        foreach (ClassicMember member in members)
        {
            Add(member);
        }

        LeaderId = leaderId ?? LeaderId;
        State = _members.Count == 0 ? ClassicGroupState.Empty : ClassicGroupState.Stable;
        StateTimestampMs = stateTimestampMs;
        SelectProtocol();
    }

    public override GroupType Type => GroupType.Classic;

    public override string StateName => State.ToString();

    public override string ProtocolType => _protocolType ?? "";

    public override bool IsEmpty => State == ClassicGroupState.Empty;

    /// <summary>A group is kept while a client that was given a member id has yet to join.</summary>
    public override bool IsDisposable => IsEmpty && _pendingMembers.Count == 0;

    public ClassicGroupState State { get; private set; }

    /// <summary>When the group entered its state, in milliseconds since the epoch; null for a group recorded before Kafka 2.1.</summary>
    public long? StateTimestampMs { get; private set; }

    public int Generation { get; private set; }

    /// <summary>The protocol that the members' votes selected, or null if there is no generation with members.</summary>
    public string? ProtocolName { get; private set; }

    public string? LeaderId { get; private set; }

    /// <summary>The members in the order in which they joined.</summary>
    public IReadOnlyList<ClassicMember> Members => _members.All;

    /// <summary>Whether the members are consumers, whose subscriptions can be read.</summary>
    public bool IsOfConsumers => _protocolType == SubscribedTopics.ConsumerProtocolType;

    /// <summary>The group as last recorded, or null if it exists only because of its offsets.</summary>
    public GroupMetadataValue? Recorded { get; internal set; }

    /// <summary>
    /// A share or Streams group whose records are still in the log, because an earlier release created this group under the same id without ending it.
    /// </summary>
    internal Group? Shadowed { get; set; }

    /// <summary>The previous state. A rebalance that starts from <see cref="ClassicGroupState.Empty"/> is an initial one.</summary>
    internal ClassicGroupState PreviousState { get; private set; } = ClassicGroupState.Dead;

    /// <summary>The current wait for a group's first members, or null if there is none.</summary>
    internal InitialDelay? InitialDelay { get; set; }

    /// <summary>The member ids that were handed out but not yet used to join.</summary>
    internal IReadOnlyCollection<string> PendingMembers => _pendingMembers;

    /// <summary>Members of this generation that have not requested their assignment yet.</summary>
    internal IReadOnlyCollection<string> PendingSyncs => _pendingSyncs;

    internal bool HasTables => _members != NoMembers;

    internal int AwaitingJoin => _members.AwaitingJoin;

    internal int RebalanceTimeoutMs => _members.RebalanceTimeoutMs;

    internal bool AllHaveJoined => _members.AwaitingJoin == _members.Count && _pendingMembers.Count == 0;

    internal bool CanRebalance => State is ClassicGroupState.Stable or ClassicGroupState.CompletingRebalance or ClassicGroupState.Empty;

    public ClassicMember? FindMember(string id) => _members.Find(id);

    /// <summary>The current member id of a static instance.</summary>
    public string? MemberIdOfInstance(string instanceId) => _members.IdOfInstance(instanceId);

    public bool IsLeader(string memberId) => LeaderId == memberId;

    /// <summary>Checks whether a client may act as this member.</summary>
    public ErrorCode CheckMember(string memberId, string? instanceId)
    {
        if (instanceId is not null)
        {
            string? current = _members.IdOfInstance(instanceId);
            if (current is null)
            {
                return ErrorCode.UnknownMemberId;
            }

            if (current != memberId)
            {
                return ErrorCode.FencedInstanceId;
            }
        }

        return _members.Contains(memberId) ? ErrorCode.None : ErrorCode.UnknownMemberId;
    }

    public override ErrorCode CheckOffsetCommit(string memberId, string? instanceId, int memberEpoch, bool isTransactional, short apiVersion)
    {
        if (State == ClassicGroupState.Dead)
        {
            return ErrorCode.CoordinatorNotAvailable;
        }

        if (memberEpoch < 0 && IsEmpty)
        {
            return ErrorCode.None;
        }

        if (memberEpoch >= 0 || memberId.Length > 0 || instanceId is not null)
        {
            ErrorCode error = CheckMember(memberId, instanceId);
            if (error != ErrorCode.None)
            {
                return error;
            }

            if (memberEpoch != Generation)
            {
                return ErrorCode.IllegalGeneration;
            }
        }
        else if (!isTransactional)
        {
            return ErrorCode.UnknownMemberId;
        }

        // The member knows the generation, so it has received its join response and may soon own partitions other than those it is committing for.
        bool isBetween = State == ClassicGroupState.CompletingRebalance && !isTransactional;
        return isBetween ? ErrorCode.RebalanceInProgress : ErrorCode.None;
    }

    public override ErrorCode CheckOffsetFetch(string? memberId, int memberEpoch) =>
        State == ClassicGroupState.Dead ? ErrorCode.GroupIdNotFound : ErrorCode.None;

    public override ErrorCode CheckOffsetDelete() => State switch
    {
        ClassicGroupState.Dead => ErrorCode.GroupIdNotFound,
        ClassicGroupState.Empty => ErrorCode.None,
        _ => IsOfConsumers ? ErrorCode.None : ErrorCode.NonEmptyGroup,
    };

    public override ErrorCode CheckDelete() => State switch
    {
        ClassicGroupState.Dead => ErrorCode.GroupIdNotFound,
        ClassicGroupState.Empty => ErrorCode.None,
        _ => ErrorCode.NonEmptyGroup,
    };

    /// <summary>Consumers whose subscriptions cannot be read may be subscribed to any topic.</summary>
    public override bool IsSubscribedTo(string topic) => _topics?.Contains(topic) ?? IsOfConsumers;

    internal override IEnumerable<string> TopicsToCommit => _topics ?? [];

    public override long? RetentionBase(string topic, long commitTimestampMs, long nowMs)
    {
        if (IsSubscribedTo(topic))
        {
            return null;
        }

        if (_protocolType is null)
        {
            return commitTimestampMs;
        }

        if (IsEmpty)
        {
            return StateTimestampMs ?? commitTimestampMs;
        }

        return IsOfConsumers && _topics is not null && State == ClassicGroupState.Stable ? commitTimestampMs : null;
    }

    public override void AppendTombstones(Decision decision)
    {
        decision.Append(ClassicGroupRecords.Tombstone(Id));

        // Not sooner: Apache Kafka fails on the tombstones of one type while the id belongs to a group of another.
        Shadowed?.AppendTombstones(decision);
    }

    public override void OnOffsetCommit(string memberId, Decision decision)
    {
        bool isInSession = State is ClassicGroupState.Stable or ClassicGroupState.PreparingRebalance;
        if (isInSession && _members.Find(memberId) is ClassicMember member)
        {
            decision.SetTimer(ClassicSessions.TimerOf(this, memberId), member.SessionTimeoutMs);
        }
    }

    internal void MoveTo(ClassicGroupState state, long nowMs)
    {
        PreviousState = State;
        State = state;
        StateTimestampMs = nowMs;
    }

    /// <summary>Ends the join phase: the current members form the next generation.</summary>
    internal void BeginGeneration(long nowMs)
    {
        Generation++;
        SelectProtocol();
        _pendingSyncs.Clear();
        MoveTo(_members.Count == 0 ? ClassicGroupState.Empty : ClassicGroupState.CompletingRebalance, nowMs);
        if (IsDisposable)
        {
            _members = NoMembers;
            _pendingMembers = NoIds;
            _pendingSyncs = NoIds;
        }
    }

    /// <summary>Whether a member of this protocol type and with these protocols can join the group.</summary>
    internal bool Supports(string protocolType, ImmutableArray<ClassicProtocol> protocols) =>
        IsEmpty
            ? protocolType.Length > 0 && protocols.Length > 0
            : protocolType == _protocolType && _members.Share(protocols);

    internal string ProtocolOfNextGeneration() => _members.SelectProtocol();

    internal void Add(ClassicMember member)
    {
        if (_members.Count == 0)
        {
            _protocolType = member.ProtocolType;
        }

        EnsureTables();
        _members.Add(member);
        _pendingMembers.Remove(member.Id);
        LeaderId ??= member.Id;
    }

    internal ClassicMember? Remove(string memberId)
    {
        ClassicMember? removed = _members.Remove(memberId);
        _pendingMembers.Remove(memberId);
        _pendingSyncs.Remove(memberId);
        if (IsLeader(memberId))
        {
            LeaderId = _members.Count == 0 ? null : _members.All[0].Id;
        }

        return removed;
    }

    /// <summary>Continues a static member under another id. If it was the leader, it stays the leader.</summary>
    internal ClassicMember Replace(ClassicMember member, string newId)
    {
        ClassicMember successor = member.WithId(newId);
        _members.Replace(member, successor);
        if (_pendingSyncs.Remove(member.Id))
        {
            _pendingSyncs.Add(newId);
        }

        if (IsLeader(member.Id))
        {
            LeaderId = newId;
        }

        return successor;
    }

    internal void Update(ClassicMember member, ImmutableArray<ClassicProtocol> protocols, int sessionTimeoutMs, int rebalanceTimeoutMs)
    {
        EnsureTables();
        _members.SetProtocols(member, protocols);
        member.SessionTimeoutMs = sessionTimeoutMs;
        member.RebalanceTimeoutMs = rebalanceTimeoutMs;
    }

    internal void SetJoin(ClassicMember member, JoinAttempt? join)
    {
        if (_members.Find(member.Id) == member)
        {
            _members.SetJoin(member, join);
        }
        else
        {
            member.Join = join;
        }
    }

    internal void AddPendingMember(string memberId)
    {
        EnsureTables();
        _pendingMembers.Add(memberId);
    }

    internal bool IsPendingMember(string memberId) => _pendingMembers.Contains(memberId);

    internal void AddPendingSync(string memberId)
    {
        EnsureTables();
        _pendingSyncs.Add(memberId);
    }

    internal void RemovePendingSync(string memberId) => _pendingSyncs.Remove(memberId);

    internal void ClearPendingSyncs() => _pendingSyncs.Clear();

    /// <summary>Makes sure that the leader is a member that has joined. Returns false if no member has.</summary>
    internal bool ElectJoinedLeader()
    {
        if (LeaderId is not null && _members.Find(LeaderId) is { AwaitsJoin: true })
        {
            return true;
        }

        ClassicMember? joined = _members.AwaitingJoin == 0 ? null : _members.All.First(member => member.AwaitsJoin);
        LeaderId = joined?.Id ?? LeaderId;
        return joined is not null;
    }

    private void EnsureTables()
    {
        if (!HasTables)
        {
            _members = new ClassicMembers();
            _pendingMembers = new HashSet<string>(StringComparer.Ordinal);
            _pendingSyncs = new HashSet<string>(StringComparer.Ordinal);
        }
    }

    private void SelectProtocol()
    {
        ProtocolName = _members.Count == 0 ? null : _members.SelectProtocol();
        _topics = null;
        if (!IsOfConsumers)
        {
            return;
        }

        if (ProtocolName is null)
        {
            _topics = [];
        }
        else if (SubscribedTopics.TryRead(_members.All, ProtocolName, out ImmutableHashSet<string>? topics))
        {
            _topics = topics;
        }
    }
}
