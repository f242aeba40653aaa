using System.Diagnostics;

namespace Barnabas.LoadGenerator.Load;

/// <summary>What processes on this machine have used together; null if no process is named. Stateless.</summary>
internal static class ProcessUse
{
    public static TimeSpan? Cpu(IReadOnlyList<int> processIds) =>
        Sum(processIds, static process => process.TotalProcessorTime.Ticks) is { } ticks ? TimeSpan.FromTicks(ticks) : null;

    public static long? ResidentBytes(IReadOnlyList<int> processIds) => Sum(processIds, static process => process.WorkingSet64);

    private static long? Sum(IReadOnlyList<int> processIds, Func<Process, long> figure) => processIds.Count == 0 ? null : processIds.Sum(id =>
    {
        using var process = Process.GetProcessById(id);
        return figure(process);
    });
}
