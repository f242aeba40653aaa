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

    private readonly Lock _gate = new();
    private int _number;
    private long _since;

    /// <summary>The exit code that shells expect: 130 after Ctrl-C, 143 after SIGTERM; null if there was no request.</summary>
    public int? ExitCode => Volatile.Read(ref _number) is var number and not 0 ? SignalBase + number : null;

    /// <summary>Handles a signal.</summary>
    /// <returns>False if the process should exit at once, as without a handler.</returns>
    public bool Take(PosixSignal signal)
    {
        lock (_gate)
        {
            if (_number != 0)
            {
                return time.GetElapsedTime(_since) < DuplicateWindow;
            }

            _since = time.GetTimestamp();
            Volatile.Write(ref _number, signal == PosixSignal.SIGINT ? 2 : 15);
            return true;
        }
    }
}
