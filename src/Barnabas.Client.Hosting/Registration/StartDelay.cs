using Barnabas.Client.Clusters;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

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

    private readonly long _created = time.GetTimestamp();

    /// <summary>All waits end within half of it, so that they do not make the start fail.</summary>
    public TimeSpan StartupTimeout { get; init; } = Timeout.InfiniteTimeSpan;

    private bool HostHasTime => StartupTimeout == Timeout.InfiniteTimeSpan || time.GetElapsedTime(_created) < StartupTimeout / 2;

    public static void Register(IServiceCollection services) =>
        services.TryAddSingleton(static provider => new StartDelay(TimeProvider.System) { StartupTimeout = StartupTimeoutOf(provider) });

    /// <summary>Returns early if the cluster cannot be reached, because a host also has to start during an outage.</summary>
    public async Task WaitAsync(Task work, ClusterClient cluster, CancellationToken cancellation)
    {
        long start = time.GetTimestamp();
        while (!work.IsCompleted && HostHasTime
            && time.GetElapsedTime(start) < (cluster.LastMetadataError is null && !_hasTimedOut ? Max : MaxInOutage))
        {
            cancellation.ThrowIfCancellationRequested();
            await work.WaitAsync(CheckInterval, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (time.GetElapsedTime(start) >= Max)
        {
            _hasTimedOut = true;
        }
    }

    /// <summary>By name, because the options are not in the host's abstractions, and the host's package brings twenty others.</summary>
    private static TimeSpan StartupTimeoutOf(IServiceProvider provider)
    {
        const string HostOptions = "Microsoft.Extensions.Hosting.HostOptions, Microsoft.Extensions.Hosting";
        const string Service = $"Microsoft.Extensions.Options.IOptions`1[[{HostOptions}]], Microsoft.Extensions.Options";
        return Type.GetType(Service) is { } service && provider.GetService(service) is IOptions<object> options
            && Type.GetType(HostOptions)?.GetProperty(nameof(StartupTimeout))?.GetValue(options.Value) is TimeSpan timeout
            ? timeout
            : Timeout.InfiniteTimeSpan;
    }
}
