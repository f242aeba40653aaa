using Barnabas.Threading;

namespace Barnabas.Broker.Maintenance;

/// <summary>Limits several threads together to a number of bytes per second, on average since the throttle was created. Thread-safe.</summary>
internal sealed class Throttle(double bytesPerSecond, Threads threads, TimeProvider time)
{
    /// <summary>In seconds. Shorter waits are skipped.</summary>
    private const double MinSeconds = 0.02;
    private const double MaxSeconds = 60;

    private readonly long _started = time.GetTimestamp();
    private long _bytes;

    /// <summary>Counts bytes that were read or written, and waits if the total is ahead of the limit.</summary>
    /// <exception cref="OperationCanceledException">The broker stopped in the meantime.</exception>
    public void Add(long bytes, CancellationToken stopped)
    {
        double due = Interlocked.Add(ref _bytes, bytes) / bytesPerSecond;
        while (due - time.GetElapsedTime(_started).TotalSeconds is > MinSeconds and double ahead)
        {
            threads.Delay(TimeSpan.FromSeconds(Math.Min(ahead, MaxSeconds)), time, stopped).GetAwaiter().GetResult();
        }
    }
}
