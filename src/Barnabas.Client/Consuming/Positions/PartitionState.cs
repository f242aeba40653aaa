namespace Barnabas.Client.Consuming.Positions;

/// <summary>
/// Everything that a consumer knows about one assigned partition. Guarded by the lock of its <see cref="Assignment"/>. Every change that may call for a
/// request makes the partition <see cref="Assignment.Active"/>.
/// </summary>
internal sealed class PartitionState(TopicPartition partition, Assignment assignment)
{
    private const int NoReplica = -1;

    private Position? _done;

    /// <summary>Id of the topic that the position belongs to; empty if unknown.</summary>
    private Guid _topicId;

    public TopicPartition Partition { get; } = partition;

    public PositionPhase Phase { get; private set; } = PositionPhase.Unknown;

    /// <summary>The position after the last record returned to the application. Meaningless unless <see cref="HasPosition"/>.</summary>
    public Position Position { get; private set; }

    /// <summary>
    /// After the last record that the application has finished with. Equals <see cref="Position"/>, except while a loop over <c>ReadAllAsync</c> is working on
    /// a record.
    /// </summary>
    public Position Done => _done ?? Position;

    /// <summary>The lowest position that this consumer has had in the partition's current topic; null before the first.</summary>
    public Position? LowestPosition { get; private set; }

    /// <summary>The offset that the application has stored for its commits; null if there is none, or the position has been moved to before it.</summary>
    public OffsetAndMetadata? Stored { get; set; }

    /// <summary>After the last record fetched: ahead of <see cref="Position"/> by the records in the buffer.</summary>
    public Position FetchPosition { get; private set; }

    /// <summary>Which offset to look up while <see cref="Phase"/> is <see cref="PositionPhase.Resetting"/>.</summary>
    public AutoOffsetReset ResetTo { get; private set; }

    /// <summary>The automatic reset whose offset is being looked up; null if there is none, or the application has asked for it.</summary>
    public PositionReset? PendingReset { get; set; }

    /// <summary>
    /// Changes whenever the position is set again, or the partition is revoked and assigned again. Responses to requests from an earlier version are ignored,
    /// and records fetched under one are not returned to the application.
    /// </summary>
    public int Version { get; private set; } = assignment.NextVersion();

    /// <summary>The place in the order of a fetch: lower numbers come first.</summary>
    public long Turn { get; set; }

    /// <summary>Whether the partition is in <see cref="Assignment.Active"/>. Set by the assignment.</summary>
    public bool IsActive { get; set; }

    public bool IsPaused
    {
        get;
        set
        {
            field = value;
            assignment.Activate(this);
        }
    }

    /// <summary>The fetch session that asks for this partition; null if none does.</summary>
    public SessionMembers? Session
    {
        get;
        set
        {
            field?.Remove(Partition);
            field = value;
            field?.Add(Partition);
        }
    }

    /// <summary>The subscription has dropped the topic, but the group has not revoked the partition yet.</summary>
    public bool IsUnsubscribed
    {
        get;
        set
        {
            field = value;
            assignment.Activate(this);
        }
    }

    /// <summary>Nothing is fetched, and nothing in the buffer is returned to the application.</summary>
    public bool IsSuspended => IsPaused || IsUnsubscribed;

    /// <summary>
    /// The application has not asked for records since the partition was assigned or sought to its beginning or end, so no position is looked up yet. That way,
    /// reading starts at an offset committed before the first poll, and no automatic commit overwrites that offset.
    /// </summary>
    public bool IsHeldBack { get; set; }

    /// <summary>
    /// The leader refused a fetch at <see cref="FetchPosition"/>, for example because the log was deleted or truncated there, while earlier records were still
    /// in the buffer. The application gets those first; then the fetch is retried, and its response decides.
    /// </summary>
    public bool EndsWithBuffer { get; set; }

    /// <summary>Number of fetch responses in the buffer that still have records for the application.</summary>
    public int BufferedFetches
    {
        get;
        set
        {
            field = value;
            assignment.Activate(this);
        }
    }

    /// <summary>The application has sought the partition, so its fetch does not wait until the broker responds to one that it is holding.</summary>
    public bool MayOvertake { get; set; }

