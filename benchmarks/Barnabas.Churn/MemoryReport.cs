using System.Globalization;
using System.Runtime;
using System.Runtime.InteropServices;

namespace Barnabas.Churn;

/// <summary>Where the memory of this process is, in MiB. Needs Linux with glibc 2.33 or later.</summary>
internal static class MemoryReport
{
    private const double MiB = 1 << 20;

    public static void WriteEveryMinute(string path)
    {
        File.AppendAllLines(path, ["minute " + string.Join(' ', Measure().Select(figure => figure.Name))]);
        for (int minute = 1; ; minute++)
        {
            Thread.Sleep(TimeSpan.FromMinutes(1));
            var cells = Measure().Select(figure => $"{figure.Value:0.#}".PadLeft(figure.Name.Length));
            File.AppendAllLines(path, [$"{minute,6} {string.Join(' ', cells)}"]);
        }
    }

    private static (string Name, double Value)[] Measure()
    {
        string[] status = File.ReadAllLines("/proc/self/status");
        var collection = GC.GetGCMemoryInfo();
        var malloc = GetMallocInfo();
        return
        [
            ("resident", Status("VmRSS:") / 1024),
            ("anonymous", Status("RssAnon:") / 1024),
            ("files", Status("RssFile:") / 1024),
            // The runtime maps the code that it generates as shared memory.
            ("jit-code", Status("RssShmem:") / 1024),
            ("gc-committed", collection.TotalCommittedBytes / MiB),
            ("gc-heap", collection.HeapSizeBytes / MiB),
            ("gc-live", GC.GetGCMemoryInfo(GCKind.FullBlocking).PromotedBytes / MiB),
            ("collections", GC.CollectionCount(0)),
            ("full", GC.CollectionCount(2)),
            ("malloc-used", (malloc.Used + malloc.Mapped) / MiB),
            ("malloc-free", malloc.Free / MiB),
            ("jit-methods", JitInfo.GetCompiledMethodCount()),
            ("threads", Status("Threads:")),
            ("descriptors", Directory.GetFileSystemEntries("/proc/self/fd").Length),
            ("cpu-seconds", Environment.CpuUsage.TotalTime.TotalSeconds),
        ];

        double Status(string name)
        {
            string line = status.First(line => line.StartsWith(name, StringComparison.Ordinal));
            return double.Parse(line[name.Length..].TrimEnd('k', 'B'), CultureInfo.InvariantCulture);
        }
    }

    [DllImport("libc", EntryPoint = "mallinfo2")]
    private static extern MallocInfo GetMallocInfo();

    /// <summary>The fields hblkhd, uordblks and fordblks of glibc's mallinfo2.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 80)]
    private struct MallocInfo
    {
        [FieldOffset(32)]
        public long Mapped;

        [FieldOffset(56)]
        public long Used;

        [FieldOffset(64)]
        public long Free;
    }
}
