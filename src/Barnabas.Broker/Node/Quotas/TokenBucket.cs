namespace Barnabas.Broker.Quotas;

/// <summary>
/// A bucket that fills at a rate and may be overdrawn (KIP-599), kept as the time at which it is full again. It reads no clock, and its owner synchronizes
/// access.
/// </summary>
/// <param name="fillMs">How long the empty bucket takes to fill.</param>
internal sealed class TokenBucket(long fillMs) : IUsage
{
    private double _fullAtMs = double.MinValue;
    private double _perSecond;

    public void Take(int tokens, double perSecond, long nowMs)
    {
        FillAt(perSecond, nowMs);
        _fullAtMs += tokens * 1000.0 / perSecond;
    }

    /// <summary>Returns how long the bucket stays overdrawn; 0 if it is not.</summary>
    public double DelayMs(double perSecond, long nowMs)
    {
        FillAt(perSecond, nowMs);
        return Math.Max(0, _fullAtMs - fillMs - nowMs);
    }

    public bool IsIdle(long nowMs) => _fullAtMs <= nowMs;

    /// <summary>A changed limit applies to the missing tokens too, so raising it helps a client that is waiting.</summary>
    private void FillAt(double perSecond, long nowMs)
    {
        _fullAtMs = nowMs + (Math.Max(0, _fullAtMs - nowMs) * (_perSecond / perSecond));
        _perSecond = perSecond;
    }
}
