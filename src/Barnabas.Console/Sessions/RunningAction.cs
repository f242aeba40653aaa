namespace Barnabas.WebConsole.Sessions;

/// <summary>A change in progress, which other requests of its session can watch and stop. Thread-safe.</summary>
internal sealed class RunningAction
{
    private readonly CancellationTokenSource _stop = new();
    private volatile State _state;

    private enum State
    {
        Stoppable,
        Stopped,
        Committed,
    }

    public CancellationToken Stopping => _stop.Token;

    public bool IsStopped => _state == State.Stopped;

    public bool IsCommitted => _state == State.Committed;

    /// <summary>Counts the records that are done; null if the action has no such count.</summary>
    public Func<long>? Done { get; set; }

    /// <summary>Has no effect after <see cref="Commit"/>.</summary>
    public Task StopAsync() => Leave(State.Stopped) ? _stop.CancelAsync() : Task.CompletedTask;

    /// <summary>Called before the step that cannot be taken back.</summary>
    /// <exception cref="OperationCanceledException">The action has been stopped.</exception>
    public void Commit()
    {
        if (!Leave(State.Committed) && IsStopped)
        {
            throw new OperationCanceledException();
        }
    }

    private bool Leave(State next) => Interlocked.CompareExchange(ref _state, next, State.Stoppable) == State.Stoppable;
}
