namespace Barnabas.Client;

/// <summary>Lets a client's synchronous members, such as <c>Dispose</c>, wait for its asynchronous ones. Stateless.</summary>
internal static class Blocking
{
    /// <summary>
    /// Blocks the calling thread until the call completes, and rethrows its exception. The call runs without the caller's synchronization context: that context
    /// would post continuations to the very thread that is blocked here, such as a UI thread, and deadlock.
    /// </summary>
    public static T Wait<T>(Func<Task<T>> call) => Finish(call).GetAwaiter().GetResult();

    /// <inheritdoc cref="Wait{T}(Func{Task{T}})"/>
    public static void Wait(Func<Task> call) => Finish(call);

    /// <summary>Disposes of a client that implements only <see cref="IAsyncDisposable"/>, and blocks until it is done.</summary>
    public static void Dispose(IAsyncDisposable client) => Wait(() => client.DisposeAsync().AsTask());

    /// <summary>Returns the call's task once it has succeeded.</summary>
    private static TTask Finish<TTask>(Func<TTask> call)
        where TTask : Task
    {
        SynchronizationContext? context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            TTask task = call();
            task.GetAwaiter().GetResult();
            return task;
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }
}
