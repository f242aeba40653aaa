namespace Barnabas.Coordination.Sharing;

/// <summary>
/// Shares a partition's consumers between new records and retries. A retry whose back-off has ended goes first, unless
/// retries have lately failed. So records that always fail take a sixteenth of one member's time while new records are
/// waiting, or every other delivery if jobs take a second. Not thread-safe.
/// </summary>
internal sealed class RetryPace
{
    /// <summary>After a retry has failed, new records go first for this many times its duration.</summary>
    private const int Factor = 16;

    private const int MaxPauseMs = 1000;

    /// <summary>How much of a quiet time is saved up, so that a few failures in a row cause no pause.</summary>
    private const int MaxCreditMs = MaxPauseMs / 2;

    private long _notBeforeMs = long.MinValue;
    private long _deliveredMs;

    /// <summary>
    /// How many records that had kept failing were accepted since a retry last failed. Such records may travel in
    /// deliveries of that size, which therefore double when an outage has ended.
    /// </summary>
    public int Recovered { get; private set; }

    public bool GoesFirst(long nowMs) => nowMs >= _notBeforeMs;

    public void OnDelivered(long nowMs) => _deliveredMs = nowMs;

    public void OnRecovered(long records) => Recovered = (int)Math.Min(Recovered + records, int.MaxValue);

    public void OnFailed(long nowMs)
    {
        long pauseMs = Factor * Math.Max(nowMs - _deliveredMs, 1);
        long fromMs = Math.Max(_notBeforeMs, nowMs - MaxCreditMs);
        _notBeforeMs = Math.Min(fromMs + pauseMs, nowMs + MaxPauseMs);
        Recovered = 0;
    }

    /// <summary>Lets new records go first for a moment, because the next retry cannot be read yet.</summary>
    public void PutOff(long nowMs) => _notBeforeMs = nowMs + MaxCreditMs;
}
