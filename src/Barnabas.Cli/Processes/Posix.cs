using System.Runtime.InteropServices;

namespace Barnabas.Cli.Processes;

/// <summary>What .NET lacks for servers on Linux and macOS. Stateless.</summary>
internal static partial class Posix
{
    private const int Search = 1;
    private const int ReadAndWrite = 6;
    private const int OpenFilesOnLinux = 7;
    private const int OpenFilesOnMac = 8;
    private const nuint MostOpenFilesOnMac = 10_240;

    /// <summary>.NET cannot open a file so that every write appends. The shell becomes the command, which keeps its process id.</summary>
    private const string Redirect = """trap '' HUP; log=$1; shift; exec "$@" >>"$log" 2>&1""";

    /// <summary>The id of the user that this process runs as.</summary>
    public static uint User => GetUser();

    /// <summary>A command line that runs a command, and appends its output to a file.</summary>
    public static string[] Appending(string[] command, string log) => ["/bin/sh", "-c", Redirect, "sh", log, .. command];

    /// <summary>Raises the soft limit to the hard one, as the runtime does by itself unless the executable is native.</summary>
    public static void RaiseOpenFileLimit()
    {
        int resource = OperatingSystem.IsMacOS() ? OpenFilesOnMac : OpenFilesOnLinux;
        if (GetLimit(resource, out Limit limit) == 0)
        {
            nuint wanted = OperatingSystem.IsMacOS() ? Math.Min(limit.Hard, MostOpenFilesOnMac) : limit.Hard;

            // After a failure the old limit applies, and a node warns if that is low.
            _ = SetLimit(resource, limit with { Soft = Math.Max(limit.Soft, wanted) });
        }
    }

    /// <summary>Adds the rights of others to the umask, so that they can use no file that this process or its children create.</summary>
    public static void CreateFilesWithoutOthers()
    {
        const uint Others = 0b000_000_111, AllButOwner = 0b000_111_111, All = 0b111_111_111;

        // Only a change returns the present mask.
        _ = SetUmask((SetUmask(AllButOwner) & All) | Others);
    }

    /// <summary>Whether this process may read and write a file or a directory. True on systems other than Linux.</summary>
    public static bool MayWrite(string path) => !OperatingSystem.IsLinux() || Access(path, ReadAndWrite) == 0;

    /// <summary>Whether this process may look for files in a directory. True on systems other than Linux.</summary>
    public static bool MaySearch(string directory) => !OperatingSystem.IsLinux() || Access(directory, Search) == 0;

    /// <summary>The id of the user who owns a file on Linux; null if the system does not tell.</summary>
    public static uint? OwnerOf(string path)
    {
        const int WorkingDirectory = -100, UserMask = 8, UserIndex = 5;

        // Unlike that of stat, this structure is the same on all architectures.
        Span<uint> status = stackalloc uint[64];
        try
        {
            return Statx(WorkingDirectory, path, 0, UserMask, status) == 0 ? status[UserIndex] : null;
        }
        catch (EntryPointNotFoundException)
        {
            // musl has it only since 1.2.5.
            return null;
        }
    }

    /// <summary>Unlike <see cref="Environment.Exit"/>, runs no handlers, which could wait for a thread that has crashed.</summary>
    [LibraryImport("libc", EntryPoint = "_exit")]
    public static partial void ExitAtOnce(int code);

    [LibraryImport("libc", EntryPoint = "access", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Access(string path, int mode);

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Statx(int directory, string path, int flags, uint mask, Span<uint> status);

    [LibraryImport("libc", EntryPoint = "geteuid")]
    private static partial uint GetUser();

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetLimit(int resource, out Limit limit);

    [LibraryImport("libc", EntryPoint = "setrlimit")]
    private static partial int SetLimit(int resource, in Limit limit);

    [LibraryImport("libc", EntryPoint = "umask")]
    private static partial uint SetUmask(uint mask);

    private readonly record struct Limit(nuint Soft, nuint Hard);
}
