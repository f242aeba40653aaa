using System.Runtime.Versioning;
using System.ServiceProcess;

namespace Barnabas.Cli.Processes;

/// <summary>Runs a server under Windows' service control manager. Only this class mentions the library for that, so other systems never load it.</summary>
[SupportedOSPlatform("windows")]
internal sealed class WindowsService : ServiceBase
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _stop = new();
    private readonly string _directory, _logName;
    private readonly Func<CancellationToken, Task<int>> _serve;
    private Task<int>? _serving;

    private WindowsService(string directory, string logName, Func<CancellationToken, Task<int>> serve)
    {
        (_directory, _logName, _serve) = (directory, logName, serve);
        // Windows ignores the name of a service that has a process of its own, and the server has its own log.
        (ServiceName, AutoLog, CanShutdown) = ("barnabas", false, true);
    }

    /// <summary>Returns the exit code when the service has stopped.</summary>
    /// <param name="directory">The base for relative paths, which would otherwise be <c>System32</c>.</param>
    /// <param name="logName">The file that gets the output.</param>
    /// <param name="serve">Runs the server until the token is cancelled.</param>
    public static int Run(string directory, string logName, Func<CancellationToken, Task<int>> serve)
    {
        using var service = new WindowsService(directory, logName, serve);
        // Outside a service, this prints why it cannot run, and returns.
        Run(service);
        return service._serving?.Result ?? 1;
    }

    protected override void OnStart(string[] args)
    {
        Environment.CurrentDirectory = _directory;
        string logs = Directory.CreateDirectory(Environment.GetEnvironmentVariable("LOG_DIR") is { Length: > 0 } named ? named : "logs").FullName;
        Daemon.Detach(Path.Combine(logs, _logName));
        _serving = Task.Run(ServeAsync);
    }

    protected override void OnStop()
    {
        _stop.Cancel();
        while (!_serving!.Wait(ProgressInterval))
        {
            RequestAdditionalTime(2 * ProgressInterval);
        }

        ExitCode = _serving.Result;
    }

    protected override void OnShutdown()
    {
        _stop.Cancel();
        _serving!.Wait();
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _stop.Dispose();
        }

        base.Dispose(disposing);
    }

    private async Task<int> ServeAsync()
    {
        int code = 1;
        try
        {
            code = await _serve(_stop.Token);
        }
        catch (Exception crash)
        {
            Console.Error.WriteLine(crash);
        }

        if (!_stop.IsCancellationRequested)
        {
            // Windows takes its recovery actions, such as a restart, only if the process exits without reporting a stop.
            Environment.Exit(code);
        }

        return code;
    }
}
