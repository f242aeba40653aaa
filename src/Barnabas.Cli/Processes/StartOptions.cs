using System.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Processes;

/// <summary>Where a start command runs its server: in this process, as a daemon, or as a Windows service. Created for one command.</summary>
internal sealed class StartOptions(ServerKind kind)
{
    /// <summary>A recovery or an import can take longer, and so can the wait for a quorum whose other nodes the same script starts next.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(15);

    private readonly Option<bool> _daemon = new(Daemon.Flags[0], Daemon.Flags[1])
    {
        Description = $"Runs it in the background, and returns when it is ready. It logs to {kind.LogName}, in the directory LOG_DIR if that is set.",
        Arity = ArgumentArity.Zero,
    };

    private readonly Option<bool> _service = new("--windows-service")
    {
        Description = "For the command line of a Windows service. Relative paths are resolved against the directory of the configuration file.",
        Arity = ArgumentArity.Zero,
    };

    public void AddTo(Command command)
    {
        command.Add(_daemon);
        command.Add(_service);
    }

    /// <param name="parsed">The command line.</param>
    /// <param name="file">The full path of the configuration file, if there is one.</param>
    /// <param name="serve">Runs the server in this process until the token is cancelled, and returns the exit code.</param>
    /// <param name="cancellation">Stops a server in the foreground.</param>
    public Task<int> RunAsync(ParseResult parsed, string? file, Func<CancellationToken, Task<int>> serve, CancellationToken cancellation)
    {
        if (parsed.GetValue(_service))
        {
            return Task.FromResult(RunService(parsed, file, stop => ServeAsync(serve, stop)));
        }

        return parsed.GetValue(_daemon) ? StartDaemonAsync(parsed, cancellation) : ServeAsync(serve, cancellation);
    }

    private static async Task<int> ServeAsync(Func<CancellationToken, Task<int>> serve, CancellationToken cancellation)
    {
        Console.SetOut(new ForgivingWriter(Console.Out));
        Console.SetError(new ForgivingWriter(Console.Error));
        using IDisposable? rotation = Daemon.OwnLog is { } log ? LogRotation.Start(log, TimeProvider.System) : null;
        return await serve(cancellation);
    }

    private int RunService(ParseResult parsed, string? file, Func<CancellationToken, Task<int>> serve)
    {
        if (OperatingSystem.IsWindows() && file is not null && !parsed.GetValue(_daemon))
        {
            return WindowsService.Run(Path.GetDirectoryName(file)!, kind.LogName, serve);
        }

        Console.Error.WriteLine($"barnabas: {_service.Name} needs Windows and a configuration file, and cannot be combined with {_daemon.Name}.");
        return 1;
    }

    private async Task<int> StartDaemonAsync(ParseResult parsed, CancellationToken cancellation)
    {
        string log = Path.Combine(Daemon.LogDirectory, kind.LogName);
        try
        {
            using var daemon = Daemon.Start([.. parsed.Tokens.Select(static token => token.Value).Where(static word => !Daemon.Flags.Contains(word))], log);
            var state = await daemon.WaitAsync(kind, StartTimeout, TimeProvider.System, cancellation);
            if (state == DaemonState.Exited)
            {
                Console.Error.WriteLine($"The {kind.Name} did not start; its log is {log}");
                Console.Error.WriteLine(daemon.Failure);
                return 1;
            }

            if (state == DaemonState.Starting)
            {
                Console.Error.WriteLine($"The server is still starting; its log is {log}");
                return 0;
            }

            foreach (string line in daemon.Lines)
            {
                Console.WriteLine(line);
            }

            Console.WriteLine($"It runs in the background as process {daemon.Id}; its log is {log}");
            return 0;
        }
        catch (ToolException failure)
        {
            Console.Error.WriteLine($"barnabas: {failure.Message}");
            return 1;
        }
    }
}