    /// <summary>Limits the next fetch after fetched records had to be dropped. It grows again with each fetch that the application reads to its end.</summary>
    public long FetchLimitBytes { get; set; } = int.MaxValue;

    /// <summary>A fetch or a position lookup is in flight.</summary>
    public bool IsInFlight => IsLookingUp || Session is { IsInFlight: true };

    /// <summary>A position lookup is in flight.</summary>
    public bool IsLookingUp { get; set; }

    /// <summary>End of the back-off, in milliseconds of the consumer's monotonic clock: no request is sent for the partition before then.</summary>
    public long NotBeforeMs { get; set; }

    /// <summary>When a fetch response last named the partition.</summary>
    public long? RespondedMs { get; set; }

    /// <summary>Whether that response had an error for it.</summary>
    public bool IsRefused { get; set; }

    public long? HighWatermark { get; private set; }

    public long? LastStableOffset { get; private set; }

    public long? LogStartOffset { get; private set; }

    /// <summary>The leader epoch, from the metadata, under which the position was last validated.</summary>
    public int CheckedLeaderEpoch { get; private set; } = -1;

    /// <summary>End of the records that a reader with this isolation level may see, from the last fetch response; null before the first.</summary>
    /// <remarks>A broker without transactions reports no last stable offset.</remarks>
    public long? EndFor(IsolationLevel isolation) =>
        isolation == IsolationLevel.ReadCommitted ? LastStableOffset ?? HighWatermark : HighWatermark;

    /// <summary>Number of records between the position and <see cref="EndFor"/>; null if either is unknown.</summary>
    public long? LagFor(IsolationLevel isolation) => HasPosition && EndFor(isolation) is { } end ? Math.Max(0, end - Position.Offset) : null;

    /// <summary>Number of records between the log start offset and the position; null if either is unknown.</summary>
    public long? Lead => HasPosition && LogStartOffset is { } start ? Math.Max(0, Position.Offset - start) : null;

    public bool HasPosition => Phase is PositionPhase.Validating or PositionPhase.Fetching;

    private int _preferredReplica = NoReplica;

    /// <summary>The replica that the leader advised reading from (KIP-392); null to read from the leader itself.</summary>
    public int? PreferredReplica(long nowMs) => _preferredReplica != NoReplica && nowMs < PreferredUntilMs ? _preferredReplica : null;

    /// <summary>When the advice of <see cref="PreferredReplica"/> expires.</summary>
    public long PreferredUntilMs { get; private set; }

    public void Prefer(int replica, long untilMs)
    {
        _preferredReplica = replica;
        PreferredUntilMs = untilMs;
    }

    /// <returns>Whether a replica was preferred, even if that has expired: a fetch may have been sent to it before.</returns>
    public bool PreferLeader()
    {
        bool hadReplica = _preferredReplica != NoReplica;
        _preferredReplica = NoReplica;
        return hadReplica;
    }

    /// <summary>Moves to a position. Everything fetched or requested before is discarded.</summary>
    public void Seek(Position position)
    {
        if (HasPosition && Stored?.Offset > position.Offset)
        {
            Stored = null;
        }

        Version = assignment.NextVersion();
        LowestPosition = LowestPosition?.Offset <= position.Offset ? LowestPosition : position;
        Position = position;
        FetchPosition = position;
        Phase = PositionPhase.Fetching;
        // A position with a leader epoch is validated against the current leader before it is used.
        CheckedLeaderEpoch = -1;
        Restart();
    }

    /// <summary>Moves to an offset that a broker has to look up. Everything fetched or requested before is discarded.</summary>
    public void Reset(AutoOffsetReset place)
    {
        if (HasPosition)
        {
            Stored = null;
        }

        Version = assignment.NextVersion();
        ResetTo = place;
        Phase = PositionPhase.Resetting;
        Restart();
    }

    /// <summary>A reset that the application has not asked for.</summary>
    public void Reset(AutoOffsetReset place, ResetCause cause)
    {
        Reset(place);
        PendingReset = new(Partition, cause, place, FetchPosition.Offset);
        if (cause == ResetCause.TopicRecreated)
        {
            // The group's offset has gone with the old topic.
            LowestPosition = null;
            assignment.Uncommitted.Add(this);
        }
    }

