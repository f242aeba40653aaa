using Barnabas.Threading;

namespace Barnabas.Broker.Maintenance;

/// <summary>Limits several threads together to a number of bytes per second, which may change while they wait. Thread-safe.</summary>
internal sealed class Throttle(Func<double> bytesPerSecond, Threads threads, TimeProvider time)
{
    /// <summary>In seconds. Shorter waits are skipped.</summary>
    private const double MinSeconds = 0.02;

    /// <summary>The longest wait before the limit is read again, and the most idle time that may be made up for.</summary>
    private const double MaxSeconds = 0.5;

    private readonly Lock _gate = new();
    private long _updated = time.GetTimestamp();
    private double _bytesAhead;

    /// <summary>Counts bytes that were read or written, and waits if the total is ahead of the limit.</summary>
    /// <exception cref="OperationCanceledException">The broker stopped in the meantime.</exception>
    public void Add(long bytes, CancellationToken stopped)
    {
        for (double ahead = SecondsAhead(bytes); ahead > MinSeconds; ahead = SecondsAhead(0))
        {
            threads.Delay(TimeSpan.FromSeconds(Math.Min(ahead, MaxSeconds)), time, stopped).GetAwaiter().GetResult();
        }
    }

    /// <summary>Like <see cref="Add"/>, without holding a thread.</summary>
    public async ValueTask AddAsync(long bytes, CancellationToken cancellation)
    {
        for (double ahead = SecondsAhead(bytes); ahead > MinSeconds; ahead = SecondsAhead(0))
        {
            await threads.Delay(TimeSpan.FromSeconds(Math.Min(ahead, MaxSeconds)), time, cancellation).ConfigureAwait(false);
        }
    }

    private double SecondsAhead(long bytes)
    {
        double rate = bytesPerSecond();
        if (rate is not (>= 0 and < double.MaxValue))
        {
            return 0;
        }

        lock (_gate)
        {
            long now = time.GetTimestamp();
            double allowed = time.GetElapsedTime(_updated, now).TotalSeconds * rate;
            _updated = now;
            _bytesAhead = Math.Max(_bytesAhead - allowed, -MaxSeconds * rate) + bytes;
            return _bytesAhead / rate;
        }
    }
}
