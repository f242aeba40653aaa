namespace Barnabas.Simulation.Services.Totals;

/// <summary>Holds up work while it is closed. Thread-safe.</summary>
internal sealed class Gate
{
    private TaskCompletionSource? _closed;

    public Task Opened => Volatile.Read(ref _closed)?.Task ?? Task.CompletedTask;

    public void Close() => Interlocked.CompareExchange(ref _closed, new(TaskCreationOptions.RunContinuationsAsynchronously), null);

    public void Open() => Interlocked.Exchange(ref _closed, null)?.SetResult();
}
