namespace Barnabas.Broker.Quotas;

/// <summary>
/// Measures a rate as Apache Kafka does: over several samples of equal length, the last of which has just begun. After an idle period, it allows a burst as
/// large as the limit for all samples together. It reads no clock, and its owner synchronizes access.
/// </summary>
internal sealed class SampledRate(int samples, long sampleMs) : IUsage
{
    private readonly Queue<(long Begin, long Amount)> _finished = new();
    private (long Begin, long Amount) _current;

    /// <summary>The shortest time that the rate is measured over: a measurement that has just begun counts as if nothing had happened before.</summary>
    public long WindowMs => Math.Max(samples - 1, 1) * sampleMs;

    public void Record(long amount, long nowMs)
    {
        if (nowMs - _current.Begin >= sampleMs)
        {
            if (_current.Amount > 0)
            {
                _finished.Enqueue(_current);
            }

            _current = (nowMs, 0);
        }

        _current.Amount += amount;
        while (_finished.TryPeek(out var oldest) && IsOver(oldest.Begin, nowMs))
        {
            _finished.Dequeue();
        }
    }

    /// <summary>Returns how long to pause, in whole samples, until the rate is within the limit; 0 if it is now.</summary>
    public long WaitMs(long perSecond, long nowMs)
    {
        long rest = 0;
        while (DelayMs(perSecond, nowMs + rest) > 0)
        {
            rest += sampleMs;
        }

        return rest;
    }

    /// <summary>Returns how much longer the recorded amount would have taken at the limit; 0 if the rate is within it.</summary>
    public double DelayMs(double perSecond, long nowMs)
    {
        (long begin, long amount) = IsOver(_current.Begin, nowMs) ? (nowMs, 0) : _current;
        foreach (var sample in _finished)
        {
            if (!IsOver(sample.Begin, nowMs))
            {
                amount += sample.Amount;
                begin = Math.Min(begin, sample.Begin);
            }
        }

        return amount == 0 ? 0 : Math.Max(0, (amount * 1000.0 / perSecond) - Math.Max(nowMs - begin, WindowMs));
    }

    public bool IsIdle(long nowMs) => IsOver(_current.Begin, nowMs);

    private bool IsOver(long begin, long nowMs) => nowMs - begin >= samples * sampleMs;
}
