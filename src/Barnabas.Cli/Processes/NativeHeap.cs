using System.Runtime.InteropServices;

namespace Barnabas.Cli.Processes;

/// <summary>
/// Returns freed native memory to the system. glibc has up to eight arenas for each core, and each keeps the most that it
/// ever held. The runtime's compiler needs megabytes for a moment, on a thread that often gets another arena, so a server
/// would grow for hours. Stateless.
/// </summary>
internal static class NativeHeap
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private delegate int MallocTrim(nuint pad);

    /// <summary>Trims until the result is disposed. Returns null if the C library is not glibc.</summary>
    public static IDisposable? KeepTrimmed(TimeProvider time)
    {
        if (!OperatingSystem.IsLinux() || !NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "malloc_trim", out nint trim))
        {
            return null;
        }

        return time.CreateTimer(_ => Marshal.GetDelegateForFunctionPointer<MallocTrim>(trim)(0), null, Interval, Interval);
    }
}
