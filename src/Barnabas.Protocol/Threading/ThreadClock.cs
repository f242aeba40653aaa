using System.Runtime.InteropServices;

namespace Barnabas.Threading;

/// <summary>Reads the processor time of the calling thread, for which .NET has no API. Stateless.</summary>
internal static partial class ThreadClock
{
    private const int LinuxClock = 3, MacClock = 16;

    /// <summary>Null on systems that do not measure it finely enough, such as Windows.</summary>
    public static TimeSpan? Used =>
        (OperatingSystem.IsLinux() || OperatingSystem.IsMacOS())
        && GetTime(OperatingSystem.IsLinux() ? LinuxClock : MacClock, out var time) == 0
            ? TimeSpan.FromTicks((time.Seconds * TimeSpan.TicksPerSecond) + (time.Nanoseconds / TimeSpan.NanosecondsPerTick))
            : null;

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int GetTime(int clock, out TimeSpec time);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct TimeSpec(nint Seconds, nint Nanoseconds);
}
