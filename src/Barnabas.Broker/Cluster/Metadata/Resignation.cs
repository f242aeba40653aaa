using Barnabas.Metadata.Sickness;
using Barnabas.Raft.Quorum;

namespace Barnabas.Broker.Metadata;

/// <summary>Decides whether the active controller should make way because its node is sick. A pure state machine, owned by the controller loop.</summary>
internal sealed class Resignation(int nodeId, bool isBroker)
{
    public const int SlowFlushMs = 100;
    public const int MaxSlowFlushes = 8;

    /// <summary>If the others cannot take over after all, the quorum is not without a leader all the time.</summary>
    private const long MinIntervalMs = 60_000;

    /// <summary>A voter fetches at least twice a second.</summary>
    private const long MaxVoterSilenceMs = 2000;

    private long _nextMs = long.MinValue;
    private bool _wasQuick;
    private int _slowFlushes;

    public void BeginTerm()
    {
        _wasQuick = false;
        _slowFlushes = 0;
    }

    /// <summary>Takes the duration of a flush of the metadata log.</summary>
    public void OnFlushed(long durationMs)
    {
        _wasQuick |= durationMs < SlowFlushMs / 4;
        _slowFlushes = durationMs >= SlowFlushMs ? _slowFlushes + 1 : 0;
    }

    /// <summary>Returns the reason to resign now, or null.</summary>
    public string? TakeReason(IReadOnlyList<SickBroker> sick, QuorumDescription quorum, long nowMs, long wallClockMs)
    {
        // A dedicated controller cannot compare its disk with others. Its successor stays if that one is slow from the start.
        string? reason = isBroker
            ? sick.FirstOrDefault(broker => broker.Id == nodeId && !broker.IsRecovering)?.Evidence
            : _wasQuick && _slowFlushes >= MaxSlowFlushes ? $"its disk took {SlowFlushMs} ms or more for {_slowFlushes} flushes in a row" : null;
        if (reason is null || nowMs < _nextMs)
        {
            return null;
        }

        int fit = quorum.Voters.Count(voter => voter.NodeId != nodeId
            && wallClockMs - voter.LastFetchTimestamp < MaxVoterSilenceMs && sick.All(broker => broker.Id != voter.NodeId));
        if (2 * fit <= quorum.Voters.Count)
        {
            return null;
        }

        _nextMs = nowMs + MinIntervalMs;
        return reason;
    }
}
