using Barnabas.Threading;

namespace Barnabas.Broker.Schemas;

/// <summary>The registry's time limits. Each is longer than those of the steps that it waits for.</summary>
internal static class RegistryTimeouts
{
    /// <summary>For a whole call. It outlasts a broker's default session, so that a call survives a failover, and ends before the 30 s that clients wait.</summary>
    public static TimeSpan Call => TimeSpan.FromSeconds(15);

    /// <summary>For the leader's part of a write.</summary>
    public static TimeSpan Write => TimeSpan.FromSeconds(10);

    /// <summary>For a produce request that waits for a schema.</summary>
    public static TimeSpan Validation => TimeSpan.FromSeconds(5);

    /// <summary>For a new leader's high watermark to reach what earlier leaders committed.</summary>
    public static TimeSpan HighWatermark => TimeSpan.FromSeconds(1);

    /// <summary>How often a broker that has used the registry looks for changes by itself.</summary>
    public static TimeSpan Refresh => TimeSpan.FromSeconds(1);

    public static TimeSpan Of(RegistryQueryKind kind) => TimeSpan.FromSeconds(kind switch
    {
        RegistryQueryKind.Probe => 2,
        RegistryQueryKind.Write => 12,
        _ => 5,
    });

    /// <summary>The pause after a failed attempt, the first of which has the number 0.</summary>
    public static TimeSpan Backoff(int attempt) => TimeSpan.FromMilliseconds(ExponentialBackoff.After(attempt + 1, first: 10, max: 320));
}
