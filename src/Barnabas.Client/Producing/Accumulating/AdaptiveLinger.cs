namespace Barnabas.Client.Producing.Accumulating;

/// <summary>
/// Decides whether awaited records linger. Lingering pays while records keep arriving as fast as they do without it.
/// Independent callers keep that pace. Callers that wait for their previous send do not, and lingering would only slow
/// them down. So the producer sends at once while it measures the pace, and then tries to linger. Thread-safe; takes its
/// lock about once a millisecond.
/// </summary>
/// <param name="lingerMs">How long a batch waits for more records.</param>
/// <param name="nowMs">A monotonic clock in milliseconds.</param>
internal sealed class AdaptiveLinger(long lingerMs, Func<long> nowMs)
{
    // A measurement gets longer while trials fail. That makes trials rarer, and the pace more exact.
    private const int MinMeasuredRecords = 128;
    private const int MaxMeasuredRecords = 16_384;

    /// <summary>A denser stream is measured for 10 ms to 1.4 s all the same, because the clock has whole milliseconds.</summary>
    private const int MaxMeasuredPerMs = 12;

    /// <summary>After this time without a record, the stream has ended.</summary>
    private const long MaxSilenceMs = 100;

    private readonly Lock _gate = new();
    private volatile PaceTrial? _trial;
    private long _lastMs = nowMs();

    /// <summary>The records of the millisecond <see cref="_lastMs"/>.</summary>
    private int _latest;

    // Guarded by _gate.
    private int _recordsToMeasure = MinMeasuredRecords;
    private long _measuredRecords;
    private long _measuredMs;

    /// <summary>Counts an awaited record, and returns whether it should linger.</summary>
    public bool OnRecord()
    {
        long now = nowMs();
        if (now > Volatile.Read(ref _lastMs))
        {
            Advance(now);
        }

        Interlocked.Increment(ref _latest);
        return _trial is not null;
    }

    private void Advance(long now)
    {
        lock (_gate)
        {
            long elapsedMs = now - _lastMs;
            if (elapsedMs <= 0)
            {
                return;
            }

            Volatile.Write(ref _lastMs, now);
            int records = Interlocked.Exchange(ref _latest, 0);
            if (elapsedMs >= MaxSilenceMs)
            {
                // A silence says nothing about the pace that the callers have while they work.
                _trial = null;
            }
            else if (_trial is { } trial)
            {
                Judge(trial.Add(records, elapsedMs));
            }
            else
            {
                Measure(records, elapsedMs);
            }
        }
    }

    private void Measure(int records, long elapsedMs)
    {
        _measuredRecords += records;
        _measuredMs += elapsedMs;
        if (_measuredRecords < _recordsToMeasure || _measuredMs < _recordsToMeasure / MaxMeasuredPerMs)
        {
            return;
        }

        double pace = (double)_measuredRecords / _measuredMs;
        _trial = pace * lingerMs >= 1 ? new PaceTrial(pace, lingerMs) : null;
        _measuredRecords = 0;
        _measuredMs = 0;
    }

    private void Judge(PaceVerdict verdict)
    {
        if (verdict != PaceVerdict.Kept)
        {
            int records = verdict == PaceVerdict.Slower ? _recordsToMeasure * 2 : _recordsToMeasure / 4;
            _recordsToMeasure = Math.Clamp(records, MinMeasuredRecords, MaxMeasuredRecords);
            _trial = null;
        }
    }
}
