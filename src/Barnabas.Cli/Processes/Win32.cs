using System.ComponentModel;
using System.Runtime.InteropServices;

namespace Barnabas.Cli.Processes;

/// <summary>What .NET lacks for daemons on Windows. Stateless.</summary>
internal static partial class Win32
{
    private const uint FileAppendData = 0x4, Synchronize = 0x10_0000, OpenAlways = 4;
    private const int StandardOutput = -11, StandardError = -12;

    /// <summary>Appends all output of this process to a file, including what the runtime prints when it crashes.</summary>
    /// <exception cref="Win32Exception">The file cannot be opened.</exception>
    public static void WriteOutputTo(string log)
    {
        // A FileStream only seeks to the end, so two servers would overwrite each other's lines.
        nint file = CreateFile(log, FileAppendData | Synchronize, FileShare.ReadWrite | FileShare.Delete, 0, OpenAlways, 0, 0);
        if (file == -1 || !SetStdHandle(StandardOutput, file) || !SetStdHandle(StandardError, file))
        {
            throw new Win32Exception();
        }

        var writer = TextWriter.Synchronized(new StreamWriter(Console.OpenStandardOutput()) { AutoFlush = true });
        Console.SetOut(writer);
        Console.SetError(writer);
    }

    [LibraryImport("kernel32", EntryPoint = "CreateFileW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    private static partial nint CreateFile(string path, uint access, FileShare share, nint security, uint disposition, uint attributes, nint template);

    [LibraryImport("kernel32", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool SetStdHandle(int which, nint handle);
}
