using Barnabas.Threading;

namespace Barnabas.ZooKeeper.Ensemble;

/// <summary>The work queue of a server's loop. Thread-safe.</summary>
internal sealed class Mailbox(Threads threads)
{
    private readonly Lock _lock = new();
    private List<Action> _work = [];
    private Completion? _arrived;

    public void Post(Action work)
    {
        lock (_lock)
        {
            _work.Add(work);
            _arrived?.Complete();
            _arrived = null;
        }
    }

    /// <summary>Makes the loop run one more iteration.</summary>
    public void Wake() => Post(static () => { });

    public Task WaitAsync()
    {
        lock (_lock)
        {
            return _work.Count > 0 ? Task.CompletedTask : (_arrived = new(threads)).Value.Task;
        }
    }

    public void RunAll()
    {
        List<Action> work;
        lock (_lock)
        {
            (work, _work) = (_work, []);
        }

        work.ForEach(static step => step());
    }
}
