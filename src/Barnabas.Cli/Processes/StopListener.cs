using System.Security.Cryptography;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Processes;

/// <summary>
/// Lets the server in this process be found and stopped cleanly: by SIGTERM, SIGHUP or Ctrl-C, and by a named event on Windows, where one process cannot send a
/// signal to another. Lives as long as the server.
/// </summary>
internal sealed class StopListener : IDisposable
{
    private readonly StopSignals _signals;
    private readonly EventWaitHandle? _event;
    private readonly RegisteredWaitHandle? _wait;
    private readonly bool _isRegistered;

    /// <param name="stop">Begins the stop. If it returns false, a signal kills the process.</param>
    public StopListener(Func<bool> stop)
    {
        _signals = StopSignals.Listen(_ => stop());
        string? name = null;
        if (OperatingSystem.IsWindows())
        {
            // Global, so that another login of this user reaches it. Random, so that no other user can create it first.
            name = $@"Global\barnabas-stop-{RandomNumberGenerator.GetHexString(32)}";
            _event = new(initialState: false, EventResetMode.ManualReset, name);
            _wait = ThreadPool.RegisterWaitForSingleObject(_event, (_, _) => stop(), null, Timeout.Infinite, executeOnlyOnce: true);
        }

        _isRegistered = !OperatingSystem.IsLinux() && TryRegister(name);
    }

    public void Dispose()
    {
        _wait?.Unregister(null);
        _event?.Dispose();
        if (_isRegistered)
        {
            ServerRegistry.OfThisUser.Unregister();
        }

        _signals.Dispose();
    }

    private static bool TryRegister(string? stopEvent)
    {
        try
        {
            ServerRegistry.OfThisUser.Register(Environment.GetCommandLineArgs().Skip(1), stopEvent);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine($"The stop command will not find this server, process {Environment.ProcessId}: {e.Message}");
            return false;
        }
    }
}
