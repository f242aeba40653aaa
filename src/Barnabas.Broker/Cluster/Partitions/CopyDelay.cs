namespace Barnabas.Broker.Partitions;

/// <summary>
/// How long records of a partition wait for one follower. It times one record at a time, so that its cost does not depend
/// on the traffic. Owned by its <see cref="Follower"/>.
/// </summary>
internal struct CopyDelay
{
    private bool _isWaiting;
    private long _awaitedEnd;
    private long _sinceMs;

    /// <summary>The longest wait that has ended since the last sample.</summary>
    private long? _endedMs;

    /// <summary>The longest wait in the latest sample that had any.</summary>
    public long Ms { get; private set; }

    /// <summary>Whether a wait has ended within the last sample.</summary>
    public bool HasProgress { get; private set; }

    /// <summary>Whether records have waited within the last sample.</summary>
    public readonly bool IsCurrent => HasProgress || _isWaiting;

    /// <summary>Called when the follower's end or the leader's has changed.</summary>
    public void Update(long followerEnd, long leaderEnd, long nowMs)
    {
        if (_isWaiting && followerEnd >= _awaitedEnd)
        {
            _isWaiting = false;
            _endedMs = Math.Max(_endedMs ?? 0, nowMs - _sinceMs);
        }

        if (!_isWaiting && followerEnd != Follower.Unknown && followerEnd < leaderEnd)
        {
            _isWaiting = true;
            _awaitedEnd = leaderEnd;
            _sinceMs = nowMs;
        }
    }

    public void Sample(long nowMs)
    {
        HasProgress = _endedMs is not null;
        if (IsCurrent)
        {
            Ms = Math.Max(_endedMs ?? 0, _isWaiting ? nowMs - _sinceMs : 0);
        }

        _endedMs = null;
    }
}
