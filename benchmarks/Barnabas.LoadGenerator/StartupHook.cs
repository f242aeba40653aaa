using Barnabas.LoadGenerator.Report;

/// <summary>
/// Runs inside a broker that loads this assembly through DOTNET_STARTUP_HOOKS, so any release can be measured.
/// The runtime requires this name, without a namespace.
/// </summary>
internal static class StartupHook
{
    public static void Initialize()
    {
        string path = Environment.GetEnvironmentVariable("COLLECTIONS")
            ?? throw new InvalidOperationException("Set COLLECTIONS to the file for the collector's pauses.");
        new Thread(() => CollectionLog.WriteEverySecond(path)) { IsBackground = true }.Start();
    }
}
