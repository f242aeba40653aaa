namespace Barnabas.Network.Brokers;

/// <summary>A clock for backoff and deadlines that changes of the wall clock do not affect. Immutable.</summary>
internal static class MonotonicClock
{
    extension(TimeProvider time)
    {
        /// <summary>Milliseconds since an arbitrary moment in the past.</summary>
        public long MonotonicMs => (long)time.GetElapsedTime(0).TotalMilliseconds;

        /// <summary>
        /// Returns a source that is cancelled after the given time; never, if the time is too long for a timer, such as <see cref="TimeSpan.MaxValue"/>.
        /// </summary>
        /// <exception cref="ArgumentOutOfRangeException">The time is negative, and not <see cref="Timeout.InfiniteTimeSpan"/>.</exception>
        public CancellationTokenSource Limit(TimeSpan limit) => new(limit.TotalMilliseconds > int.MaxValue ? Timeout.InfiniteTimeSpan : limit, time);
    }
}
