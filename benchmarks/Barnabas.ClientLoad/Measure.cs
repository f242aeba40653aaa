using System.Diagnostics;
using System.Globalization;

namespace Barnabas.ClientLoad;

/// <summary>Time, CPU and allocated bytes of this process from now on.</summary>
internal sealed class Measure
{
    private readonly TimeSpan _cpuBefore = Environment.CpuUsage.TotalTime;
    private readonly long _allocatedBefore = GC.GetTotalAllocatedBytes(precise: true);
    private readonly long _start = Stopwatch.GetTimestamp();

    private double CpuMicroseconds => (Environment.CpuUsage.TotalTime - _cpuBefore).TotalMicroseconds;

    public string Throughput(long records, double bytes, long failed)
    {
        double seconds = Stopwatch.GetElapsedTime(_start).TotalSeconds;
        double allocated = GC.GetTotalAllocatedBytes(precise: true) - _allocatedBefore;
        return string.Create(
            CultureInfo.InvariantCulture,
            $"barnabas    {records / seconds,12:0} records/s {bytes / seconds / 1e6,9:0.0} MB/s {CpuMicroseconds / records,8:0.000} us CPU/record {allocated / records,8:0.0} B/record failed {failed}");
    }
}
