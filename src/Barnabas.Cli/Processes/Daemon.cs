using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using Barnabas.Tools.Running;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Cli.Processes;

/// <summary>A run of this executable in the background, which appends its output to a log. Disposing of it leaves the process running.</summary>
internal sealed class Daemon : IDisposable
{
    /// <summary>Tells a process that it is a daemon, and where its log is.</summary>
    public const string LogVariable = "BARNABAS_DAEMON_LOG";

    private const string ErrorPrefix = "barnabas: ";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(25);

    private readonly Process _process;
    private readonly string _log;
    private readonly List<string> _lines = [];
    private long _position;

    private Daemon(string[] arguments, string log)
    {
        _log = log;
        Directory.CreateDirectory(Path.GetDirectoryName(log)!);
        // Keep the log of the previous run, because it says why that run died.
        using (var file = new FileStream(log, FileMode.Append, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete))
        {
            _position = file.Length;
        }

        _process = StartProcess([.. Executable(), .. arguments], log);
    }

    /// <summary>The option that asks for a daemon, and its spelling in Apache Kafka's scripts.</summary>
    public static IReadOnlyList<string> Flags { get; } = ["--daemon", "-daemon"];

    /// <summary>Where daemons log: <c>LOG_DIR</c> as with Apache Kafka, or beside <c>bin</c> if a script there started this process.</summary>
    public static string LogDirectory => Path.GetFullPath(
        Environment.GetEnvironmentVariable("LOG_DIR") is { Length: > 0 } named ? named
        : Environment.GetEnvironmentVariable("BARNABAS_HOME") is { Length: > 0 } home ? Path.Combine(home, "logs")
        : UserDirectory("logs"));

    /// <summary>The file that gets this process's output, if it is a daemon or a service.</summary>
    public static string? OwnLog { get; private set; }

    public int Id => _process.Id;

    /// <summary>The daemon's output so far, without log entries, which begin with a timestamp in brackets.</summary>
    public IReadOnlyList<string> Lines => _lines;

    /// <summary>Its last error, once it has exited.</summary>
    public string Failure =>
        _lines.LastOrDefault(static line => line.StartsWith(ErrorPrefix, StringComparison.Ordinal))
        ?? _lines.LastOrDefault(static line => !char.IsWhiteSpace(line[0]))
        ?? "It exited without a message.";

    /// <summary>A directory of this user. It is beside the default data directory, which must contain only partitions.</summary>
    public static string UserDirectory(string purpose) => Path.Combine(
        Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData, Environment.SpecialFolderOption.DoNotVerify), $"barnabas-{purpose}");

    /// <exception cref="ToolException">The log cannot be written, or the process cannot be started.</exception>
    public static Daemon Start(string[] arguments, string log)
    {
        try
        {
            return new(arguments, log);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or Win32Exception)
        {
            string remedy = e is UnauthorizedAccessException ? " To log elsewhere, set LOG_DIR." : "";
            throw new ToolException($"Cannot start a process in the background with the log {log}: {e.Message}{remedy}", e);
        }
    }

    /// <summary>Called by the daemon itself, before it prints anything.</summary>
    public static void Detach(string log)
    {
        Environment.SetEnvironmentVariable(LogVariable, null);
        OwnLog = log;
        if (OperatingSystem.IsWindows())
        {
            Win32.WriteOutputTo(log);
        }
    }

    /// <summary>Waits until the server is ready for clients or has exited. Neither the timeout nor the cancellation stops it.</summary>
    public async Task<DaemonState> WaitAsync(ServerKind kind, TimeSpan timeout, TimeProvider time, CancellationToken cancellation)
    {
        long began = time.GetTimestamp();
        while (true)
        {
            bool hasExited = _process.HasExited;
            ReadNewLines();
            if (hasExited)
            {
                return DaemonState.Exited;
            }

            if (_lines.Any(line => line.StartsWith(kind.Ready, StringComparison.Ordinal)))
            {
                return DaemonState.Ready;
            }

            if (time.GetElapsedTime(began) >= timeout)
            {
                return DaemonState.Starting;
            }

            await Task.Delay(PollInterval, time, cancellation).ConfigureAwait(false);
        }
    }

    public void Dispose() => _process.Dispose();

    /// <summary>This executable, or the runtime and the assembly if it was started that way.</summary>
    private static string[] Executable()
    {
        string beside = Path.Combine(AppContext.BaseDirectory, OperatingSystem.IsWindows() ? "barnabas.exe" : "barnabas");
        return File.Exists(beside) ? [beside]
            : Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet" ? [Environment.ProcessPath!, Environment.GetCommandLineArgs()[0]]
            : [Environment.ProcessPath!];
    }

    /// <summary>
    /// Starts a process that outlives this terminal. The process inherits no handle, because whoever reads this process's
    /// pipes would otherwise wait until the daemon exits.
    /// </summary>
    private static Process StartProcess(string[] command, string log)
    {
        string[] line = OperatingSystem.IsWindows() ? command : Posix.Appending(command, log);
        using SafeFileHandle nothing = File.OpenNullHandle();
        var start = new ProcessStartInfo(line[0], line[1..])
        {
            Environment = { [LogVariable] = log },
            InheritedHandles = [],
            StandardInputHandle = nothing,
            StandardOutputHandle = nothing,
            StandardErrorHandle = nothing,
        };
        if (OperatingSystem.IsWindows())
        {
            // The daemon gets a hidden console, because without a console it would not hear of the system's shutdown.
            start.CreateNoWindow = true;
            start.CreateNewProcessGroup = true;
        }
        else
        {
            start.StartDetached = true;
        }

        return Process.Start(start)!;
    }

    private void ReadNewLines()
    {
        using var file = new FileStream(_log, FileMode.OpenOrCreate, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete) { Position = _position };
        using var read = new MemoryStream();
        file.CopyTo(read);
        var bytes = read.GetBuffer().AsSpan(0, (int)read.Length);
        bytes = bytes[..(bytes.LastIndexOf((byte)'\n') + 1)];
        _position += bytes.Length;
        _lines.AddRange(Encoding.UTF8.GetString(bytes).Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries).Where(static line => line[0] != '['));
    }
}
