using Barnabas.Threading;

namespace Barnabas.Client.Clusters;

/// <summary>
/// Continues the code that awaits a consumer's responses, so that heartbeats and commits go on while the application blocks the thread pool. That code may be the
/// application's own, so a thread starts whenever all others are busy. One instance serves all clients, and idle threads exit. Thread-safe.
/// </summary>
internal sealed class ClientThreads : Threads
{
    private readonly Action<Action> _post = System.Pool("Kafka client", static () => int.MaxValue);

    public static ClientThreads Shared { get; } = new();

    public override Action<Action> Completions => _post;

    public override Action<Task, Action> Continuations { get; } =
        static (task, continuation) => new InlineAwait(task).OnCompleted(continuation);

    public override void Post(Action work) => _post(work);

    public override Action<Action> Pool(string name, Func<int> limit) => System.Pool(name, limit);

    public override Task Run(string name, IEnumerable<Task> loop) => System.Run(name, loop);

    public override void ForEach<T>(IEnumerable<T> items, int limit, Action<T> work) => System.ForEach(items, limit, work);

    public override ValueTask Yield() => System.Yield();

    public override Task Delay(TimeSpan delay, TimeProvider time, CancellationToken cancellation) => System.Delay(delay, time, cancellation);

    public override Task CancelAsync(CancellationTokenSource source) => System.CancelAsync(source);
}
