using System.Collections.Concurrent;

namespace Barnabas.Coordination.Runtime;

/// <summary>
/// Runs posted work one item at a time and in order, without a thread of its own. A thread that posts into an empty mailbox runs items until it is empty again,
/// and hands over to another thread if others keep it busy for too long. Thread-safe.
/// </summary>
/// <param name="offload">Runs work on another thread.</param>
/// <param name="onFailure">Receives the exceptions of items. The next item still runs.</param>
internal sealed class Mailbox(Action<Action> offload, Action<Exception> onFailure)
{
    /// <summary>How many items of other threads a posting thread runs before it hands over.</summary>
    private const int MaxAtOnce = 64;

    private readonly ConcurrentQueue<Action> _queue = new();
    private int _waiting;

    /// <summary>Posts work, and runs it on this thread if no other thread is busy with the mailbox.</summary>
    public void Post(Action work)
    {
        _queue.Enqueue(work);
        if (Interlocked.Increment(ref _waiting) == 1)
        {
            Drain();
        }
    }

    /// <summary>Posts work that must run on another thread.</summary>
    public void Offload(Action work)
    {
        _queue.Enqueue(work);
        if (Interlocked.Increment(ref _waiting) == 1)
        {
            offload(Drain);
        }
    }

    private void Drain()
    {
        for (int done = 0; done < MaxAtOnce; done++)
        {
            // The count only increases after an entry is in the queue.
            _queue.TryDequeue(out var work);
            try
            {
                work!();
            }
            catch (Exception error)
            {
                onFailure(error);
            }

            if (Interlocked.Decrement(ref _waiting) == 0)
            {
                return;
            }
        }

        offload(Drain);
    }
}
