using System.Runtime.InteropServices;

namespace Barnabas.Storage.Disk;

/// <summary>
/// How many files and connections this process may have open at the same time. The soft limit is raised to the hard limit at the start, so this
/// is what <c>ulimit -Hn</c>, <c>LimitNOFILE</c> of systemd, or <c>--ulimit nofile</c> of a container allows.
/// </summary>
internal static partial class OpenFileLimit
{
    private const int ResourceOnLinux = 7;
    private const int ResourceOnMac = 8;

    /// <summary>Descriptors reserved for assemblies, event queues, listeners, the metadata log and checkpoints.</summary>
    private const int ReservedDescriptors = 192;
    private const int SmallestShare = 16;
    private const int MaxNodeReserve = 1024;

    /// <summary>The limit of this process, or <see cref="int.MaxValue"/> if there is none.</summary>
    public static int OfProcess { get; } = Read();

    /// <summary>
    /// The maximum number of open partition files, and also of connections: each gets half of the descriptors that are not reserved, so that neither can take
    /// the last ones from the other.
    /// </summary>
    public static int Share { get; } = Math.Max((OfProcess - ReservedDescriptors) / 2, SmallestShare);

    /// <summary>The connections that other nodes can open when clients have used up their share. Partition files leave room for them.</summary>
    public static int NodeReserve { get; } = Math.Min(Share / 8, MaxNodeReserve);

    /// <summary>Returns the same failure with advice on what to do about it.</summary>
    internal static IOException Reached(IOException failure) => new(
        $"{failure.Message}. This process may have {OfProcess} files and connections open; raise that limit (ulimit -Hn, LimitNOFILE of a systemd service, --ulimit nofile of a container) and start again.",
        failure)
    {
        HResult = failure.HResult,
    };

    private static int Read() =>
        !OperatingSystem.IsWindows() && GetLimit(OperatingSystem.IsMacOS() ? ResourceOnMac : ResourceOnLinux, out Limit limit) == 0
            ? (int)Math.Min(limit.Soft, int.MaxValue)
            : int.MaxValue;

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetLimit(int resource, out Limit limit);

    [StructLayout(LayoutKind.Sequential)]
    private readonly struct Limit
    {
        public readonly nuint Soft;
        public readonly nuint Hard;
    }
}
