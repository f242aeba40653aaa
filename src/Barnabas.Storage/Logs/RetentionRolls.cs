using Barnabas.Protocol.Copying;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Logs;

/// <summary>
/// Closes a segment before <c>segment.ms</c>, so that its first records do not wait long for its last one to expire. Only an
/// append asks, so an idle log costs nothing. See docs/design/storage.md. Called under the append lock.
/// </summary>
internal sealed class RetentionRolls(LogState state)
{
    /// <summary>The jitter shortens a span by up to a quarter, in so many steps.</summary>
    private const int JitterSteps = 250;

    /// <summary>Drawn when it is first needed.</summary>
    private long _jitter = -1;

    /// <summary>The segment that waits for its turn.</summary>
    private volatile LogSegment? _waiting;

    /// <summary>Whether an append has to call <see cref="TakeTurn"/>. Without the append lock, the result is only an estimate.</summary>
    /// <param name="maxTimestamp">Of the appended batches.</param>
    /// <param name="arrival">Of late batches on a leader. A copy rolls where its original has.</param>
    /// <param name="now">Milliseconds since the epoch.</param>
    public bool IsDue(long maxTimestamp, Arrival? arrival, long now)
    {
        LogConfig config = state.Config;
        LogSegment active = state.Segments.Active;
        if (config is not { RollsForRetention: true, ExpiresByAge: true } || active.Size == 0 || active == _waiting)
        {
            return false;
        }

        if (arrival is { } late)
        {
            return Exceeds(late.TimeMs - state.Arrivals.FirstOf(active), config.WholeSegmentSpanMs);
        }

        // Timestamps outside the retention do not count, or an import of many years would roll at every batch.
        long limit = config.Tiering is null ? config.SegmentSpanMs : config.WholeSegmentSpanMs;
        long first = active.FirstBatchTimestamp() is >= 0 and long stamped ? stamped : active.Created;
        long last = maxTimestamp < 0 ? now : Math.Min(maxTimestamp, now);
        long earliest = Math.Max(now - Math.Max(config.RetentionMs, 2 * limit), 0);
        return Exceeds(last - Math.Max(first, earliest), limit);
    }

    /// <summary>Returns true if the append may roll. Otherwise the directory's maintenance closes the segment later.</summary>
    public bool TakeTurn(LogWriter writer)
    {
        LogSegment active = state.Segments.Active;
        if (state.Home?.Rolls.TakeTurnOr(() => RollIfActive(active, writer)) == false)
        {
            _waiting = active;
            return false;
        }

        return true;
    }

    private bool Exceeds(long spanMs, long limitMs)
    {
        long step = limitMs / (4 * JitterSteps);
        if (spanMs <= limitMs - (step * JitterSteps))
        {
            return false;
        }

        _jitter = _jitter < 0 ? state.Context.Jitter(JitterSteps) : _jitter;
        return spanMs > limitMs - (step * _jitter);
    }

    /// <summary>If the log cannot roll now, its next append asks again.</summary>
    private void RollIfActive(LogSegment segment, LogWriter writer)
    {
        lock (state.AppendLock)
        {
            _waiting = _waiting == segment ? null : _waiting;
            if (state.Phase == LogPhase.Open && state.Segments.Active == segment)
            {
                state.Change(() => writer.RollAt(state.LogEndOffset));
            }
        }

        writer.PostWork();
    }
}
