using Barnabas.Threading;

namespace Barnabas.Coordination.Sharing;

/// <summary>The delay before a record is delivered again (KIP-1395). It doubles with each delivery, up to the maximum. The default is no delay.</summary>
internal readonly record struct ReleaseBackoff(int FirstMs, int MaxMs)
{
    public long DelayMs(int deliveryCount) => ExponentialBackoff.After(deliveryCount, FirstMs, MaxMs);
}
