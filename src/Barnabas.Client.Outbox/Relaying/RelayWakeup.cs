using Microsoft.EntityFrameworkCore;

namespace Barnabas.Client.Outbox.Relaying;

/// <summary>Wakes the relays of this process when it has saved records, so that they need not wait for their next poll. Thread-safe.</summary>
internal sealed class RelayWakeup
{
    private TaskCompletionSource _next = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes at the next save. Take it before reading the table, so that no save is missed.</summary>
    public Task Next => Volatile.Read(ref _next).Task;

    public void SignalWhenSaved(DbContext context)
    {
        context.SavedChanges -= OnSaved;
        context.SavedChanges += OnSaved;
    }

    private void OnSaved(object? context, SavedChangesEventArgs saved)
    {
        ((DbContext)context!).SavedChanges -= OnSaved;
        Interlocked.Exchange(ref _next, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }
}
