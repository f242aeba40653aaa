using System.Diagnostics;

namespace Barnabas.ClientComparison;

/// <summary>Measures from the moment at which the comparison started this process. Both read the same monotonic clock.</summary>
internal static class ProcessStart
{
    public const string Variable = "BARNABAS_STARTED_AT";

    public static Dictionary<string, double> Figures() => new()
    {
        ["time, ms"] = Stopwatch.GetElapsedTime(long.Parse(Environment.GetEnvironmentVariable(Variable)!)).TotalMilliseconds,
        ["CPU, ms"] = Environment.CpuUsage.TotalTime.TotalMilliseconds,
    };
}
