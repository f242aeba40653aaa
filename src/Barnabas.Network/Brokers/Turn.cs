using Barnabas.Threading;

namespace Barnabas.Network.Brokers;

/// <summary>An asynchronous first-in, first-out lock: one caller at a time has the turn, and the others queue. Thread-safe.</summary>
internal sealed class Turn(Threads threads)
{
    private readonly Queue<Completion> _line = new();
    private bool _isTaken;

    /// <summary>Completes when the caller has the turn, which it has to pass on.</summary>
    /// <exception cref="OperationCanceledException">The caller was cancelled while waiting.</exception>
    public ValueTask TakeAsync(CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        Completion own;
        lock (_line)
        {
            if (!_isTaken)
            {
                _isTaken = true;
                return ValueTask.CompletedTask;
            }

            own = new(threads);
            _line.Enqueue(own);
        }

        return new(WaitAsync(own, cancellation));
    }

    /// <summary>Gives the turn to the next waiter.</summary>
    public void Pass()
    {
        lock (_line)
        {
            _isTaken = _line.TryDequeue(out Completion next);
            if (_isTaken)
            {
                next.Complete();
            }
        }
    }

    private async Task WaitAsync(Completion own, CancellationToken cancellation)
    {
        try
        {
            await own.Task.WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            _ = PassWhenReachedAsync(own);
            throw;
        }
    }

    /// <summary>Keeps a cancelled caller's place in the queue, and passes the turn on when it is reached.</summary>
    private async Task PassWhenReachedAsync(Completion own)
    {
        await own.Task.ConfigureAwait(false);
        Pass();
    }
}
