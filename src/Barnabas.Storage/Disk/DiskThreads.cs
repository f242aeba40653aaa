using System.Runtime.ExceptionServices;
using Barnabas.Threading;

namespace Barnabas.Storage.Disk;

/// <summary>Runs work that may wait for the disk, so that it blocks neither the network threads nor the thread pool. Thread-safe.</summary>
/// <param name="threads">Starts the threads.</param>
/// <param name="name">The name of the threads in debuggers and <c>top</c>.</param>
/// <param name="limit">The maximum number of threads. Called for each piece of work, so that the limit can change.</param>
internal sealed class DiskThreads(Threads threads, string name, Func<int> limit)
{
    private readonly Action<Action> _post = threads.Pool(name, limit);

    /// <summary>Does the same work for each item, at most <paramref name="atOnce"/> at a time, on dedicated threads.</summary>
    /// <exception cref="AggregateException">The work failed for some of the items.</exception>
    public void ForEach<T>(IEnumerable<T> items, int atOnce, Action<T> work) => threads.ForEach(items, atOnce, work);

    /// <summary>Like <see cref="ForEach"/>, but throws a failure of the disk as what it is.</summary>
    /// <exception cref="IOException">The work failed for some of the items.</exception>
    public void ForEachOnDisk<T>(IEnumerable<T> items, int atOnce, Action<T> work)
    {
        try
        {
            threads.ForEach(items, atOnce, work);
        }
        catch (AggregateException failures) when (failures.InnerExceptions.All(static failure => failure is IOException))
        {
            ExceptionDispatchInfo.Throw(failures.InnerExceptions[0]);
        }
    }

    /// <summary>Runs work on one of the threads. The work must catch its exceptions.</summary>
    public void Post(Action work) => _post(work);

    /// <summary>Runs work on one of the threads. Code that awaits the result continues on that thread too, so it must not take long.</summary>
    public Task<T> Run<T>(Func<T> work)
    {
        var done = new TaskCompletionSource<T>();
        Complete(done, work);
        return done.Task;
    }

    /// <summary>Like <see cref="Run"/>, for a task that exists already.</summary>
    public void Complete<T>(TaskCompletionSource<T> done, Func<T> work) => _post(() =>
    {
        T result;
        try
        {
            result = work();
        }
        catch (Exception exception)
        {
            done.SetException(exception);
            return;
        }

        using var handOvers = HandOvers.Postpone();
        done.SetResult(result);
    });
}
