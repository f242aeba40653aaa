using Barnabas.Client.Records;

namespace Barnabas.Client.Producing;

/// <summary>
/// The unfinished work of <c>Send</c> during one call of a hosted service's handler. The service commits when the call ends, so it
/// first waits until each record is in the buffer, and each record without a callback is acknowledged. Thread-safe.
/// </summary>
internal sealed class HandlerSends : IDisposable
{
    private static readonly AsyncLocal<HandlerSends?> Current = new();

    private readonly Lock _gate = new();
    private List<Task>? _waiting;
    private bool _hasEnded;

    private HandlerSends()
    {
    }

    /// <summary>Applies to the rest of the calling async method, and to the code that this method calls.</summary>
    public static HandlerSends Begin() => Current.Value = new HandlerSends();

    /// <summary>Returns a receiver for a record's outcome, which the service awaits; null if the caller is not part of a running handler.</summary>
    public static TaskCompletionSource<RecordMetadata>? AddDelivery()
    {
        if (Current.Value is null)
        {
            return null;
        }

        var delivery = new TaskCompletionSource<RecordMetadata>(TaskCreationOptions.RunContinuationsAsynchronously);
        return TryAdd(delivery.Task) ? delivery : null;
    }

    /// <summary>Returns false if the caller is not part of a running handler.</summary>
    public static bool TryAdd(Task work)
    {
        if (Current.Value is not { } sends)
        {
            return false;
        }

        lock (sends._gate)
        {
            if (!sends._hasEnded)
            {
                (sends._waiting ??= []).Add(work);
            }

            return !sends._hasEnded;
        }
    }

    /// <summary>Waits for the records that were added since the last call, and throws what their <c>Send</c> could not.</summary>
    public static Task WaitAsync(CancellationToken cancellation)
    {
        if (Current.Value is not { } sends)
        {
            return Task.CompletedTask;
        }

        List<Task>? waiting;
        lock (sends._gate)
        {
            (waiting, sends._waiting) = (sends._waiting, null);
        }

        return waiting is null ? Task.CompletedTask : Task.WhenAll(waiting).WaitAsync(cancellation);
    }

    public void Dispose()
    {
        lock (_gate)
        {
            (_hasEnded, _waiting) = (true, null);
        }
    }
}
