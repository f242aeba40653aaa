using System.Threading.Tasks.Sources;

namespace Barnabas.Threading;

/// <summary>
/// An awaitable that never completes before it is awaited, however long the caller takes. So the rest of an async method always runs on the thread pool, never
/// inline in the caller, which may hold a lock. Await it immediately; it cannot be converted to a <see cref="Task"/>. Stateless.
/// </summary>
internal sealed class PoolYield : IValueTaskSource
{
    public static PoolYield Instance { get; } = new();

    public ValueTaskSourceStatus GetStatus(short token) => ValueTaskSourceStatus.Pending;

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        ThreadPool.UnsafeQueueUserWorkItem(continuation, state, preferLocal: false);

    public void GetResult(short token)
    {
        // There is no result.
    }
}
