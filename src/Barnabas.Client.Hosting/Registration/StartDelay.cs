using Barnabas.Client.Clusters;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Barnabas.Client.Hosting.Registration;

/// <summary>Holds up the host's start for work that should precede the application's first record. Thread-safe.</summary>
internal sealed class StartDelay(TimeProvider time)
{
    public static readonly TimeSpan Max = TimeSpan.FromSeconds(15);

    public static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Enough to try the other bootstrap servers.</summary>
    private static readonly TimeSpan MaxInOutage = TimeSpan.FromSeconds(1);

    /// <summary>A host starts its services in turn, so a cluster that hangs must cost it the full time only once.</summary>
    private volatile bool _hasTimedOut;

    public static void Register(IServiceCollection services) => services.TryAddSingleton(static _ => new StartDelay(TimeProvider.System));

    /// <summary>Returns early if the cluster cannot be reached, because a host also has to start during an outage.</summary>
    public async Task WaitAsync(Task work, ClusterClient cluster, CancellationToken cancellation)
    {
        long start = time.GetTimestamp();
        while (!work.IsCompleted && time.GetElapsedTime(start) < (cluster.LastMetadataError is null && !_hasTimedOut ? Max : MaxInOutage))
        {
            cancellation.ThrowIfCancellationRequested();
            await work.WaitAsync(CheckInterval, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (time.GetElapsedTime(start) >= Max)
        {
            _hasTimedOut = true;
        }
    }
}
