namespace Barnabas.Broker.Partitions;

/// <summary>What a leader knows about one follower, from its fetches and confirmations. Owned by its <see cref="LeaderState"/>.</summary>
/// <param name="brokerId">The follower.</param>
/// <param name="caughtUpMs">The start of the leader epoch for a member of the ISR, which gives it time to come back; otherwise <see cref="Never"/>.</param>
internal sealed class Follower(int brokerId, long caughtUpMs)
{
    public const long Unknown = -1;

    /// <summary>Far in the past, because a clock may start at 0.</summary>
    public const long Never = long.MinValue / 2;

    /// <summary>A long poll, or a follower that is finishing a truncation, reads the same records a few times.</summary>
    private const int SuspiciousSends = 4;

    /// <summary>How many times the records at <see cref="_received"/> were sent.</summary>
    private int _sends;

    /// <summary>The follower's last fetch offset.</summary>
    private long _received = Unknown;

    /// <summary>The run of the last fetch. Null if that fetch was not ahead of the follower's flushes.</summary>
    private long? _run;

    /// <summary>The furthest that the follower has stored in its latest run. A confirmation may arrive before its fetch is read.</summary>
    private (long BrokerEpoch, StoredEnd Stored)? _confirmed;

    /// <summary>The follower counts as caught up at this time as soon as it has stored the records below this offset.</summary>
    private (long Offset, long AtMs)? _catchUp;

    /// <summary>The leader's log end offset at the follower's last fetch.</summary>
    private long _leaderEndThen;

    private long _lastFetchMs = Never;
    private long _caughtUpMs = caughtUpMs;

    /// <summary>The last fetch, which the follower's session repeats for as long as it is at the end of the log.</summary>
    private IStandingFetch? _standing;

    private CopyDelay _delay;

    public int BrokerId { get; } = brokerId;

    /// <summary>The follower has stored every record below this offset. Unknown before its first fetch in this leader epoch.</summary>
    public long End { get; private set; } = Unknown;

    public long LogStart { get; private set; } = Unknown;

    /// <summary>The broker epoch of its last fetch; <see cref="Unknown"/> if that version of Fetch has none.</summary>
    public long BrokerEpoch { get; private set; } = Unknown;

    /// <summary>Whether the partition's replicas include it. In ZooKeeper mode, the ISR can name others for a moment.</summary>
    public bool IsAssigned { get; set; }

    /// <summary>Whether its broker or the controller has withdrawn the replica, so that it cannot join the ISR.</summary>
    public bool IsWithdrawn { get; set; }

    /// <summary>Whether a reassignment is adding the replica.</summary>
    public bool IsAdding { get; set; }

    /// <summary>Whether it has been outside the ISR since its broker was sick.</summary>
    public bool IsBypassed { get; set; }

    /// <inheritdoc cref="FollowerFetch.WaitsForMore"/>
    public bool WaitsForMore { get; private set; }

    public ref CopyDelay Delay => ref _delay;

    /// <summary>When the follower last had everything that the leader had at that time.</summary>
    public long CaughtUpMs => End < _received ? _caughtUpMs : Math.Max(_caughtUpMs, RepeatedAtMs);

    /// <summary>Whether it has fetched records since it left the ISR, and has yet to catch up with storing them. Its flush may hang.</summary>
    public bool OwesFlush => End < _received && _caughtUpMs == Never;

    /// <summary>Whether it keeps asking for records that it has got. True ever more rarely while that lasts.</summary>
    public bool SeemsToRejectRecords => _sends >= SuspiciousSends && int.IsPow2(_sends);

    /// <summary>A repetition from before the last fetch says nothing about the log as it was then.</summary>
    private long RepeatedAtMs => _standing?.RepeatedAtMs is { } repeated && repeated > _lastFetchMs ? repeated : Never;

    public void OnFetch(FollowerFetch fetch, long leaderEnd, long nowMs)
    {
        _caughtUpMs = CaughtUpMs;
        _lastFetchMs = Math.Max(_lastFetchMs, RepeatedAtMs);
        _sends = (fetch.Offset == _received ? _sends : 0) + Math.Sign(fetch.SentBytes);
        _received = fetch.Offset;
        _run = fetch.Stored?.Run;
        End = Math.Clamp(fetch.Stored?.Offset ?? fetch.Offset, 0, fetch.Offset);
        LogStart = fetch.LogStart;
        BrokerEpoch = fetch.BrokerEpoch;
        if (fetch.Stored is { } stored)
        {
            OnConfirmation(fetch.BrokerEpoch, stored);
        }

        CatchUpIfStored();
        if (ReceivedAllAtMs(fetch.Offset, leaderEnd, nowMs) is not Never and long atMs && (_catchUp is null || End == fetch.Offset))
        {
            _catchUp = (fetch.Offset, atMs);
            CatchUpIfStored();
        }

        _leaderEndThen = Math.Max(_leaderEndThen, leaderEnd);
        _lastFetchMs = nowMs;
        WaitsForMore = fetch.WaitsForMore;
        Stand(fetch.Standing);
    }

    /// <summary>A confirmation counts only while the last fetch is of the same process and run, and only up to that fetch's offset.</summary>
    public void OnConfirmation(long brokerEpoch, StoredEnd stored)
    {
        if (_confirmed is not var (knownEpoch, known) || brokerEpoch != knownEpoch || stored.Run > known.Run
            || (stored.Run == known.Run && stored.Offset > known.Offset))
        {
            _confirmed = (brokerEpoch, stored);
        }

        var (latestEpoch, latest) = _confirmed!.Value;
        if (latestEpoch == BrokerEpoch && latest.Run == _run)
        {
            End = Math.Clamp(latest.Offset, End, _received);
            CatchUpIfStored();
        }
    }

    /// <summary>Called when the follower leaves the ISR. It does not rejoin before its next fetch, because it may never send one.</summary>
    public void OnLeft()
    {
        (End, _caughtUpMs, _lastFetchMs) = (Unknown, Never, Never);
        _received = Unknown;
        _run = null;
        _catchUp = null;
        _delay = default;
        Stand(null);
    }

    /// <summary>A follower is ahead of <paramref name="leaderEnd"/> while the leader's flush is slower than its own.</summary>
    public bool IsCaughtUp(long leaderEnd, long nowMs, long maxLagMs) => End >= leaderEnd || nowMs - CaughtUpMs <= maxLagMs;

    /// <summary>Returns the latest time at which the leader had nothing beyond a fetch offset, as far as that is known.</summary>
    private long ReceivedAllAtMs(long offset, long leaderEnd, long nowMs)
    {
        if (offset >= leaderEnd)
        {
            return nowMs;
        }

        // Under constant load a follower never has the very last record, but it has what was there at its last fetch.
        return offset >= _leaderEndThen ? _lastFetchMs : Never;
    }

    /// <summary>Only stored records count, so a follower whose flush hangs falls behind although it goes on fetching.</summary>
    private void CatchUpIfStored()
    {
        if (_catchUp is var (offset, atMs) && End >= offset)
        {
            _caughtUpMs = Math.Max(_caughtUpMs, atMs);
            _catchUp = null;
        }
    }

    /// <summary>What the previous fetch reported is forgotten, perhaps for a late request of an abandoned session. So its session has to report it again.</summary>
    private void Stand(IStandingFetch? fetch)
    {
        if (_standing != fetch)
        {
            _standing?.MakeDue();
            _standing = fetch;
        }
    }
}
