using System.Runtime.InteropServices;

namespace Barnabas.Tools.Running;

/// <summary>
/// Handles the signals that ask a process to stop: Ctrl-C, SIGTERM and SIGHUP. Dispose it after the cleanup, because
/// Windows may then end the process. Thread-safe.
/// </summary>
internal sealed class StopSignals : IDisposable
{
    private readonly Func<PosixSignal, bool> _stop;
    private readonly TaskCompletionSource _cleanedUp = new();
    private PosixSignalRegistration[] _registrations = [];

    /// <param name="stop">Begins the stop. If it returns false, the signal kills the process.</param>
    public StopSignals(Func<PosixSignal, bool> stop) => _stop = stop;

    /// <inheritdoc cref="StopSignals(Func{PosixSignal, bool})"/>
    public static StopSignals Listen(Func<PosixSignal, bool> stop)
    {
        var listener = new StopSignals(stop);

        // The runtime leaves a signal alone that is ignored, as SIGHUP is in a daemon or under nohup.
        PosixSignal[] signals = [PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP];
        listener._registrations = Array.ConvertAll(
            signals, signal => PosixSignalRegistration.Create(signal, context => listener.Handle(context, OperatingSystem.IsWindows())));
        return listener;
    }

    /// <summary>
    /// On Windows, SIGHUP stands for a closed window and SIGTERM for a shutdown. Both end the process when the handler
    /// returns, or after some seconds, so the handler waits for the cleanup.
    /// </summary>
    public void Handle(PosixSignalContext context, bool isWindows)
    {
        context.Cancel = _stop(context.Signal);
        if (isWindows && context.Signal != PosixSignal.SIGINT)
        {
            _cleanedUp.Task.Wait();
        }
    }

    public void Dispose()
    {
        // This comes first, because Windows removes a handler only after it has returned.
        _cleanedUp.TrySetResult();
        Array.ForEach(_registrations, static registration => registration.Dispose());
    }
}
