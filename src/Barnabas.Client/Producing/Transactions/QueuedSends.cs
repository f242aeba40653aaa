namespace Barnabas.Client.Producing.Transactions;

/// <summary>
/// The sends of a transaction that still wait for a serializer, metadata or buffer memory. The transaction must not end before them: a commit would miss their
/// failure, and after an abort their records would become part of the next transaction. Thread-safe.
/// </summary>
/// <param name="onUnsent">Called for a send that fails, while it still counts as queued.</param>
internal sealed class QueuedSends(Action<Exception> onUnsent)
{
    private readonly Lock _gate = new();
    private int _count;

    // Both exist only while sends are queued.
    private CancellationTokenSource? _aborted;
    private TaskCompletionSource? _drained;

    /// <summary>Runs the wait of one send. Its token is cancelled if the transaction is aborted.</summary>
    public async Task RunAsync(Func<CancellationToken, Task> append)
    {
        CancellationToken aborted;
        lock (_gate)
        {
            _count++;
            _drained ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            aborted = (_aborted ??= new()).Token;
        }

        try
        {
            await append(aborted).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            onUnsent(failure);
            throw;
        }
        finally
        {
            lock (_gate)
            {
                if (--_count == 0)
                {
                    _drained!.SetResult();
                    (_drained, _aborted) = (null, null);
                }
            }
        }
    }

    /// <summary>Completes when every queued send is in the buffer or has failed.</summary>
    public Task DrainAsync()
    {
        lock (_gate)
        {
            return _drained?.Task ?? Task.CompletedTask;
        }
    }

    /// <summary>Fails the queued sends, and waits until they have left the queue.</summary>
    public Task DropAsync()
    {
        lock (_gate)
        {
            return Task.WhenAll(DrainAsync(), _aborted?.CancelAsync() ?? Task.CompletedTask);
        }
    }
}
