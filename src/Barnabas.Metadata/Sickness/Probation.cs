namespace Barnabas.Metadata.Sickness;

/// <summary>
/// The time for which a broker has to be well before it is trusted again. The time doubles with each relapse, so that a
/// broker which is only well without load does not make the cluster flap. Not thread-safe.
/// </summary>
internal sealed class Probation
{
    public const long FirstMs = 10_000;
    public const long MaxMs = 600_000;

    /// <summary>So that rare hiccups do not add up.</summary>
    private const long HalvedAfterMs = 300_000;

    private long _lengthMs;

    /// <summary>Far in the past at first, because a clock may start at 0.</summary>
    public long EndMs { get; private set; } = long.MinValue / 2;

    public bool IsRunning(long nowMs) => nowMs < EndMs;

    /// <summary>Called for each sign of sickness.</summary>
    public void Restart(long nowMs)
    {
        if (!IsRunning(nowMs))
        {
            int halvings = (int)Math.Min((nowMs - EndMs) / HalvedAfterMs, 32);
            _lengthMs = Math.Clamp((2 * _lengthMs) >> halvings, FirstMs, MaxMs);
        }

        EndMs = nowMs + _lengthMs;
    }
}
