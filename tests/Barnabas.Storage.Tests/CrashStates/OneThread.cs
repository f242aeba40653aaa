using Barnabas.Threading;

namespace Barnabas.Storage.Tests.CrashStates;

/// <summary>Runs everything on the caller's thread, so that a sequence of operations always has the same steps. Background work waits for <see cref="Drain"/>.</summary>
internal sealed class OneThread : Threads
{
    private readonly Queue<Action> _waiting = new();

    public int Waiting => _waiting.Count;

    public void Drain()
    {
        while (_waiting.TryDequeue(out Action? work))
        {
            work();
        }
    }

    public override void Post(Action work) => _waiting.Enqueue(work);

    public override Action<Action> Pool(string name, Func<int> limit) => Post;

    public override void ForEach<T>(IEnumerable<T> items, int limit, Action<T> work)
    {
        foreach (T item in items)
        {
            try
            {
                work(item);
            }
            catch (Exception failure)
            {
                throw new AggregateException(failure);
            }
        }
    }

    public override Task Run(string name, IEnumerable<Task> loop) => throw new NotSupportedException("The search runs no loops.");

    public override ValueTask Yield() => ValueTask.CompletedTask;

    public override Task Delay(TimeSpan delay, TimeProvider time, CancellationToken cancellation) => throw new NotSupportedException("The search has no time.");

    public override Task CancelAsync(CancellationTokenSource source)
    {
        source.Cancel();
        return Task.CompletedTask;
    }
}
