using Barnabas.Threading;

namespace Barnabas.Tests;

/// <summary>Runs everything on the caller's thread, so that a sequence of operations always has the same steps.</summary>
/// <param name="post">Runs background work later, not within the call.</param>
internal sealed class OneThread(Action<Action> post) : Threads
{
    public override void Post(Action work) => post(work);

    public override Action<Action> Pool(string name, Func<int> limit) => post;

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

    public override Task Run(string name, IEnumerable<Task> loop) => throw new NotSupportedException($"{name} would need a thread of its own.");

    public override ValueTask Yield() => ValueTask.CompletedTask;

    public override Task<T> Share<T>(Task<T> task) => task.WaitAsync(new CancellationTokenSource().Token);

    public override Task Share(Task task) => task.WaitAsync(new CancellationTokenSource().Token);

    public override Task Delay(TimeSpan delay, TimeProvider time, CancellationToken cancellation) => Task.Delay(delay, time, cancellation);

    public override Task CancelAsync(CancellationTokenSource source)
    {
        source.Cancel();
        return Task.CompletedTask;
    }
}
