using Barnabas.Churn;

/// <summary>
/// Runs inside the broker, which loads this assembly through DOTNET_STARTUP_HOOKS, so any release can be measured.
/// The runtime requires this name, without a namespace.
/// </summary>
internal static class StartupHook
{
    public static void Initialize()
    {
        string path = Environment.GetEnvironmentVariable("CHURN_REPORT")
            ?? throw new InvalidOperationException("Set CHURN_REPORT to the file for the figures.");
        new Thread(() => MemoryReport.WriteEveryMinute(path)) { IsBackground = true }.Start();
    }
}
