using Barnabas.Threading;

namespace Barnabas.Storage.Tests.Tiering.Reading;

/// <summary>Runs all background work on the test's thread, when the test asks for it. So "nothing more happens" can be asserted.</summary>
internal sealed class SteppedThreads : Threads
{
    private readonly int _thread = Environment.CurrentManagedThreadId;
    private readonly List<(string Pool, Action Work)> _queue = [];
    private bool _hasLeftTheThread;

    /// <summary>The pools whose work does not run, as if their disk hung.</summary>
    public HashSet<string> Hanging { get; } = [];

    public override Action<Action> Completions => Post;

    public void RunAll()
    {
        while (_queue.FindIndex(item => !Hanging.Contains(item.Pool)) is >= 0 and int next)
        {
            Action work = _queue[next].Work;
            _queue.RemoveAt(next);
            work();
        }

        Assert.False(_hasLeftTheThread, "Work has left the thread, so it could not be simulated.");
    }

    public override void Post(Action work) => Add("", work);

    public override Action<Action> Pool(string name, Func<int> limit) => work => Add(name, work);

    public override ValueTask Yield()
    {
        var resumed = new TaskCompletionSource();
        Post(resumed.SetResult);
        return new(resumed.Task);
    }

    public override Task CancelAsync(CancellationTokenSource source)
    {
        Post(source.Cancel);
        return Yield().AsTask();
    }

    public override Task<T> Share<T>(Task<T> task) =>
        task.ContinueWith(static done => done.GetAwaiter().GetResult(), default, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    public override Task Delay(TimeSpan delay, TimeProvider time, CancellationToken cancellation) => Task.Delay(delay, time, cancellation);

    public override Task Run(string name, IEnumerable<Task> loop) => throw new NotSupportedException();

    public override void ForEach<T>(IEnumerable<T> items, int limit, Action<T> work) => throw new NotSupportedException();

    private void Add(string pool, Action work)
    {
        _hasLeftTheThread |= Environment.CurrentManagedThreadId != _thread;
        _queue.Add((pool, work));
    }
}
