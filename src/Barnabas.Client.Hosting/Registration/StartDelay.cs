using Barnabas.Client.Clusters;

namespace Barnabas.Client.Hosting.Registration;

/// <summary>Holds up the host's start for work that should precede the application's first record. Stateless.</summary>
internal static class StartDelay
{
    public static readonly TimeSpan Max = TimeSpan.FromSeconds(15);

    public static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Enough to try the other bootstrap servers.</summary>
    private static readonly TimeSpan MaxInOutage = TimeSpan.FromSeconds(1);

    /// <summary>Returns early if the cluster cannot be reached, because a host also has to start during an outage.</summary>
    public static async Task WaitAsync(Task work, ClusterClient cluster, CancellationToken cancellation)
    {
        TimeProvider time = TimeProvider.System;
        long start = time.GetTimestamp();
        while (!work.IsCompleted && time.GetElapsedTime(start) < (cluster.LastMetadataError is null ? Max : MaxInOutage))
        {
            cancellation.ThrowIfCancellationRequested();
            await work.WaitAsync(CheckInterval, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
