using Microsoft.EntityFrameworkCore;

namespace Barnabas.Client.Outbox.Relaying;

/// <summary>Wakes a relay when its own process has saved records, so that it need not wait for its next poll. Thread-safe.</summary>
internal sealed class RelayWakeup
{
    private TaskCompletionSource _next = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes at the next save. Take it before reading the table, so that no save is missed.</summary>
    public Task Next => Volatile.Read(ref _next).Task;

    public void Signal() => Interlocked.Exchange(ref _next, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    public void SignalWhenSaved(DbContext context)
    {
        context.SavedChanges -= OnSaved;
        context.SavedChanges += OnSaved;
    }

    private void OnSaved(object? context, SavedChangesEventArgs saved)
    {
        ((DbContext)context!).SavedChanges -= OnSaved;
        Signal();
    }
}
