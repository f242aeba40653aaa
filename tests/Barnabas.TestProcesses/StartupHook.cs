using System.Runtime;

/// <summary>
/// Prints the settings with which the collector really runs. The runtime calls this class before <c>Main</c> if
/// <c>DOTNET_STARTUP_HOOKS</c> names this assembly, and requires this name without a namespace.
/// </summary>
internal static class StartupHook
{
    public const string Prefix = "Collector: ";

    /// <summary>The latency mode is <c>Interactive</c> for the concurrent collector, and <c>Batch</c> for the blocking one.</summary>
    public static void Initialize() => Console.WriteLine(
        $"{Prefix}server {GCSettings.IsServerGC}, latency mode {GCSettings.LatencyMode}, "
        + $"youngest generation up to {GC.GetConfigurationVariables()["GCGen0MaxBudget"]} bytes");
}
