namespace Barnabas.Threading;

/// <summary>Like <see cref="Completion"/>, but with a result.</summary>
internal readonly struct Completion<T>
{
    private readonly TaskCompletionSource<T> _source;
    private readonly Threads _threads;

    public Completion(Threads threads)
    {
        _threads = threads;
        _source = new(threads.Completions is null ? TaskCreationOptions.RunContinuationsAsynchronously : TaskCreationOptions.None);
    }

    public Task<T> Task => _threads.Share(_source.Task);

    /// <summary>Returns false if the task has completed already, so that nobody will see the result.</summary>
    public bool Complete(T result) => _threads.Completions is { } later ? CompleteLater(later, _source, result) : _source.TrySetResult(result);

    public void Fail(Exception reason)
    {
        if (_threads.Completions is { } later)
        {
            FailLater(later, _source, reason);
        }
        else
        {
            _source.TrySetException(reason);
        }
    }

    private static bool CompleteLater(Action<Action> later, TaskCompletionSource<T> source, T result)
    {
        // Read first, because another thread may run the work at once.
        bool isFirst = !source.Task.IsCompleted;
        later(() => source.TrySetResult(result));
        return isFirst;
    }

    private static void FailLater(Action<Action> later, TaskCompletionSource<T> source, Exception reason) => later(() => source.TrySetException(reason));
}
