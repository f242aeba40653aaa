using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Processes;

/// <summary>Sends a server the signal that its <see cref="StopListener"/> waits for, or another one. Stateless.</summary>
internal static class StopSignal
{
    public const string Terminate = "TERM", Kill = "KILL";

    /// <summary>How long a command waits for a server to exit.</summary>
    public static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Does nothing if the server has exited.</summary>
    /// <param name="server">The receiver.</param>
    /// <param name="signal">A name that <c>kill -s</c> takes. Windows has only <see cref="Terminate"/> and <see cref="Kill"/>.</param>
    /// <exception cref="ToolException">The signal cannot be sent.</exception>
    public static void Send(ServerProcess server, string signal)
    {
        var table = ProcessTable.OfThisMachine;
        if (table.IsRunning(server) && TrySend(server, signal) is { } problem && table.IsRunning(server))
        {
            throw new ToolException($"Process {server.Id} cannot be stopped: {problem}");
        }
    }

    /// <summary>Returns a server that still runs after <see cref="ExitTimeout"/>, or null if all have exited.</summary>
    public static async Task<ServerProcess?> WaitForExitAsync(IReadOnlyList<ServerProcess> servers, TimeProvider time, CancellationToken cancellation)
    {
        long began = time.GetTimestamp();
        while (servers.FirstOrDefault(ProcessTable.OfThisMachine.IsRunning) is { } running)
        {
            if (time.GetElapsedTime(began) > ExitTimeout)
            {
                return running;
            }

            await Task.Delay(PollInterval, time, cancellation).ConfigureAwait(false);
        }

        return null;
    }

    /// <summary>Returns the reason if it fails.</summary>
    private static string? TrySend(ServerProcess server, string signal)
    {
        try
        {
            switch (signal)
            {
                case Kill:
                    using (var process = Process.GetProcessById(server.Id))
                    {
                        process.Kill();
                    }

                    return null;
                case Terminate when OperatingSystem.IsWindows():
                    // The event is gone if the server is exiting already.
                    if (EventWaitHandle.TryOpenExisting(server.StopEvent!, out var stop))
                    {
                        using (stop)
                        {
                            stop.Set();
                        }
                    }

                    return null;
                case Terminate:
                    using (var process = Process.GetProcessById(server.Id))
                    {
                        // False means that the server has exited.
                        _ = process.Signal(PosixSignal.SIGTERM);
                    }

                    return null;
                default:
                    return OperatingSystem.IsWindows() ? $"Windows has no signal {signal}; use {Terminate} or {Kill}." : SendByShell(server.Id, signal);
            }
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException or Win32Exception or UnauthorizedAccessException)
        {
            return e.Message;
        }
    }

    /// <summary>The numbers of the other signals differ between systems, and the shell knows them.</summary>
    private static string? SendByShell(int id, string signal)
    {
        string[] arguments = ["-c", "kill -s \"${1#SIG}\" \"$2\"", "sh", signal, id.ToString(CultureInfo.InvariantCulture)];
        ProcessTextOutput kill = Process.RunAndCaptureText("/bin/sh", arguments);
        return kill.ExitStatus.ExitCode == 0 ? null : kill.StandardError.Trim();
    }
}
