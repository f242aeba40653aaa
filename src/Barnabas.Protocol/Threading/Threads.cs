namespace Barnabas.Threading;

/// <summary>
/// Starts everything that runs concurrently with the caller: loops, work that waits for a disk, and the code that awaits a <see cref="Completion"/>. Injected
/// like the clock, so that a simulation can run whole brokers on one thread and decide what runs next. Thread-safe.
/// </summary>
internal abstract class Threads
{
    /// <summary>The real threads, as opposed to a simulation's.</summary>
    public static Threads System { get; } = new SystemThreads();

    /// <summary>The scheduler for completions if the code that awaits them must not continue on the runtime's thread pool; null if it may.</summary>
    public virtual Action<Action>? Completions => null;

    /// <summary>Runs a continuation after a task without the runtime's thread pool; null if an ordinary await will do.</summary>
    public virtual Action<Task, Action>? Continuations => null;

    /// <summary>Runs short work soon, but not within this call. The work must catch its exceptions: one that escapes stops the process.</summary>
    public abstract void Post(Action work);

    /// <summary>Returns a queue for work that may wait for a disk. The work must catch its exceptions: one that escapes stops the process.</summary>
    /// <param name="name">The name of its threads in debuggers and <c>top</c>.</param>
    /// <param name="limit">Returns the maximum number of threads. Called for each piece of work, so that the limit can change.</param>
    public abstract Action<Action> Pool(string name, Func<int> limit);

    /// <summary>
    /// Runs a loop on a thread of its own, which may wait for a disk. To wait for anything else, the loop yields a task, and resumes when it completes. The
    /// returned task fails if the loop or one of these tasks does.
    /// </summary>
    public abstract Task Run(string name, IEnumerable<Task> loop);

    /// <summary>
    /// Runs work that may hang on a disk, and waits for it. Returns false after the timeout, while the work goes on. The work must catch its exceptions. In a
    /// simulation it runs within this call.
    /// </summary>
    public virtual bool RunWithin(TimeSpan timeout, Action work)
    {
        work();
        return true;
    }

    /// <summary>Does the same work for each item, at most <paramref name="limit"/> at a time. Returns when all of it is done.</summary>
    /// <exception cref="AggregateException">The work failed for some of the items.</exception>
    public abstract void ForEach<T>(IEnumerable<T> items, int limit, Action<T> work);

    /// <summary>Says that this thread has just worked on so many metadata records. That takes no time in a simulation unless it is told.</summary>
    public virtual void Charge(int records)
    {
    }

    /// <summary>Lets other work run first.</summary>
    public abstract ValueTask Yield();

    /// <summary>Completes after a delay, unless it is cancelled first.</summary>
    public abstract Task Delay(TimeSpan delay, TimeProvider time, CancellationToken cancellation);

    /// <summary>Cancels a source without running its callbacks within this call. Completes when they have run.</summary>
    public abstract Task CancelAsync(CancellationTokenSource source);

    /// <summary>
    /// Returns a separate task for each additional caller that awaits the same task. If several callers await a task, the runtime continues only the first
    /// within the call that completes it, and the others on its thread pool, where a simulation cannot control them.
    /// </summary>
    public virtual Task<T> Share<T>(Task<T> task) => task;

    /// <inheritdoc cref="Share{T}(Task{T})"/>
    public virtual Task Share(Task task) => task;

    /// <summary>Runs slow or disk-bound work on a dedicated thread.</summary>
    public Task Run(string name, Action work)
    {
        return Run(name, Once());

        IEnumerable<Task> Once()
        {
            work();
            yield break;
        }
    }

    /// <summary>Runs asynchronous work in the background.</summary>
    public async Task Run(Func<Task> work)
    {
        await Yield().ConfigureAwait(false);
        await work().ConfigureAwait(false);
    }
}
