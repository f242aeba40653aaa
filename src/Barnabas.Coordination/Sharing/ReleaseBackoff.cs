using Barnabas.Threading;

namespace Barnabas.Coordination.Sharing;

/// <summary>The delay before a record is delivered again (KIP-1395). It doubles with each delivery, up to the maximum. The default is no delay.</summary>
internal readonly record struct ReleaseBackoff(int FirstMs, int MaxMs)
{
    /// <summary>From this delivery on, records travel alone. Ends that are rounded up let them share a range again.</summary>
    private const int FirstRounded = 5;

    private const int RoundingSteps = 16;

    /// <summary>A delay has reached its maximum after this many doublings.</summary>
    private const int MaxDoublings = 32;

    public long DelayMs(int deliveryCount) => ExponentialBackoff.After(deliveryCount, FirstMs, MaxMs);

    /// <summary>Returns the end of a back-off that begins now.</summary>
    public long EndMs(int deliveryCount, long nowMs)
    {
        long delayMs = DelayMs(deliveryCount);
        long stepMs = deliveryCount < FirstRounded ? 1 : Math.Max(delayMs / RoundingSteps, 1);
        return nowMs + delayMs + ((stepMs - ((nowMs + delayMs) % stepMs)) % stepMs);
    }

    /// <summary>Returns the sum of the delays after the first deliveries.</summary>
    public long TotalMs(int deliveries)
    {
        long totalMs = Math.Max(deliveries - MaxDoublings, 0) * DelayMs(deliveries);
        for (int count = 1; count <= Math.Min(deliveries, MaxDoublings); count++)
        {
            totalMs += DelayMs(count);
        }

        return totalMs;
    }
}
