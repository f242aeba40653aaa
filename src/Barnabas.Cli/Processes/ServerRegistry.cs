using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;

namespace Barnabas.Cli.Processes;

/// <summary>
/// The process table of systems without <c>/proc</c>: each server leaves a file that is named after its process id. A killed server's file stays behind,
/// so a file counts only while a process with that id and the same start time runs. Stateless.
/// </summary>
internal sealed class ServerRegistry(string directory) : ProcessTable
{
    public static ServerRegistry OfThisUser { get; } = new(Daemon.UserDirectory("processes"));

    /// <summary>Makes this process visible until it exits, and removes the files of servers that have exited.</summary>
    /// <param name="arguments">The command line without the executable.</param>
    /// <param name="stopEvent">On Windows, the name of the event that stops this process.</param>
    /// <exception cref="IOException">The directory cannot be written.</exception>
    public void Register(IEnumerable<string> arguments, string? stopEvent)
    {
        Directory.CreateDirectory(directory);
        foreach (int exited in Ids().Where(static id => StartOf(id) is null))
        {
            File.Delete(FileOf(exited));
        }

        string file = FileOf(Environment.ProcessId);
        string[] fields = [FormattableString.Invariant($"{StartOf(Environment.ProcessId)}"), stopEvent ?? "", Environment.CurrentDirectory, .. arguments];
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            // An override may contain a password.
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        using (var writer = new StreamWriter(file + ".new", options))
        {
            writer.Write(string.Join('\0', fields));
        }

        File.Move(file + ".new", file, overwrite: true);
    }

    public void Unregister() => File.Delete(FileOf(Environment.ProcessId));

    public override IEnumerable<ServerProcess> All() => Ids().Select(Find).OfType<ServerProcess>();

    public override ServerProcess? Find(int id)
    {
        string[] fields;
        try
        {
            // The server may be deleting the file, which Windows allows only if readers share it.
            using var reader = new StreamReader(new FileStream(FileOf(id), FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
            fields = reader.ReadToEnd().Split('\0');
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // No server has registered with this id, or its file is just being removed.
            return null;
        }

        return fields is [var time, var stopEvent, var workingDirectory, .. var arguments]
            && long.TryParse(time, CultureInfo.InvariantCulture, out long started) && StartOf(id) == started
            && ServerProcess.Parse(id, started, arguments, workingDirectory) is { } server
            ? server with { StopEvent = stopEvent }
            : null;
    }

    public override bool IsRunning(ServerProcess server) => StartOf(server.Id) == server.Started;

    /// <summary>In UTC ticks; null if the process has exited.</summary>
    private static long? StartOf(int id)
    {
        try
        {
            using var process = Process.GetProcessById(id);
            // Windows sets the exit code before it closes the process's files, so HasExited would be early.
            return process.WaitForExit(TimeSpan.Zero) ? null : process.StartTime.ToUniversalTime().Ticks;
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException or Win32Exception)
        {
            // There is no such process, or it belongs to another user.
            return null;
        }
    }

    private int[] Ids() => !Directory.Exists(directory) ? []
        : [.. Directory.EnumerateFiles(directory)
            .Select(static file => int.TryParse(Path.GetFileName(file), NumberStyles.None, CultureInfo.InvariantCulture, out int id) ? id : 0)
            .Where(static id => id > 0)];

    private string FileOf(int id) => Path.Combine(directory, id.ToString(CultureInfo.InvariantCulture));
}
