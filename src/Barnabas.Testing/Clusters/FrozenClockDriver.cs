using Barnabas.Testing.Time;

namespace Barnabas.Testing.Clusters;

/// <summary>Lets brokers reach agreement while the test's clock is frozen, because elections and retries need time to pass. Thread-safe.</summary>
/// <param name="source">The test's clock, which need not be frozen.</param>
/// <param name="time">The cluster's clock, which it drives.</param>
internal sealed class FrozenClockDriver(TimeProvider source, RunningTime time)
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(10);

    /// <summary>Waits for the work. Meanwhile the cluster's time passes about as fast as real time, whatever the test's clock does.</summary>
    public async Task PassAsync(Task work)
    {
        while (!work.IsCompleted)
        {
            long before = source.GetTimestamp();
            await Task.WhenAny(work, Task.Delay(Step, TimeProvider.System)).ConfigureAwait(false);
            if (source.GetTimestamp() == before)
            {
                time.Advance(Step);
            }
        }

        await work.ConfigureAwait(false);
    }
}
