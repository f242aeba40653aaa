using System.Collections.Concurrent;

namespace Barnabas.Threading;

/// <summary>The runtime's thread pool, and dedicated threads for work that blocks on disks.</summary>
internal sealed class SystemThreads : Threads
{
    /// <summary>Callers of <see cref="RunWithin"/> leave a disk alone once it hangs, which limits the threads.</summary>
    private readonly WorkerThreads _probes = new("disk probe", static () => int.MaxValue);

    /// <summary>Each caller of <see cref="ForEach"/> limits its own threads.</summary>
    private readonly WorkerThreads _batches = new("disk batch", static () => int.MaxValue);

    public override void Post(Action work) => ThreadPool.UnsafeQueueUserWorkItem(static work => work(), work, preferLocal: false);

    public override Action<Action> Pool(string name, Func<int> limit) => new WorkerThreads(name, limit).Post;

    public override Task Run(string name, IEnumerable<Task> loop)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        new Thread(() =>
        {
            try
            {
                foreach (Task wait in loop)
                {
                    wait.GetAwaiter().GetResult();
                }
            }
            catch (Exception failure)
            {
                ended.SetException(failure);
                return;
            }

            ended.SetResult();
        })
        {
            IsBackground = true,
            Name = name,
        }.UnsafeStart();
        return ended.Task;
    }

    public override bool RunWithin(TimeSpan timeout, Action work)
    {
        var done = new TaskCompletionSource();
        _probes.Post(() =>
        {
            work();
            done.SetResult();
        });
        return done.Task.Wait(timeout);
    }

    /// <summary>The work waits for disks, and the thread pool would add threads for it only slowly. The caller takes part.</summary>
    public override void ForEach<T>(IEnumerable<T> items, int limit, Action<T> work)
    {
        var left = new ConcurrentQueue<T>(items);
        var failures = new ConcurrentQueue<Exception>();
        int workers = Math.Clamp(left.Count, 1, Math.Max(limit, 1));
        var running = new CountdownEvent(workers);
        for (int i = 1; i < workers; i++)
        {
            _batches.Post(Work);
        }

        Work();
        running.Wait();
        if (!failures.IsEmpty)
        {
            throw new AggregateException(failures);
        }

        void Work()
        {
            try
            {
                while (failures.IsEmpty && left.TryDequeue(out T? item))
                {
                    work(item);
                }
            }
            catch (Exception failure)
            {
                failures.Enqueue(failure);
            }

            running.Signal();
        }
    }

    public override ValueTask Yield() => new(PoolYield.Instance, 0);

    public override Task Delay(TimeSpan delay, TimeProvider time, CancellationToken cancellation) => Task.Delay(delay, time, cancellation);

    public override Task CancelAsync(CancellationTokenSource source) => source.CancelAsync();
}