    /// <summary>The application has taken records.</summary>
    /// <param name="to">The position after the last of them.</param>
    /// <param name="done">The position before the last of them, if the application is still working on it.</param>
    public void Consume(Position to, Position? done = null)
    {
        Position = to;
        _done = done;
    }

    public void RaiseFetchLimit() => FetchLimitBytes = Math.Min(2 * FetchLimitBytes, int.MaxValue);

    /// <summary>Discards what was fetched beyond the position. Unlike <see cref="Seek"/>, it keeps everything that is known about the position.</summary>
    public void DropFetched()
    {
        Version = assignment.NextVersion();
        FetchPosition = Position;
        EndsWithBuffer = false;
        Session = null;
        BufferedFetches = 0;
    }

    /// <summary>The partition is no longer assigned. The new version invalidates this state for any code that still holds it.</summary>
    public void Retire()
    {
        Version = assignment.NextVersion();
        Session = null;
    }

    /// <summary>A fetch response brought records up to <paramref name="to"/>. A negative offset means that the response did not have it.</summary>
    public void Fetched(Position to, long highWatermark, long lastStableOffset, long logStartOffset)
    {
        FetchPosition = to;
        HighWatermark = highWatermark < 0 ? HighWatermark : highWatermark;
        LastStableOffset = lastStableOffset < 0 ? LastStableOffset : lastStableOffset;
        LogStartOffset = logStartOffset < 0 ? LogStartOffset : logStartOffset;
    }

    /// <summary>
    /// Takes the topic's id from the metadata. Returns true if the position belongs to a deleted topic of the same name, so that its offset means nothing in
    /// this one. Returns false while the buffer has records of the partition, because the application gets those first.
    /// </summary>
    public bool IsInAnotherTopic(Guid topicId)
    {
        if (topicId == Guid.Empty || topicId == _topicId || !HasPosition || BufferedFetches > 0)
        {
            return false;
        }

        bool wasAnother = _topicId != Guid.Empty;
        _topicId = topicId;
        return wasAnother;
    }

    /// <summary>The id of the position's topic. A new position belongs to the topic that the metadata has now.</summary>
    public Guid TopicIdOr(Guid current) => _topicId == Guid.Empty ? current : _topicId;

    /// <summary>Whether the position belongs to a deleted topic of the same name. It stays there while the buffer has records.</summary>
    public bool PrecedesTopic(Guid topicId) => topicId != Guid.Empty && _topicId != Guid.Empty && topicId != _topicId;

    /// <summary>The metadata has a leader of this epoch. If it is new, a position that has a leader epoch must be validated; one without cannot be.</summary>
    public void SeeLeader(int leaderEpoch)
    {
        if (leaderEpoch < 0 || leaderEpoch <= CheckedLeaderEpoch)
        {
            return;
        }

        if (Phase == PositionPhase.Fetching && FetchPosition.LeaderEpoch is not null && BufferedFetches == 0)
        {
            Phase = PositionPhase.Validating;
        }
        else if (Phase == PositionPhase.Fetching && FetchPosition.LeaderEpoch is null)
        {
            CheckedLeaderEpoch = leaderEpoch;
        }
    }

    /// <summary>Whether the position is known to be valid in this topic and under this leader.</summary>
    public bool IsCheckedAgainst(Guid topicId, int leaderEpoch) =>
        Phase == PositionPhase.Fetching && leaderEpoch <= CheckedLeaderEpoch && (topicId == Guid.Empty || topicId == _topicId);

    /// <summary>The leader of this epoch has confirmed that its log contains the position.</summary>
    public void Validated(int leaderEpoch)
    {
        CheckedLeaderEpoch = leaderEpoch;
        if (Phase == PositionPhase.Validating)
        {
            Phase = PositionPhase.Fetching;
        }
    }

    private void Restart()
    {
        _topicId = Guid.Empty;
        _done = null;
        PendingReset = null;
        EndsWithBuffer = false;
        IsLookingUp = false;
        Session = null;
        NotBeforeMs = 0;
        BufferedFetches = 0;
        PreferLeader();
        assignment.Activate(this);
    }
}
