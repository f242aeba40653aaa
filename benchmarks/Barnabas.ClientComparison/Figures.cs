using System.Diagnostics;
using System.Runtime;

namespace Barnabas.ClientComparison;

/// <summary>Measures from its creation: the time, and the CPU of this whole process and of the broker.</summary>
internal sealed class Figures(LoadRun run)
{
    public const string Cpu = "CPU per record, µs";

    private readonly TimeSpan _brokerCpu = CpuOf(run.BrokerPid);
    private readonly TimeSpan _cpu = Environment.CpuUsage.TotalTime;
    private readonly TimeSpan _compiling = JitInfo.GetCompilationTime();
    private readonly long _start = Stopwatch.GetTimestamp();

    public bool IsOver => Stopwatch.GetElapsedTime(_start) >= run.Duration;

    /// <summary>Whether the runtime has spent less than a twentieth of the process's CPU time on compiling.</summary>
    public bool IsWarm => JitInfo.GetCompilationTime() - _compiling < (Environment.CpuUsage.TotalTime - _cpu) / 20;

    public static double Quantile(List<double> values, double share) => values.Order().ElementAt((int)(values.Count * share));

    public Dictionary<string, double> For(long records) => new()
    {
        ["records a second"] = records / Stopwatch.GetElapsedTime(_start).TotalSeconds,
        [Cpu] = (Environment.CpuUsage.TotalTime - _cpu).TotalMicroseconds / records,
        ["broker's CPU per record, µs"] = (CpuOf(run.BrokerPid) - _brokerCpu).TotalMicroseconds / records,
    };

    public Dictionary<string, double> For(List<double> latenciesMs)
    {
        Dictionary<string, double> figures = For(latenciesMs.Count);
        figures["p50 latency, ms"] = Quantile(latenciesMs, 0.5);
        figures["p99 latency, ms"] = Quantile(latenciesMs, 0.99);
        return figures;
    }

    private static TimeSpan CpuOf(int pid)
    {
        using var process = Process.GetProcessById(pid);
        return process.TotalProcessorTime;
    }
}
