using Barnabas.Broker;
using Barnabas.Threading;

namespace Barnabas.Simulation.Nodes;

/// <summary>
/// A node from its start to its end, as the threads that its code gets: everything that it starts becomes an event of the world, a little later, so that the seed
/// decides what comes first. After the end none of its code runs any more, like that of a killed process.
/// </summary>
internal sealed class Process(World world, int number, string name, Random random) : Threads
{
    /// <summary>About what it takes a busy machine to start something.</summary>
    private static readonly TimeSpan LongestStart = TimeSpan.FromMicroseconds(200);

    public int Number { get; } = number;

    public string Name { get; } = name;

    public World World { get; } = world;

    public Random Random { get; } = random;

    public bool IsClient { get; init; }

    /// <summary>Whether another process has taken its id and its addresses. It keeps its connections.</summary>
    public bool IsReplaced { get; set; }

    public bool IsOver { get; private set; }

    /// <summary>Until this time none of its code runs, as after SIGSTOP.</summary>
    public long PausedUntil { get; set; }

    public bool IsPaused => !IsOver && PausedUntil > World.Now;

    /// <summary>The broker that it runs, once that serves clients.</summary>
    public KafkaBroker? Broker { get; set; }

    /// <summary>Checks the state of the process after each of its events.</summary>
    public Action? AfterEvent { get; set; }

    /// <summary>The pool or loop whose work is running, if any.</summary>
    public Worker? Working { get; set; }

    public override Action<Action> Completions => Post;

    public void End() => IsOver = true;

    public void In(TimeSpan delay, Action @event) => World.In(delay, this, @event);

    public override void Post(Action work) => In(new TimeSpan(Random.NextInt64(LongestStart.Ticks)), work);

    public override Action<Action> Pool(string name, Func<int> limit) => new Worker(this).Post;

    public override async Task Run(string name, IEnumerable<Task> loop)
    {
        var worker = new Worker(this);
        using var steps = loop.GetEnumerator();
        while (await worker.StepAsync(steps) is { } wait)
        {
            await wait;
        }
    }

    public override void ForEach<T>(IEnumerable<T> items, int limit, Action<T> work)
    {
        List<Exception> failures = [];
        foreach (T item in items)
        {
            try
            {
                work(item);
            }
            catch (Exception failure)
            {
                failures.Add(failure);
            }
        }

        if (failures.Count > 0)
        {
            throw new AggregateException(failures);
        }
    }

    /// <summary>The first record is free, because a change of one record, such as a registration, is no larger in a large cluster.</summary>
    public override void Charge(int records) => Working?.Spend(Math.Max(records - 1, 0) * World.TimePerRecord);

    public override ValueTask Yield()
    {
        var turn = new Completion(this);
        turn.Complete();
        return new(turn.Task);
    }

    public override Task<T> Share<T>(Task<T> task) => task.WaitAsync(new CancellationTokenSource().Token);

    public override Task Share(Task task) => task.WaitAsync(new CancellationTokenSource().Token);

    /// <summary>Whoever awaits a cancelled <see cref="Task.Delay(TimeSpan, TimeProvider, CancellationToken)"/> continues on the thread pool.</summary>
    public override Task Delay(TimeSpan delay, TimeProvider time, CancellationToken cancellation) => Task.Delay(delay, time, CancellationToken.None).WaitAsync(cancellation);

    public override Task CancelAsync(CancellationTokenSource source)
    {
        var done = new Completion(this);
        Post(() =>
        {
            source.Cancel();
            done.Complete();
        });
        return done.Task;
    }
}
