using System.Collections.Concurrent;
using Barnabas.Threading;

namespace Barnabas.Storage.Disk.Watching;

/// <summary>
/// Threads whose pools work for all log directories. Before anybody knows that a disk hangs, it can catch every thread of a pool, so each pool gets as many
/// again for each directory with an overdue call. Not for a pool that keeps work in order by having one thread. Thread-safe.
/// </summary>
internal sealed class ThreadsWithSpares(Threads threads, DiskWatch watch) : Threads
{
    /// <summary>These work off the queue, and new work starts more of them.</summary>
    private const int MaxStartedAtOnce = 8;

    private readonly ConcurrentQueue<(Action<Action> Post, Func<int> Limit)> _pools = new();

    public override Action<Action>? Completions => threads.Completions;

    /// <summary>Starts the spare threads for work that is queued already, because a pool looks at its limit only when it gets work.</summary>
    public void StartSpares()
    {
        foreach (var (post, limit) in _pools)
        {
            for (int i = 0; i < Math.Min(limit(), MaxStartedAtOnce); i++)
            {
                post(static () => { });
            }
        }
    }

    public override Action<Action> Pool(string name, Func<int> limit)
    {
        Action<Action> post = threads.Pool(name, () => (int)Math.Min(limit() * (1L + OverdueDirectories()), int.MaxValue));
        _pools.Enqueue((post, limit));
        return post;
    }

    public override void Post(Action work) => threads.Post(work);

    public override Task Run(string name, IEnumerable<Task> loop) => threads.Run(name, loop);

    public override bool RunWithin(TimeSpan timeout, Action work) => threads.RunWithin(timeout, work);

    public override void ForEach<T>(IEnumerable<T> items, int limit, Action<T> work) => threads.ForEach(items, limit, work);

    public override ValueTask Yield() => threads.Yield();

    public override Task Delay(TimeSpan delay, TimeProvider time, CancellationToken cancellation) => threads.Delay(delay, time, cancellation);

    public override Task CancelAsync(CancellationTokenSource source) => threads.CancelAsync(source);

    public override Task<T> Share<T>(Task<T> task) => threads.Share(task);

    public override Task Share(Task task) => threads.Share(task);

    private int OverdueDirectories()
    {
        int count = 0;
        for (int i = 0; i < watch.Directories.Count; i++)
        {
            count += watch.Directories[i].IsOverdue ? 1 : 0;
        }

        return count;
    }
}
