using System.Collections;
using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Cli.Processes;

/// <summary>What .NET lacks for daemons on Windows. Stateless.</summary>
internal static partial class Win32
{
    private const uint CreateNewProcessGroup = 0x200, CreateUnicodeEnvironment = 0x400, CreateNoWindow = 0x0800_0000;
    private const uint FileAppendData = 0x4, Synchronize = 0x10_0000, OpenAlways = 4;
    private const int StandardOutput = -11, StandardError = -12;

    /// <summary>
    /// Starts a command that outlives this console. <see cref="Process.Start()"/> would let it inherit this process's pipes, and whoever reads them would
    /// wait until it exits. Returns the process id.
    /// </summary>
    /// <exception cref="Win32Exception">It cannot be started.</exception>
    public static int Start(IEnumerable<string> command, string log)
    {
        var variables = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().Select(static variable => $"{variable.Key}={variable.Value}");
        string environment = string.Join('\0', variables.Append($"{Daemon.LogVariable}={log}").Order(StringComparer.OrdinalIgnoreCase)) + '\0';
        char[] line = [.. string.Join(' ', command.Select(Quote)), '\0'];
        var startup = new StartupInfo { Size = Marshal.SizeOf<StartupInfo>() };
        const uint Flags = CreateNewProcessGroup | CreateUnicodeEnvironment | CreateNoWindow;
        if (!CreateProcess(null, line, 0, 0, inheritHandles: false, Flags, environment, null, in startup, out var created))
        {
            throw new Win32Exception();
        }

        // The handle of the process stays open, so its id is not reused while this process watches it.
        new SafeWaitHandle(created.Thread, ownsHandle: true).Dispose();
        return created.ProcessId;
    }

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

    /// <summary>Quotes one argument by the rules of <c>CommandLineToArgvW</c>: backslashes are doubled only before a quote.</summary>
    internal static string Quote(string argument)
    {
        var quoted = new StringBuilder("\"");
        int backslashes = 0;
        foreach (char c in argument)
        {
            quoted.Append('\\', c == '"' ? backslashes + 1 : 0).Append(c);
            backslashes = c == '\\' ? backslashes + 1 : 0;
        }

        return quoted.Append('\\', backslashes).Append('"').ToString();
    }

    [LibraryImport("kernel32", EntryPoint = "CreateProcessW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool CreateProcess(
        string? application, [In, Out] char[] commandLine, nint processAttributes, nint threadAttributes, [MarshalAs(UnmanagedType.Bool)] bool inheritHandles,
        uint flags, string environment, string? directory, in StartupInfo startup, out ProcessInformation created);

    [LibraryImport("kernel32", EntryPoint = "CreateFileW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    private static partial nint CreateFile(string path, uint access, FileShare share, nint security, uint disposition, uint attributes, nint template);

    [LibraryImport("kernel32", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool SetStdHandle(int which, nint handle);

    [StructLayout(LayoutKind.Sequential)]
    private struct StartupInfo
    {
        public int Size;
        public nint Reserved, Desktop, Title;
        public int X, Y, Width, Height, Columns, Rows, FillAttribute, Flags;
        public short ShowWindow, ReservedSize;
        public nint ReservedBytes, Input, Output, Error;
    }

    [StructLayout(LayoutKind.Sequential)]
    private struct ProcessInformation
    {
        public nint Process, Thread;
        public int ProcessId, ThreadId;
    }
}
