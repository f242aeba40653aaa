namespace Barnabas.Broker.Partitions;

/// <summary>What a leader knows about one follower, from its fetches. Owned by its <see cref="LeaderState"/>.</summary>
/// <param name="brokerId">The follower.</param>
/// <param name="caughtUpMs">The start of the leader epoch for a member of the ISR, which gives it time to come back; otherwise <see cref="Never"/>.</param>
internal sealed class Follower(int brokerId, long caughtUpMs)
{
    public const long Unknown = -1;

    /// <summary>Far in the past, because a clock may start at 0.</summary>
    public const long Never = long.MinValue / 2;

    /// <summary>The leader's log end offset at the follower's last fetch.</summary>
    private long _leaderEndThen;

    private long _lastFetchMs = Never;

    public int BrokerId { get; } = brokerId;

    /// <summary>The follower's last fetch offset: it has everything below. Unknown before its first fetch in this leader epoch.</summary>
    public long End { get; private set; } = Unknown;

    public long LogStart { get; private set; } = Unknown;

    /// <summary>The broker epoch of its last fetch; <see cref="Unknown"/> if that version of Fetch has none.</summary>
    public long BrokerEpoch { get; private set; } = Unknown;

    /// <summary>Whether its broker has withdrawn the replica: it may fetch, but it can neither join the ISR nor be waited for.</summary>
    public bool IsWithdrawn { get; set; }

    /// <summary>When the follower last had everything that the leader had at that time.</summary>
    public long CaughtUpMs { get; private set; } = caughtUpMs;

    public void OnFetch(FollowerFetch fetch, long leaderEnd, long nowMs)
    {
        if (fetch.Offset >= leaderEnd)
        {
            CaughtUpMs = Math.Max(CaughtUpMs, nowMs);
        }
        else if (fetch.Offset >= _leaderEndThen)
        {
            // Under constant load a follower never has the very last record, but it has what was there at its last fetch.
            CaughtUpMs = Math.Max(CaughtUpMs, _lastFetchMs);
        }

        (End, LogStart, BrokerEpoch) = (fetch.Offset, fetch.LogStart, fetch.BrokerEpoch);
        _leaderEndThen = Math.Max(_leaderEndThen, leaderEnd);
        _lastFetchMs = nowMs;
    }

    /// <summary>Called when the follower leaves the ISR. It does not rejoin before its next fetch, because it may never send one.</summary>
    public void OnLeft() => (End, CaughtUpMs, _lastFetchMs) = (Unknown, Never, Never);

    public bool IsCaughtUp(long leaderEnd, long nowMs, long maxLagMs) => End == leaderEnd || nowMs - CaughtUpMs <= maxLagMs;
}
