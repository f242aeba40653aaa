using System.Runtime.CompilerServices;

namespace Barnabas.Client.Clusters;

/// <summary>
/// Awaits a task without the thread pool. An ordinary await continues on the pool if the task completes while the caller is being suspended. That is likely
/// for a task that is about to complete, at an await that seldom suspends, because the first suspension has to be compiled.
/// </summary>
internal readonly struct InlineAwait(Task task) : INotifyCompletion
{
    public bool IsCompleted => task.IsCompleted;

    public InlineAwait GetAwaiter() => this;

    public void OnCompleted(Action continuation) => _ = task.ContinueWith(
        static (_, next) => ((Action)next!)(), continuation, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    public void GetResult() => task.GetAwaiter().GetResult();
}

/// <inheritdoc cref="InlineAwait"/>
internal readonly struct InlineAwait<T>(Task<T> task) : INotifyCompletion
{
    public bool IsCompleted => task.IsCompleted;

    public InlineAwait<T> GetAwaiter() => this;

    public void OnCompleted(Action continuation) => new InlineAwait(task).OnCompleted(continuation);

    public T GetResult() => task.GetAwaiter().GetResult();
}
