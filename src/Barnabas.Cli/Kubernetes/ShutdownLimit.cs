namespace Barnabas.Cli.Kubernetes;

/// <summary>
/// Ends a node that hangs in its shutdown. Kubernetes would take days, because a pod's grace period includes the wait for
/// its turn, and the liveness probe no longer runs.
/// </summary>
internal sealed class ShutdownLimit : IDisposable
{
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    private readonly ITimer _timer;
    private readonly CancellationTokenRegistration _start;

    public ShutdownLimit(TimeProvider time, Action exit, CancellationToken stopping)
    {
        _timer = time.CreateTimer(_ => exit(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _start = stopping.Register(() => _timer.Change(Limit, Timeout.InfiniteTimeSpan));
    }

    public static void ExitProcess()
    {
        Console.Error.WriteLine($"barnabas: The node has not stopped within {Limit.TotalMinutes} minutes, and exits uncleanly.");
        Environment.Exit(1);
    }

    public void Dispose()
    {
        _start.Dispose();
        _timer.Dispose();
    }
}
