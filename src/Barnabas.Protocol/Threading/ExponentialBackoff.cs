namespace Barnabas.Threading;

/// <summary>The formula of every backoff that grows: it doubles with each failure in a row, up to a maximum.</summary>
internal static class ExponentialBackoff
{
    /// <summary>Returns the backoff in the unit of its limits, which are not negative. The first failure is number 1.</summary>
    public static long After(int failures, long first, long max)
    {
        int doublings = Math.Clamp(failures, 1, 64) - 1;
        return first <= max >> doublings ? first << doublings : max;
    }

    /// <inheritdoc cref="After(int, long, long)"/>
    public static TimeSpan After(int failures, TimeSpan first, TimeSpan max) =>
        TimeSpan.FromTicks(After(failures, first.Ticks, max.Ticks));
}
