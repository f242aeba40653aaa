namespace Barnabas.Threading;

/// <summary>The runtime's thread pool, and dedicated threads for work that blocks on disks.</summary>
internal sealed class SystemThreads : Threads
{
    /// <summary>Callers of <see cref="RunWithin"/> leave a disk alone once it hangs, which limits the threads.</summary>
    private readonly WorkerThreads _probes = new("disk probe", static () => int.MaxValue);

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

    public override void ForEach<T>(IEnumerable<T> items, int limit, Action<T> work) =>
        Parallel.ForEach(items, new ParallelOptions { MaxDegreeOfParallelism = Math.Max(limit, 1) }, work);

    public override ValueTask Yield() => new(PoolYield.Instance, 0);

    public override Task Delay(TimeSpan delay, TimeProvider time, CancellationToken cancellation) => Task.Delay(delay, time, cancellation);

    public override Task CancelAsync(CancellationTokenSource source) => source.CancelAsync();
}
