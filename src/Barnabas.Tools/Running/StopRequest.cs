using System.Runtime.InteropServices;

namespace Barnabas.Tools.Running;

/// <summary>
/// Interprets signals: the first asks the run to stop cleanly, a later one to exit at once. One request may arrive several times, because <c>timeout</c>
/// signals the process and then its group, and a wrapper may forward what the terminal has sent to both. Thread-safe.
/// </summary>
internal sealed class StopRequest(TimeProvider time)
{
    private const int SignalBase = 128;

    /// <summary>Signals within this time belong to the same request.</summary>
    private static readonly TimeSpan DuplicateWindow = TimeSpan.FromMilliseconds(500);

    /// <summary>A closing session sends SIGHUP through its shell and again when it ends, and nobody is asking for haste.</summary>
    private static readonly TimeSpan HangUpWindow = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private int _number;
    private long _since;
    private volatile bool _hasHungUp;

    /// <summary>
    /// The exit code that shells expect: 129 after SIGHUP, 130 after Ctrl-C, 143 after SIGTERM; null if there was no request.
    /// </summary>
    public int? ExitCode => Volatile.Read(ref _number) is var number and not 0 ? SignalBase + number : null;

    /// <summary>Whether the terminal may be gone.</summary>
    public bool HasHungUp => _hasHungUp;

    /// <summary>Handles a signal.</summary>
    /// <returns>False if the process should exit at once, as without a handler.</returns>
    public bool Take(PosixSignal signal)
    {
        lock (_gate)
        {
            _hasHungUp |= signal == PosixSignal.SIGHUP;
            if (_number != 0)
            {
                return time.GetElapsedTime(_since) < (signal == PosixSignal.SIGHUP ? HangUpWindow : DuplicateWindow);
            }

            _since = time.GetTimestamp();
            Volatile.Write(ref _number, signal switch { PosixSignal.SIGHUP => 1, PosixSignal.SIGINT => 2, _ => 15 });
            return true;
        }
    }
}
