using System.Diagnostics;

namespace Barnabas.Kubernetes.Tests.Rig;

/// <summary>A process that appends its output to a file, and dies with the test's process.</summary>
internal sealed class Daemon : IAsyncDisposable
{
    private readonly Process _process = new();

    public Daemon(string log, IEnumerable<string> command)
    {
        string[] redirected = ["sh", "-c", "exec \"$@\" </dev/null >>\"$0\" 2>&1", log, .. command];
        _process.StartInfo = new ProcessStartInfo("setpriv", ["--pdeathsig", "KILL", .. redirected]);
        var started = new TaskCompletionSource();
        // The kernel sends that signal when the starting thread ends, so the thread must not be one of the pool.
        Exited = Task.Factory.StartNew(
            () =>
            {
                _process.Start();
                started.SetResult();
                _process.WaitForExit();
                return _process.ExitCode;
            },
            TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously);
        Task.WaitAny(started.Task, Exited);
    }

    /// <summary>Completes with the exit code.</summary>
    public Task<int> Exited { get; }

    public int Id => _process.Id;

    public async ValueTask DisposeAsync()
    {
        _process.Kill(entireProcessTree: true);
        await Exited;
        _process.Dispose();
    }
}
