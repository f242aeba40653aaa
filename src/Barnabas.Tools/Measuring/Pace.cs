namespace Barnabas.Tools.Measuring;

/// <summary>
/// Limits a loop to <paramref name="perSecond"/> iterations per second, averaged since its creation. Zero or less means no limit. Owned by the loop.
/// </summary>
internal sealed class Pace(double perSecond, TimeProvider time)
{
    /// <summary>Shorter waits are accumulated, because timers are not precise enough for them.</summary>
    private static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(2);

    private readonly long _start = time.GetTimestamp();

    /// <summary>How far ahead of schedule the loop is after this many iterations. Zero if it is not, or only slightly.</summary>
    public TimeSpan Ahead(long rounds)
    {
        if (perSecond <= 0)
        {
            return TimeSpan.Zero;
        }

        var ahead = TimeSpan.FromSeconds(rounds / perSecond) - time.GetElapsedTime(_start);
        return ahead < Shortest ? TimeSpan.Zero : ahead;
    }

    /// <summary>Waits until this many iterations are due.</summary>
    public Task WaitAsync(long rounds, CancellationToken cancellation)
    {
        var ahead = Ahead(rounds);
        return ahead == TimeSpan.Zero ? Task.CompletedTask : Task.Delay(ahead, time, cancellation);
    }
}
