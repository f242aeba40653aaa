namespace Barnabas.Simulation.Nodes;

/// <summary>The threads of one pool or loop. An event takes no time, so a slow sync or long work delays whatever those threads do next instead.</summary>
internal sealed class Worker(Process process)
{
    private long _busyUntil;

    public void Post(Action work) => process.Post(() => RunWhenFree(work));

    public void Occupy(TimeSpan duration) => _busyUntil = Math.Max(_busyUntil, process.World.Now + duration.Ticks);

    /// <summary>Unlike the waits of <see cref="Occupy"/>, which overlap, work adds up.</summary>
    public void Spend(TimeSpan duration) => _busyUntil = Math.Max(_busyUntil, process.World.Now) + duration.Ticks;

    public void RunWhenFree(Action work)
    {
        if (_busyUntil > process.World.Now)
        {
            process.In(new TimeSpan(_busyUntil - process.World.Now), () => RunWhenFree(work));
            return;
        }

        process.Working = this;
        work();
        process.Working = null;
    }

    /// <summary>Runs a loop up to its next wait. The task is null if the loop has ended.</summary>
    public Task<Task?> StepAsync(IEnumerator<Task> loop)
    {
        var stepped = new TaskCompletionSource<Task?>();
        Post(() =>
        {
            Task? wait;
            try
            {
                wait = loop.MoveNext() ? loop.Current : null;
            }
            catch (Exception failure)
            {
                stepped.SetException(failure);
                return;
            }

            stepped.SetResult(wait);
        });
        return stepped.Task;
    }
}
