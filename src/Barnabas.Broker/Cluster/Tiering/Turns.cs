using Barnabas.Threading;

namespace Barnabas.Broker.Tiering;

/// <summary>Lets a limited number of tasks run at a time, in the order in which they asked. Thread-safe.</summary>
internal sealed class Turns(Func<int> limit, Threads threads)
{
    private readonly Lock _gate = new();
    private readonly Queue<Completion> _waiting = new();
    private int _running;

    /// <summary>The wait cannot be cancelled, so the work of all callers has to end soon when the node stops.</summary>
    public async Task RunAsync(Func<Task> work)
    {
        var turn = new Completion(threads);
        lock (_gate)
        {
            _waiting.Enqueue(turn);
            Admit();
        }

        await turn.Task.ConfigureAwait(false);
        try
        {
            await work().ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
            {
                _running--;
                Admit();
            }
        }
    }

    private void Admit()
    {
        while (_running < limit() && _waiting.TryDequeue(out Completion next))
        {
            _running++;
            next.Complete();
        }
    }
}
