using Barnabas.Threading;

namespace Barnabas.Broker.Tests.Embedding;

/// <summary>Real threads that know when their nodes are at rest. A wait for a timer or for the network counts as rest. Thread-safe.</summary>
internal sealed class CountingThreads : Threads
{
    private readonly Lock _gate = new();

    // Guarded by the lock: the work that is queued or running.
    private int _unfinished;

    public override Action<Action> Completions => Post;

    /// <summary>Completes when no work is queued or running. No work starts during <paramref name="meanwhile"/>, so it may copy the nodes' files.</summary>
    public Task IdleAsync(Action? meanwhile = null) => QuorumSite.UntilAsync(() =>
    {
        lock (_gate)
        {
            if (_unfinished == 0)
            {
                meanwhile?.Invoke();
            }

            return _unfinished == 0;
        }
    });

    public override void Post(Action work) => System.Post(Counted(work));

    public override Action<Action> Pool(string name, Func<int> limit)
    {
        Action<Action> post = System.Pool(name, limit);
        return work => post(Counted(work));
    }

    public override Task Run(string name, IEnumerable<Task> loop)
    {
        Count(1);
        return System.Run(name, Steps());

        IEnumerable<Task> Steps()
        {
            try
            {
                foreach (Task wait in loop)
                {
                    // The next step counts from the end of the wait, not only when its thread has woken up.
                    Task counted = wait.ContinueWith(_ => Count(1), default, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
                    Count(-1);
                    yield return counted;
                    yield return wait;
                }
            }
            finally
            {
                Count(-1);
            }
        }
    }

    public override bool RunWithin(TimeSpan timeout, Action work) => System.RunWithin(timeout, Counted(work));

    public override void ForEach<T>(IEnumerable<T> items, int limit, Action<T> work) => System.ForEach(items, limit, work);

    public override ValueTask Yield() => System.Yield();

    public override Task Delay(TimeSpan delay, TimeProvider time, CancellationToken cancellation) => System.Delay(delay, time, cancellation);

    public override Task CancelAsync(CancellationTokenSource source) => System.CancelAsync(source);

    private Action Counted(Action work)
    {
        Count(1);
        return () =>
        {
            work();
            Count(-1);
        };
    }

    private void Count(int change)
    {
        lock (_gate)
        {
            _unfinished += change;
        }
    }
}
