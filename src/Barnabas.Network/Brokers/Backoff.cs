using Barnabas.Threading;

namespace Barnabas.Network.Brokers;

/// <summary>
/// Exponential backoff between an initial and a maximum delay, with 20% jitter (KIP-580). Thread-safe: it locks the random generator that it is given.
/// </summary>
internal readonly struct Backoff(int initialMs, int maxMs, Random random)
{
    private const double Jitter = 0.2;

    /// <summary>Returns the delay in milliseconds after this many consecutive failures, counted from 1.</summary>
    public int After(int failures)
    {
        int longest = Math.Max(maxMs, initialMs);
        double backoff = ExponentialBackoff.After(failures, initialMs, longest);
        double place;
        lock (random)
        {
            place = random.NextDouble();
        }

        return (int)Math.Min(longest, backoff * (1 - Jitter + (place * 2 * Jitter)));
    }
}
