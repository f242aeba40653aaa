using System.Runtime.CompilerServices;

namespace Barnabas.Threading;

/// <summary>
/// Awaited before a task. An ordinary await continues on the thread pool if the task completes while the caller is being
/// suspended. With <see cref="Threads.Continuations"/> this one waits for the task instead, and otherwise does nothing.
/// </summary>
internal readonly struct PoolAvoidance(Threads threads, Task task) : INotifyCompletion
{
    public bool IsCompleted => threads.Continuations is null || task.IsCompleted;

    public PoolAvoidance GetAwaiter() => this;

    public void OnCompleted(Action continuation) => threads.Continuations!(task, continuation);

    public void GetResult()
    {
        // The await of the task itself has the result.
    }
}
